package interop

import (
	"regexp"
	"strconv"
	"testing"
)

// The requests in examples/guides/http/README.md receive the responses that the page shows.
func TestHTTPGuide(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/http")
	w.open("examples/guides/http/README.md")
	httpServerOnFreePort(w, "quote.yaml", "quote.py")
	w.terminal(w.find("`(.venv/bin/python quote.py)`")).awaitOutput("listening")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	w.terminal(w.line(".venv/bin/python prices.py")).awaitOutput("ready (")

	calls := regexp.MustCompile(`(?m)^\$ (curl .*)\n(.+)`).FindAllStringSubmatch(w.page, -1)
	if len(calls) == 0 {
		t.Fatal("the page has no call with curl")
	}
	for _, call := range calls {
		w.terminal(w.line(call[1]) + " -sS").awaitOutput(call[2])
	}

	subscriber := w.terminal(w.line("curl -N") + " -sS")
	subscriber.awaitOutput("retry:")
	w.run("curl -u")
	subscriber.awaitOutput(w.line("data: "))

	w.terminal(w.line("wamp call")).awaitOutput(w.find(`\$ wamp call.*\n(.+)`))
}

// httpServerOnFreePort replaces the port of an example's HTTP server in its files.
func httpServerOnFreePort(w *walkthrough, files ...string) {
	w.t.Helper()
	port, err := freePort()
	if err != nil {
		w.t.Fatal(err)
	}
	for _, file := range files {
		w.edit(file, "9000", strconv.Itoa(port))
	}
}

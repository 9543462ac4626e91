package interop

import (
	"regexp"
	"strings"
	"testing"
)

// serviceLanguages has the commands that run a guide's program, with NAME in place of its name.
var serviceLanguages = map[string]string{"python": ".venv/bin/python NAME.py", "javascript": "node NAME.js"}

// inServiceLanguages runs a parallel subtest for each language, and gives it the command of the named program.
func inServiceLanguages(t *testing.T, name string, test func(t *testing.T, command string)) {
	for language, command := range serviceLanguages {
		t.Run(language, func(t *testing.T) {
			t.Parallel()
			test(t, strings.ReplaceAll(command, "NAME", name))
		})
	}
}

// serviceGuide is the walkthrough of the README of an example in examples/guides.
type serviceGuide struct {
	*walkthrough
}

// startServiceGuide copies a page's example and starts its routers. Clients connect to the first router.
func startServiceGuide(t *testing.T, topic string) serviceGuide {
	t.Helper()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/" + topic)
	w.open("examples/guides/" + topic + "/README.md")
	w.startRouters()
	// Raise the silence timeout, so that clients do not mistake a router on a busy machine for a dead one.
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws", "WAMP_SILENCE_TIMEOUT=300")
	return serviceGuide{w}
}

// shownAfter returns the output that the page shows for the command that begins with prefix.
func (g serviceGuide) shownAfter(prefix string) string {
	g.t.Helper()
	return g.find(`(?m)^\$ ` + regexp.QuoteMeta(prefix) + ".*\n((?:[^$`].*\n)+)")
}

// answersAsShown runs a command of the page, which may fail, and compares its output with the page.
func (g serviceGuide) answersAsShown(prefix string) {
	g.t.Helper()
	got, err := g.output(g.line(prefix))
	if want := g.shownAfter(prefix); got != want {
		g.t.Errorf("%s printed %q (%v), but the page shows %q", prefix, got, err, want)
	}
}

// shownLines returns the lines of the page's first block of plain text.
func (g serviceGuide) shownLines() []string {
	g.t.Helper()
	return strings.Split(g.find("(?s)```text\n(.+?)\n```"), "\n")
}

func TestServicesGuide(t *testing.T) {
	t.Parallel()
	inServiceLanguages(t, "stock", func(t *testing.T, command string) {
		g := startServiceGuide(t, "services")
		stock := g.terminal(command)
		stock.awaitOutput(packageReady)
		g.answersAsShown("wamp call com.stock.price lamp")
		g.answersAsShown("wamp call com.stock.price sofa")
		for _, line := range g.shownLines() {
			stock.awaitOutput(line)
		}
		g.terminal(strings.Replace(command, "stock", "ask", 1)).awaitOutput("not for sale: sofa")
	})
}

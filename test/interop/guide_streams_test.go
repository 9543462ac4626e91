package interop

import "testing"

// Each language's handler streams to its reader and to curl.
func TestStreamsGuide(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/streams")
	w.open("examples/guides/streams/README.md")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	for _, language := range []struct{ handler, reader string }{
		{w.line(".venv/bin/python chat.py"), w.line(".venv/bin/python reader.py")},
		{"node chat.js", "node reader.js"},
	} {
		handler := w.terminal(language.handler)
		handler.awaitOutput("ready (")
		w.terminal(language.reader + " 2>/dev/null").awaitOutput(w.find(`\$ .*reader.py.*\n([^$]+)`))
		w.terminal(w.line("curl") + " -sS").awaitOutput(w.find("\\$ curl.*\n([^`]+)"))
		handler.stop()
	}
}

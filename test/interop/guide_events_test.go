package interop

import "testing"

// The Python and JavaScript subscribers each print the events from the publishers in both languages.
func TestEventsGuide(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/events")
	w.open("examples/guides/events/README.md")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	subscribers := []*exampleProcess{w.terminal(w.line(".venv/bin/python subscriber.py")), w.terminal("node subscriber.js")}
	for _, subscriber := range subscribers {
		subscriber.awaitOutput("ready (")
	}
	for _, publisher := range []string{w.line(".venv/bin/python publisher.py"), "node publisher.js"} {
		w.shell(publisher)
		for _, subscriber := range subscribers {
			subscriber.awaitOutput(w.find("(?s)```text\n(.+?)```"))
		}
	}
}

// The Python and JavaScript subscribers each print the request id that a publisher in either language attaches.
func TestEventsGuideAttachesARequestID(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/events")
	w.open("examples/guides/events/README.md")
	w.startRouters()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	subscribers := []*exampleProcess{w.terminal(w.line(".venv/bin/python audit.py")), w.terminal("node audit.js")}
	for _, subscriber := range subscribers {
		subscriber.awaitOutput("ready (")
	}
	for _, publisher := range []string{w.line(".venv/bin/python request_id.py"), "node request_id.js"} {
		w.shell(publisher)
		for _, subscriber := range subscribers {
			subscriber.awaitOutput(w.find("(?s)## Attach a request id.*?```text\n(.+?)```"))
		}
	}
}

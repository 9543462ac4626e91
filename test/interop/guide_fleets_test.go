package interop

import (
	"syscall"
	"testing"
)

// A subscriber gets the retained state of a device, and the testament when that device crashes.
func TestFleetsGuide(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/fleets")
	w.open("examples/guides/fleets/README.md")
	w.startRouters()
	w.export()
	w.env = append(w.env, "WAMP_ADDRESS=ws://127.0.0.1:"+w.ports[1]+"/ws")
	device := w.terminal(w.line(".venv/bin/python device.py"))
	device.awaitOutput("connected to")
	subscriber := w.terminal(w.line("wamp subscribe"))
	subscriber.awaitOutput("online")
	if err := device.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	subscriber.awaitOutput("offline")
}

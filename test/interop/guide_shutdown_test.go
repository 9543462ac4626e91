package interop

import (
	"syscall"
	"testing"
)

// A stopping worker finishes its call while another worker takes the new ones. The call is shorter than in the guide, so the
// test sends the signal before it starts the second worker.
func TestShutdownGuide(t *testing.T) {
	t.Parallel()
	inServiceLanguages(t, "videos", stopDuringACall)
}

func stopDuringACall(t *testing.T, command string) {
	g := startServiceGuide(t, "shutdown")
	shown := g.shownLines()
	one := g.terminal("INSTANCE=one " + command)
	one.awaitOutput(packageReady)
	long := g.terminal("wamp call com.videos.convert 4")
	one.awaitOutput(shown[0])
	if err := one.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}

	g.terminal(g.line("INSTANCE=two")).awaitOutput(packageReady)
	g.answersAsShown("wamp call com.videos.convert 0")

	long.awaitOutput(g.find("still gets its answer, `(.+?)`"))
	for _, line := range shown[1:] {
		one.awaitOutput(line)
	}
	if err := one.Wait(); err != nil {
		t.Errorf("the worker exited with %v after SIGTERM, want status 0", err)
	}
}

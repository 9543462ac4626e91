package programs

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// statusAfterABreak freezes the second router until its link breaks, and then resumes it. It waits for wamp status --check
// to pass, and returns the last output and whether the check passed.
func (w *world) statusAfterABreak() (output string, passes bool) {
	log := filepath.Join(w.dir, "r0.log")
	w.signal(syscall.SIGSTOP, w.peers...)
	if !w.await(func() bool { return strings.Contains(w.read(log), linkBroke) }) {
		w.t.Fatal("the link does not break")
	}
	w.signal(syscall.SIGCONT, w.peers...)
	check := func() bool {
		var status int
		output, status = w.runWamp(nil, "status", "--check", "--address", w.url(), "--admin", w.replica.Admin+","+w.second.Admin)
		return status == 0
	}
	// Wait for two passing checks, because the first may have read the notices before the link was restored.
	w.await(check)
	passes = w.await(check)
	return output, passes
}

func TestStatusNamesABrokenLink(t *testing.T) {
	play := func(w *world) string {
		output, _ := w.statusAfterABreak()
		return fmt.Sprint("named: ", strings.Contains(output, "link between r0 and r1 broke"))
	}
	compare(t, scenario{release: "0.8.0", peers: 1, play: play, outcome: "named: true", wrongOutcome: "named: false"})
}

func TestCheckPassesAfterABrokenLink(t *testing.T) {
	play := func(w *world) string {
		_, passes := w.statusAfterABreak()
		return fmt.Sprint("passes: ", passes)
	}
	compare(t, scenario{release: "0.8.0", mixed: true, play: play, outcome: "passes: true"})
}

// An idle link to an older router is not considered dead, although that router sends nothing on the call connection unless it is asked.
func TestIdleLinkToAnOlderRouterIsNotDead(t *testing.T) {
	play := func(w *world) string {
		return w.repeatWhileLogged(linkBroke, func() string {
			time.Sleep(12 * time.Second)
			return "the link lasts"
		})
	}
	compare(t, scenario{release: "0.8.0", mixed: true, long: true, play: play, outcome: "the link lasts"})
}

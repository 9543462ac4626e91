package programs

import (
	"testing"
	"time"
)

// compareJob runs two instances of a program with a job. Its first procedure belongs to a service with invoke single, so
// the second instance is refused. Its other procedure belongs to a pool.
func compareJob(t *testing.T, file string) {
	compare(t, scenario{
		release:   "0.5.0",
		documents: service("ledger", "single") + service("search", "roundrobin"),
		outcome:   "first: working; second: ",
		play: func(w *world) string {
			first := w.start(file, "first")
			first.prints("working")
			second := w.start(file, "second")
			second.awaitLog("cannot register")
			time.Sleep(3 * time.Second) // no event says that a job has not begun
			return "first: " + first.output() + "; second: " + second.output()
		},
	})
}

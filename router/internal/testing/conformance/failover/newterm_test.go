package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// After a split, the active instance gets its new term within finishWithin, even if one procedure always has a long call open and
// also answers short calls. Each long call finishes in its own term, and the calls of other procedures do not wait.
func TestArrivingLongCallsDoNotPostponeTheNewTermAfterASplit(t *testing.T) {
	withFenced(t, "first", routertest.AllSides+routertest.Service("svc", ""), func(t *testing.T, f *fenced) {
		f.start(0, "a", "svc.a", "svc.b", "svc.mixed")
		f.start(1, "b", "svc.a", "svc.b", "svc.mixed")
		time.Sleep(2 * time.Second)
		old := f.expectServedBy("a", "svc.a")
		stop := f.startLoad()

		const healsAt, finishWithin = 3, 20 // in seconds
		f.c.Split(1)
		for second := range healsAt + finishWithin {
			if second == healsAt {
				f.c.Heal()
			}
			if second%4 == 0 {
				f.startCall("svc.mixed", 14*time.Second)
			}
			f.startCall("svc.mixed", 10*time.Millisecond)
			time.Sleep(time.Second)
		}
		f.expectTermAbove("a", old)
		expectWaitAtMost(t, stop(), 500*time.Millisecond)
	})
}

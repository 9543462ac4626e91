package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// A failback does not begin while the session finishes a long call of a procedure that it has unregistered. The handovers of one
// session finish their calls together, so the failback would pause the service until that call has ended.
func TestFailbackPausesNoCallWhileAnotherHandoverFinishesALongCall(t *testing.T) {
	service := routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 2s}")
	withFenced(t, "first", service+routertest.Procedure("other.a", "invoke: first, failover: {}"), func(t *testing.T, f *fenced) {
		west := f.start(0, "west", "svc.a", "svc.b", "other.a")
		time.Sleep(time.Second)
		f.start(1, "east", "svc.a", "svc.b", "other.a")
		long := f.startCall("other.a", 6*time.Second)
		time.Sleep(time.Second)
		stop := f.load()

		west.unregister("other.a")
		long.answeredBy("west")
		f.answersWithin("east", time.Second)
		waitedAtMost(t, stop(), 500*time.Millisecond)
	})
}

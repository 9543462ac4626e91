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
		stop := f.startLoad()

		west.unregister("other.a")
		long.expectAnswerFrom("west")
		f.expectAnswerWithin("east", time.Second)
		expectWaitAtMost(t, stop(), 500*time.Millisecond)
	})
}

// A drain does not pause the service for a long call of another procedure whose failover settings were deleted. The callee keeps
// that procedure's term until the call has ended, but has nothing to hand over there.
func TestInstanceDrainDoesNotWaitForALongCallOfAProcedureWhoseFailoverSettingWasRemoved(t *testing.T) {
	documents := routertest.Service("svc", "") + routertest.Procedure("other.a", "invoke: first, failover: {}")
	withFenced(t, "first", documents, func(t *testing.T, f *fenced) {
		f.start(0, "west", "svc.a", "svc.b", "other.a")
		f.start(1, "east", "svc.a", "svc.b", "other.a")
		long := f.startCall("other.a", 6*time.Second)
		time.Sleep(time.Second)
		stop := f.startLoad()

		plain := routertest.Procedure("other.a", "invoke: first")
		f.declareInTurn(routertest.Service("svc", "")+plain, 0, 1, 2)
		f.declareInTurn(routertest.Service("svc", zeroTrafficFor("west"))+plain, 0, 1, 2)
		long.expectAnswerFrom("west")
		f.expectServedBy("east", "svc.a")
		expectWaitAtMost(t, stop(), 500*time.Millisecond)
	})
}

// With invoke last, a newer standby of equal rank takes over. While an edit of prefer is in transit, each of two instances can be
// unlisted at its own router. That moves nothing, since neither version of the list ranks them equally.
func TestActiveInstanceStaysActiveWhileRoutersDisagreeOnThePreferredInstance(t *testing.T) {
	preferring := func(name string) string {
		return routertest.Service("svc", "invoke: last, failover: {prefer: ["+name+"]}")
	}
	withFenced(t, "last", preferring("east"), func(_ *testing.T, f *fenced) {
		f.start(0, "west")
		time.Sleep(time.Second)
		f.start(1, "east")
		time.Sleep(time.Second)
		f.expectServedBy("west", "svc.a")

		f.declareInTurn(preferring("west"), 1, 2, 0)
		f.expectServedBy("west", "svc.a")
	})
}

package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The failback wait of an ejected instance begins when the instance has been replaced, even if the ejection ends earlier. Here its
// job is slow to stop, so the handover outlasts both the ejection and failbackAfter.
func TestFailbackDelayOfAnEjectedInstanceStartsOnlyOnceTheStandbyHasTakenOver(t *testing.T) {
	fields := "timeout: 500ms, outlierDetection: {consecutiveFailures: 2, baseEjectionTime: 1s}, failover: {prefer: [east], failbackAfter: 3s}"
	withFenced(t, "first", routertest.Service("svc", fields), func(_ *testing.T, f *fenced) {
		east := f.start(0, "east")
		east.On(wamp.Interrupt, func(*wamptest.Message) {})
		east.runJob("svc.a", 6*time.Second)
		f.start(1, "west")
		time.Sleep(time.Second)
		for range 2 {
			f.startCall("svc.a", time.Second).await()
		}

		time.Sleep(7 * time.Second)
		f.expectServedBy("west", "svc.a")
		f.expectAnswerWithin("east", 3*time.Second)
	})
}

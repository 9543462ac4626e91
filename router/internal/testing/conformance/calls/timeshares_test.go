package calls_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// With share: Time, a caller that makes one slow call at a time leaves room for quick calls. That caller has no waiting call while
// its call runs, but must still be charged for the time.
func TestOneSlowCallAtATimeLeavesRoomForQuickOnes(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	const (
		queue      = "queue: {timeout: 1200ms, share: Time"
		flows      = "concurrency: 1, " + queue + ", fairness: {by: Session}}"
		quickCalls = 600
	)
	for name, test := range map[string]struct {
		fields, slowURI string
		slowAt, quickAt int
	}{
		"flows at the worker's router": {flows, "pool.work", 0, 0},
		"flows at another router":      {flows, "pool.work", 1, 1},
		"flows at two routers":         {flows, "pool.work", 0, 1},
		"procedures":                   {"instanceConcurrency: 1, " + queue + "}", "pool.report", 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			documents := routertest.OpenRealm + routertest.Service("pool", "invoke: roundrobin, "+test.fields)
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				worker := c.Join(0)
				for _, uri := range []string{"pool.work", "pool.report"} {
					serveInPool(t, worker, uri, func(m *wamptest.Message) {
						work, _ := time.ParseDuration(m.Args[0].(string))
						time.AfterFunc(work, func() { worker.Yield(m) })
					})
				}
				slow := c.Join(test.slowAt)
				quick := c.Join(test.quickAt)
				slowFailure := make(chan error, 1)
				go func() {
					var err error
					for i := 0; i < 25 && err == nil; i++ {
						_, err = slow.Call(test.slowURI, "1s")
					}
					slowFailure <- err
				}()
				var answers []<-chan *wamptest.Message
				for range quickCalls {
					answers = append(answers, quick.StartCall("pool.work", "10ms"))
					time.Sleep(60 * time.Millisecond)
				}
				refused := 0
				for _, answer := range answers {
					if (<-answer).Type != wamp.Result {
						refused++
					}
				}
				if err := <-slowFailure; err != nil || refused > quickCalls/20 {
					t.Errorf("%d of %d quick calls were refused, and the slow ones ended with %v, want at most one in twenty and no error", refused, quickCalls, err)
				}
			})
		})
	}
}

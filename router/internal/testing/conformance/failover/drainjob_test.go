package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// A session may register after its router has begun to close it, as a standby does under the policy single. It must not begin a
// job then, since the GOODBYE would cut the job off.
func TestSessionThatRegistersAtAStoppingRouterBeginsNoJob(t *testing.T) {
	t.Parallel()
	for _, invoke := range []string{"single", "first", "roundrobin"} {
		t.Run(invoke, func(t *testing.T) {
			withFenced(t, invoke, routertest.Service("svc", "invoke: "+invoke), func(t *testing.T, f *fenced) {
				f.fence.Undeclared = func(w *judge.Work) bool { return w.Procedure == "other.p" }
				f.start(1, "other", "other.p")
				late := f.start(0, "late", "late.p")
				late.unregister("late.p")
				open := late.StartCall("other.p", (12 * time.Second).Milliseconds()) // keeps the session open
				time.Sleep(time.Second)
				stopped := f.c.Drain(0)
				time.Sleep(5 * time.Second)

				late.register(f.uris...)
				job := late.runJob("svc.a", 0)
				_, err := late.Await(open)
				must.Succeed(t, err)
				late.End()
				if state := job.state(); state.starts > 0 {
					t.Errorf("the job has begun at the stopping router: %+v", state)
				}

				next := f.start(1, "late").runJob("svc.a", 0)
				<-stopped
				time.Sleep(10 * time.Second)
				if state := next.state(); state.term == 0 {
					t.Errorf("the job does not run after the reconnect: %+v", state)
				}
			})
		})
	}
}

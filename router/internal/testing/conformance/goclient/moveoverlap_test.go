package goclient_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

const overlappingPool = "invoke: roundrobin, duringHandover: Overlap"

func takes(d time.Duration) client.Handler {
	return func(context.Context, *client.Invocation) (any, error) {
		time.Sleep(d)
		return nil, nil
	}
}

// A callee moves off a stopping router although it always has long calls open with Overlap. It is the only instance, and it
// also has short calls that the move must wait for.
func TestOverlappingCallsDoNotHoldACalleeAtAStoppingRouter(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for _, invoke := range []string{"roundrobin", "first"} {
		documents := routertest.OpenRealm + routertest.Service("pool", "duringHandover: Overlap, invoke: "+invoke) +
			routertest.Service("quick", "invoke: "+invoke)
		routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
			work := map[string]time.Duration{"pool.answer": 7 * time.Second, "quick.answer": 300 * time.Millisecond}
			callee := dial(t, virtual(c, 0, 1))
			for uri, d := range work {
				register(t, callee, uri, takes(d), client.Options{"invoke": invoke})
			}
			caller := dial(t, virtual(c, 1))
			var open sync.WaitGroup
			for i := range 80 {
				if i == 40 {
					open.Go(func() { <-c.Drain(0) })
				}
				for uri, d := range work {
					open.Go(func() {
						if _, err := caller.Call(t.Context(), uri, client.CallOptions{Timeout: d + 2*time.Second}); err != nil {
							t.Errorf("%s: call %d of %s: unexpected error: %v", invoke, i, uri, err)
						}
					})
				}
				time.Sleep(200 * time.Millisecond)
			}
			open.Wait()
		})
	}
}

func TestWhichCalleesMoveBesideAnOpenCall(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	for name, x := range map[string]struct {
		realm, service string
		concurrency    int
		moves          bool
	}{
		"Overlap":                           {service: overlappingPool, moves: true},
		"Wait":                              {service: "invoke: roundrobin"},
		"concurrency limit of the callee":   {service: overlappingPool, concurrency: 1},
		"concurrency limit of the service":  {service: overlappingPool + ", concurrency: 2"},
		"concurrency limit of the instance": {service: overlappingPool + ", instanceConcurrency: 2"},
		"moves are switched off":            {service: overlappingPool, realm: "  sessionMoves: Disabled"},
	} {
		t.Run(name, func(t *testing.T) {
			documents := routertest.OpenRealm + x.realm + routertest.Service("pool", x.service)
			routertest.Run(t, routertest.Config{Replicas: 2, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
				callee := dial(t, virtual(c, 0, 1))
				options := client.Options{"invoke": "roundrobin"}
				if x.concurrency > 0 {
					options["concurrency"] = x.concurrency
				}
				register(t, callee, "pool.answer", takes(7*time.Second), options)
				first := callee.Session().ID
				caller := c.Join(1)
				answer := caller.StartCall("pool.answer")
				stopped := c.Drain(0)
				time.Sleep(4 * time.Second)
				if moved := callee.Session().ID != first; moved != x.moves {
					t.Errorf("the callee has moved: %t, want %t", moved, x.moves)
				}
				if err := callee.Shutdown(t.Context()); err != nil { // Shutdown waits for the call in either session
					t.Error(err)
				}
				if _, err := caller.Await(answer); err != nil {
					t.Error(err)
				}
				<-stopped
			})
		})
	}
}

// A callee that does not announce support for moving with open invocations moves only after it has answered them.
func TestCalleeWithoutTheFeatureAnswersBeforeItMoves(t *testing.T) {
	withMoveFixture(t, routertest.Service("pool", overlappingPool), func(s *moveFixture) {
		old := s.busy("ann")
		invocations := make(chan *wamptest.Message, 1)
		must.Value(old.Register("pool.answer", map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) { invocations <- m }))
		answer := s.app.StartCall("pool.answer")
		invocation := <-invocations
		defer s.drain()()
		s.join(1, "ann", old)

		const work = 4 * time.Second
		began := time.Now()
		time.AfterFunc(work, func() { old.Yield(invocation) })
		must.Value(old.Call(wampext.PrepareMoveProcedure))
		if took := time.Since(began); took < work {
			s.t.Errorf("the move was prepared after %v, while an invocation was open", took)
		}
		must.Value(s.app.Await(answer))
	})
}

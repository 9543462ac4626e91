package operations_test

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// Each call is counted by one replica: while it is held, while it waits for room, and while a callee
// works on it.
func TestLoadCountsEachCallOnce(t *testing.T) {
	t.Parallel()
	for name, spec := range map[string][]string{
		"queued":     {"invoke: roundrobin", "concurrency: 2", "hold: 1m"},
		"least busy": {"invoke: random", "selection: {by: LeastBusy}", "concurrency: 2", "hold: 1m"},
	} {
		t.Run(name, func(t *testing.T) {
			suite.Declared(t, suite.Declaration(spec...), func(t *testing.T, dev *router.Dev, _ func(string)) {
				want := func(callees, running, waiting int) {
					t.Helper()
					var got v1alpha1.RouterProcedureLoad
					defer func() {
						if t.Failed() {
							t.Logf("%+v", got)
						}
					}()
					suite.Eventually(t, "the load", func() bool {
						got = suite.LoadOf(t, dev)
						return got.Callees == callees && got.Running == running && got.Waiting == waiting
					})
				}
				want(0, 0, 0)
				callers, answers := make([]*wamptest.Client, 6), make([]<-chan *wamptest.Message, 6)
				for i := range callers {
					callers[i] = suite.Join(t, dev, i)
					answers[i] = callers[i].StartCall(suite.URI, i)
				}
				want(0, 0, 6)
				callee, box, _ := suite.Taker(t, dev, 0, "random")
				want(1, 2, 4)
				for range callers {
					m := box.Next(t)
					callee.Yield(m, m.Args[0])
				}
				for i, caller := range callers {
					if _, err := caller.Await(answers[i]); err != nil {
						t.Errorf("call %d: unexpected error: %v", i, err)
					}
				}
				want(1, 0, 0)
			})
		})
	}
}

// A call that waits without a callee counts for the declared pattern that it matches.
func TestLoadOfAPattern(t *testing.T) {
	t.Parallel()
	content := strings.Replace(suite.Declaration("invoke: single", "match: prefix", "hold: 1m"), suite.URI, "com.example.", 1)
	suite.Declared(t, content, func(t *testing.T, dev *router.Dev, _ func(string)) {
		caller := suite.Join(t, dev, 0)
		caller.StartCall("com.example.one")
		caller.StartCall("com.example.two")
		suite.Eventually(t, "two waiting calls", func() bool { return suite.LoadOf(t, dev).Waiting == 2 })
		if got := suite.LoadOf(t, dev); got.URI != "com.example." || got.Match != v1alpha1.MatchPrefix {
			t.Errorf("load = %+v, want that of the prefix com.example.", got)
		}
	})
}

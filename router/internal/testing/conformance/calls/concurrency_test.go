package calls_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// manualCallee is a callee that keeps its invocations until the test calls answer.
type manualCallee struct {
	*wamptest.Client
	mu   sync.Mutex
	got  []*wamptest.Message
	most int // most is the largest number of invocations that were open at once.
}

func (h *manualCallee) take(m *wamptest.Message) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.got = append(h.got, m)
	h.most = max(h.most, len(h.got))
}

func (h *manualCallee) open() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.got)
}

// answer answers the oldest open invocation, and reports whether there was one.
func (h *manualCallee) answer() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.got) == 0 {
		return false
	}
	h.Yield(h.got[0])
	h.got = h.got[1:]
	return true
}

func startManualCallees(t *testing.T, dev *router.Dev, invoke string, asked ...int) []*manualCallee {
	t.Helper()
	var callees []*manualCallee
	for i, n := range asked {
		c := &manualCallee{Client: suite.Join(t, dev, i)}
		options := map[string]any{"invoke": invoke}
		if n > 0 {
			options["concurrency"] = n
		}
		if _, err := c.Register(suite.URI, options, c.take); err != nil {
			t.Fatal(err)
		}
		callees = append(callees, c)
	}
	return callees
}

// With every policy, a callee's open calls are limited to the declared concurrency, or to its own lower value from REGISTER. All
// calls are answered.
func TestDeclaredConcurrency(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, policy := range []string{"roundrobin", "random", "first", "last"} {
		t.Run(policy, func(t *testing.T) {
			suite.Declared(t, suite.Declaration("invoke: "+policy, "concurrency: 2"), func(t *testing.T, dev *router.Dev, _ func(string)) {
				callees := startManualCallees(t, dev, policy, 0, 1, 5)
				var answers []<-chan *wamptest.Message
				var callers []*wamptest.Client
				for i := range 30 {
					callers = append(callers, suite.Join(t, dev, i))
					answers = append(answers, callers[i].StartCall(suite.URI))
				}
				total := 5
				if policy == "first" || policy == "last" {
					total = 2
				}
				suite.Eventually(t, fmt.Sprintf("%d calls with the callees", total), func() bool {
					return callees[0].open()+callees[1].open()+callees[2].open() == total
				})
				for answered := 0; answered < len(answers); {
					for _, c := range callees {
						if c.answer() {
							answered++
						}
					}
				}
				for i, a := range answers {
					if _, err := callers[i].Await(a); err != nil {
						t.Errorf("call %d: unexpected error: %v", i, err)
					}
				}
				for i, most := range []int{2, 1, 2} {
					if callees[i].most > most {
						t.Errorf("callee %d had %d open calls at once, want at most %d", i, callees[i].most, most)
					}
				}
			})
		})
	}
}

// A change of the declared concurrency applies to callees that are already registered.
func TestDeclaredConcurrencyChanges(t *testing.T) {
	t.Parallel()
	suite.Declared(t, suite.Declaration("concurrency: 2"), func(t *testing.T, dev *router.Dev, rewrite func(string)) {
		callee, caller := startManualCallees(t, dev, "single", 0)[0], suite.Join(t, dev, 1)
		var answers []<-chan *wamptest.Message
		for range 12 {
			answers = append(answers, caller.StartCall(suite.URI))
		}
		has := func(n int) {
			t.Helper()
			suite.Eventually(t, fmt.Sprintf("%d calls with the callee", n), func() bool { return callee.open() == n })
		}
		has(2)
		rewrite(suite.Declaration("concurrency: 4"))
		has(4)
		rewrite(suite.Declaration("concurrency: 1"))
		for range 3 {
			callee.answer()
		}
		if _, err := caller.Await(answers[2]); err != nil {
			t.Fatal(err)
		}
		has(1)
		callee.answer()
		has(1)
		rewrite(suite.Declaration())
		has(8)
		if callee.most != 8 {
			t.Errorf("the callee had up to %d open calls at once, want 8", callee.most)
		}
		for callee.answer() {
		}
		for i, a := range answers {
			if i != 2 {
				if _, err := caller.Await(a); err != nil {
					t.Errorf("call %d: unexpected error: %v", i, err)
				}
			}
		}
	})
}

// Calls from any replica that exceed a callee's concurrency wait and are answered. None is refused.
func TestDeclaredConcurrencyRefusesNothing(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	suite.Declared(t, suite.Declaration("concurrency: 1"), func(t *testing.T, dev *router.Dev, _ func(string)) {
		callee := suite.Join(t, dev, 0)
		if _, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) { callee.Yield(m) }); err != nil {
			t.Fatal(err)
		}
		var all sync.WaitGroup
		for i := range 3 {
			caller := suite.Join(t, dev, i)
			all.Go(func() {
				var answers []<-chan *wamptest.Message
				for range 1000 {
					answers = append(answers, caller.Start(&wamp.Message{Type: wamp.Call, URI: suite.URI}))
				}
				for n, a := range answers {
					if _, err := caller.Await(a); err != nil {
						t.Errorf("call %d of caller %d: unexpected error: %v", n, i, err)
						return
					}
				}
			})
		}
		all.Wait()
	})
}

package calls_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestRoundRobinIsOneRotation(t *testing.T) {
	t.Parallel()
	suite.DeclaredVirtually(t, "", func(t *testing.T, dev *router.Dev, _ func(string)) {
		var callees []*wamptest.Client
		for i := range 3 {
			c, _ := suite.Callee(t, dev, i, "roundrobin")
			callees = append(callees, c)
		}
		callers := []*wamptest.Client{suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)}
		for i := range 300 {
			if got := suite.Who(t, callers[i%3]); got != suite.Name(i%3) {
				t.Fatalf("call %d went to %s, want %v", i, got, suite.Name(i%3))
			}
		}
		// The last call went to callee 2. When callee 0 leaves and another callee joins, the rotation skips no callee.
		callees[0].Kill()
		suite.Eventually(t, "callee 0 off the list", func() bool { return len(suite.Listed(dev.Routers[len(dev.Routers)-1])) == 2 })
		suite.Callee(t, dev, 3, "roundrobin")
		var got []string
		for i := range 6 {
			got = append(got, suite.Who(t, callers[i%3]))
		}
		if want := []string{suite.Name(3), suite.Name(1), suite.Name(2), suite.Name(3), suite.Name(1), suite.Name(2)}; !slices.Equal(got, want) {
			t.Errorf("after a change of the list: %v, want %v", got, want)
		}
	})
}

func TestFirstAndLastChooseTheSameFromEverywhere(t *testing.T) {
	t.Parallel()
	for policy, order := range map[string][]int{"first": {0, 1, 2}, "last": {2, 1, 0}} {
		t.Run(policy, func(t *testing.T) {
			suite.DeclaredVirtually(t, "", func(t *testing.T, dev *router.Dev, _ func(string)) {
				var callees []*wamptest.Client
				for i := range 3 {
					c, _ := suite.Callee(t, dev, i, policy)
					callees = append(callees, c)
				}
				callers := []*wamptest.Client{suite.Join(t, dev, 0), suite.Join(t, dev, 1), suite.Join(t, dev, 2)}
				for left := 3; left > 0; left-- {
					active := order[3-left]
					for i := range 9 {
						if got := suite.Who(t, callers[i%3]); got != suite.Name(active) {
							t.Fatalf("with policy %s and %d callees, the call went to %s, want %v", policy, left, got, suite.Name(active))
						}
					}
					callees[active].Kill()
					for _, r := range dev.Routers {
						suite.Eventually(t, "the dead callee off the list", func() bool { return len(suite.Listed(r)) == left-1 })
					}
				}
				if _, err := callers[1].Call(suite.URI); wamptest.URI(err) != wamp.ErrNoSuchProcedure {
					t.Errorf("call without callees: got error %v, want %v", err, wamp.ErrNoSuchProcedure)
				}
			})
		})
	}
}

func TestRandomReachesEveryCallee(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for i := range 3 {
			suite.Callee(t, dev, i, "random")
		}
		caller, seen := suite.Join(t, dev, 1), map[string]int{}
		for range 300 {
			seen[suite.Who(t, caller)]++
		}
		for i := range 3 {
			if seen[suite.Name(i)] < 50 {
				t.Errorf("%d of 300 calls went to %s, want at least 50; all counts: %v", seen[suite.Name(i)], suite.Name(i), seen)
			}
		}
	})
}

func TestSingleIsGrantedOnce(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		first, id := suite.Callee(t, dev, 0, "single")
		second := suite.Join(t, dev, 1)
		if _, err := second.Register(suite.URI, nil, nil); wamptest.URI(err) != wamp.ErrProcedureAlreadyExists {
			t.Errorf("second REGISTER on single: got error %v, want %v", err, wamp.ErrProcedureAlreadyExists)
		}
		if _, err := first.Register(suite.URI, map[string]any{"invoke": "single"}, nil); wamptest.URI(err) != wamp.ErrProcedureAlreadyExists {
			t.Errorf("REGISTER again by the callee of single: got error %v, want %v", err, wamp.ErrProcedureAlreadyExists)
		}
		if got := suite.Who(t, second); got != suite.Name(0) {
			t.Errorf("the call went to %s, want %v", got, suite.Name(0))
		}
		if err := first.Unregister(id); err != nil {
			t.Fatal(err)
		}
		again, err := second.Register(suite.URI, map[string]any{"invoke": "single"}, func(m *wamptest.Message) { second.Yield(m, suite.Name(1)) })
		if err != nil || again == id {
			t.Errorf("after UNREGISTER: id %d, %v; want another id than %d", again, err, id)
		}
		if got := suite.Who(t, first); got != suite.Name(1) {
			t.Errorf("the call went to %s, want %v", got, suite.Name(1))
		}
	})
}

// When several sessions register a procedure with the policy single at the same time, exactly one succeeds.
func TestSingleAtTheSameInstant(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		for round := range 20 {
			procedure := fmt.Sprintf("com.example.once%d", round)
			granted := make(chan bool, 3)
			for i := range 3 {
				c := suite.Join(t, dev, i)
				go func() {
					_, err := c.Register(procedure, nil, nil)
					granted <- err == nil
				}()
			}
			n := 0
			for range 3 {
				if <-granted {
					n++
				}
			}
			if n != 1 {
				t.Fatalf("%s was granted %d times, want once", procedure, n)
			}
		}
	})
}

func TestPolicyMismatchIsRefused(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		_, id := suite.Callee(t, dev, 0, "last")
		other := suite.Join(t, dev, 1)
		for _, options := range []map[string]any{nil, {"invoke": "first"}, {"invoke": "single"}} {
			if _, err := other.Register(suite.URI, options, nil); wamptest.URI(err) != wamp.ErrInvocationPolicyMismatch {
				t.Errorf("REGISTER with %v on last: got error %v, want %v", options, err, wamp.ErrInvocationPolicyMismatch)
			}
		}
		got, err := other.Register(suite.URI, map[string]any{"invoke": "last"}, nil)
		if err != nil || got != id {
			t.Errorf("REGISTER with the same policy: id %d, %v; want %d", got, err, id)
		}
	})
}

func TestSameSessionRegistersAgain(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		first, id := suite.Callee(t, dev, 0, "roundrobin")
		suite.Callee(t, dev, 1, "roundrobin")
		again, err := first.Register(suite.URI, map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) { first.Yield(m, suite.Name(0)) })
		if err != nil || again != id {
			t.Errorf("REGISTER again: id %d, %v; want %d", again, err, id)
		}
		if n := len(suite.Listed(dev.Routers[0])); n != 2 {
			t.Errorf("%d callees on the list, want 2", n)
		}
		caller := suite.Join(t, dev, 2)
		for i := range 4 {
			if got := suite.Who(t, caller); got != suite.Name(i%2) {
				t.Errorf("call %d went to %s, want %v", i, got, suite.Name(i%2))
			}
		}
	})
}

func TestUnregisterNotOnTheList(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		first, id := suite.Callee(t, dev, 0, "first")
		other := suite.Join(t, dev, 1)
		if err := other.Unregister(id); wamptest.URI(err) != wamp.ErrNoSuchRegistration {
			t.Errorf("UNREGISTER by a session not on the list: got error %v, want %v", err, wamp.ErrNoSuchRegistration)
		}
		if err := first.Unregister(id); err != nil {
			t.Error(err)
		}
		if err := first.Unregister(id); wamptest.URI(err) != wamp.ErrNoSuchRegistration {
			t.Errorf("UNREGISTER twice: got error %v, want %v", err, wamp.ErrNoSuchRegistration)
		}
	})
}

func TestCalleeLostDuringACall(t *testing.T) {
	t.Parallel()
	suite.Everywhere(t, func(t *testing.T, dev *router.Dev) {
		lost := suite.Join(t, dev, 0)
		invoked := make(chan struct{})
		if _, err := lost.Register(suite.URI, nil, func(*wamptest.Message) { close(invoked) }); err != nil {
			t.Fatal(err)
		}
		caller := suite.Join(t, dev, 1)
		answer := caller.StartCall(suite.URI)
		<-invoked
		lost.Kill()
		if _, err := caller.Await(answer); wamptest.URI(err) != wamp.ErrCanceled {
			t.Errorf("the call ended with %v, want %v", err, wamp.ErrCanceled)
		}
	})
}

func TestRegisterArguments(t *testing.T) {
	t.Parallel()
	dev := suite.Start(t, 1)
	c := suite.Join(t, dev, 0)
	for _, r := range []struct {
		uri     string
		options map[string]any
		want    string
	}{
		{"com.example.a", map[string]any{"invoke": "round-robin"}, wamp.ErrInvalidArgument},
		{"com.example.a", map[string]any{"invoke": 1}, wamp.ErrInvalidArgument},
		{"com.example.a", map[string]any{"match": "regex"}, wamp.ErrInvalidArgument},
		{"com.example.a", map[string]any{"concurrency": 0}, wamp.ErrInvalidArgument},
		{"com.example.a", map[string]any{"disclose_caller": 1}, wamp.ErrInvalidArgument},
		{"com..a", nil, wamp.ErrInvalidURI},
		{"", nil, wamp.ErrInvalidURI},
		{"com.example.a b", nil, wamp.ErrInvalidURI},
		{"wamp.session.count", nil, wamp.ErrInvalidURI},
		{"com.example.a", map[string]any{"match": "exact", "invoke": "single", "x_unknown": 1}, ""},
	} {
		if _, err := c.Register(r.uri, r.options, nil); wamptest.URI(err) != r.want {
			t.Errorf("REGISTER %q %v: got error %v, want %q", r.uri, r.options, err, r.want)
		}
	}
}

package failover_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// obsoleteTerm is a procedure whose election ends while the callee "old" has a long call open in its term.
type obsoleteTerm struct {
	t      *testing.T
	c      *routertest.Cluster
	caller *wamptest.Client
	// longTerm is the term of the long call, and longOpen is true while its callee works on it.
	longTerm atomic.Int64
	longOpen atomic.Bool
}

const longCallTime = 12 * time.Second

// start registers an instance that answers with its name and the call's term. A call with an argument takes longCallTime.
func (o *obsoleteTerm) start(replica int, name string) *wamptest.Client {
	o.t.Helper()
	callee := o.c.JoinWith(replica, map[string]any{"authextra": map[string]any{"instance": name}})
	_, err := callee.Register(suite.URI, nil, func(m *wamptest.Message) {
		term := wholeNumber(wamptest.Details(m)["_term"])
		if term != 0 && o.longOpen.Load() {
			o.t.Errorf("%s got a call in term %d while a call of the obsolete term %d is open", name, term, o.longTerm.Load())
		}
		if len(m.Args) == 0 {
			callee.Yield(m, name, term)
			return
		}
		o.longTerm.Store(term)
		o.longOpen.Store(true)
		time.AfterFunc(longCallTime, func() {
			o.longOpen.Store(false)
			callee.Yield(m, name, term)
		})
	})
	must.Succeed(o.t, err)
	time.Sleep(time.Second)
	return callee
}

// startLongCall makes a long call, which must have a term.
func (o *obsoleteTerm) startLongCall() <-chan *wamptest.Message {
	o.t.Helper()
	reply := o.caller.StartCall(suite.URI, "long")
	time.Sleep(time.Second)
	if o.longTerm.Load() == 0 {
		o.t.Fatal("the long call has no term")
	}
	return reply
}

// expectCallsAt makes calls until the long call has ended and a new term has begun. The instance want must answer each of them
// within the given time.
func (o *obsoleteTerm) expectCallsAt(want string, within time.Duration, long <-chan *wamptest.Message) {
	o.t.Helper()
	var term int64
	for end := time.Now().Add(longCallTime); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		began := time.Now()
		m, err := o.caller.Call(suite.URI)
		must.Succeed(o.t, err)
		if took := time.Since(began); m.Args[0] != want || took > within {
			o.t.Fatalf("%v answered after %v, want %s within %v", m.Args[0], took, want, within)
		}
		term = wholeNumber(m.Args[1])
	}
	if term <= o.longTerm.Load() {
		o.t.Errorf("the last call has term %d, want a larger one than the obsolete %d", term, o.longTerm.Load())
	}
	_, err := o.caller.Await(long)
	must.Succeed(o.t, err)
}

// A procedure without failover has an election only while a drained instance is connected. The return of that instance neither
// moves the calls nor makes them wait.
func TestDrainedInstanceThatReturnsDoesNotReviveAnObsoleteTerm(t *testing.T) {
	t.Parallel()
	for invoke, active := range map[string]string{"last": "new", "first": "old"} {
		withProcedure(t, "invoke: "+invoke+", traffic: [{instances: drained, percent: 0}]", func(t *testing.T, c *routertest.Cluster) {
			o := &obsoleteTerm{t: t, c: c, caller: c.Join(2)}
			drained := o.start(0, "drained")
			o.start(1, "old")
			long := o.startLongCall()
			drained.Kill()
			time.Sleep(time.Second)
			o.start(0, "new")
			o.start(0, "drained")
			o.expectCallsAt(active, time.Second, long)
		})
	}
}

// Calls need a term once failover is declared again, so they wait for the end of the obsolete one.
func TestFailoverThatIsDeclaredAgainDoesNotReviveAnObsoleteTerm(t *testing.T) {
	t.Parallel()
	withProcedure(t, "invoke: last, failover: {}", func(t *testing.T, c *routertest.Cluster) {
		declare := func(fields string) {
			c.Declare(routertest.OpenRealm + routertest.Procedure(suite.URI, "enforcement: Override, "+fields))
			time.Sleep(time.Second)
		}
		o := &obsoleteTerm{t: t, c: c, caller: c.Join(2)}
		o.start(1, "old")
		long := o.startLongCall()
		declare("invoke: last")
		o.start(0, "new")
		declare("invoke: last, failover: {}")
		o.expectCallsAt("new", longCallTime, long)
	})
}

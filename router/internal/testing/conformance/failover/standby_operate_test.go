package failover_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// reconnectWithin is the longest time that a callee needs to connect again.
	reconnectWithin = 1500 * time.Millisecond
	// maxStall is how long a call may wait while all instances are registered and idle.
	maxStall            = 500 * time.Millisecond
	changePhaseDuration = 14 * time.Second
)

// randomService is a service of three instances and two procedures. A seed determines its settings and the changes that the test makes.
type randomService struct {
	t   *testing.T
	c   *routertest.Cluster
	ctx context.Context // ctx ends when the test stops making changes.
	all sync.WaitGroup

	invoke, match                string
	fields, failover             []string
	returns, majority            bool
	tokens, nested, keyed, parts bool
	crashes                      bool // crashes makes callees and routers crash.

	mu     sync.Mutex
	random *rand.Rand
	began  time.Time
	trace  []string
	open   map[string]map[string]int // open counts the open calls by procedure or key, and then by instance.
	last   map[string]string         // last is the instance that last served each procedure or key.
	away   int                       // away counts the instances without a session.
	active time.Time                 // active is when an instance last joined, began a call or ended one.
}

func newRandomService(seed uint64) *randomService {
	o := &randomService{away: 3, random: rand.New(rand.NewPCG(seed, 0)), open: map[string]map[string]int{}, last: map[string]string{}}
	maybe := func(to *[]string, field string) bool {
		chosen := o.randomIntN(2) == 0
		if chosen {
			*to = append(*to, field)
		}
		return chosen
	}
	o.invoke = []string{"first", "first", "first", "last", "single", "roundrobin"}[o.randomIntN(6)]
	o.match = []string{"exact", "exact", "prefix", "wildcard"}[o.randomIntN(4)]
	o.tokens, o.nested, o.parts, o.keyed = o.randomIntN(2) == 0, o.randomIntN(2) == 0, o.randomIntN(2) == 0, o.invoke == "roundrobin"
	o.fields = []string{"invoke: " + o.invoke, "match: " + o.match}
	maybe(&o.fields, "concurrency: 4")
	o.crashes = maybe(&o.fields, "idempotent: true") && !o.parts
	maybe(&o.fields, "timeout: 30s, outlierDetection: {}")
	if o.keyed {
		o.fields, o.failover, o.returns = append(o.fields, "hold: 5s, selection: {by: Key, key: {argument: 0}, whenBusy: Wait}"), []string{"returnWithin: 5s"}, true
		return o
	}
	if o.returns = maybe(&o.failover, "returnWithin: 5s"); !o.returns || o.crashes {
		o.fields = append(o.fields, "hold: 5s")
	}
	o.majority = maybe(&o.failover, "exclusive: true")
	if o.invoke != "single" {
		maybe(&o.failover, "prefer: [i0, i1], failbackAfter: 1s")
	}
	return o
}

func (o *randomService) randomIntN(n int) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.random.IntN(n)
}

// sleepRandomly sleeps for a random duration below most, and reports whether the test is still making changes.
func (o *randomService) sleepRandomly(most time.Duration) bool {
	time.Sleep(time.Duration(o.randomIntN(int(most))))
	return o.ctx.Err() == nil
}

func (o *randomService) addToTrace(format string, args ...any) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.trace = append(o.trace, fmt.Sprintf("%v ", time.Since(o.began).Round(time.Millisecond))+fmt.Sprintf(format, args...))
}

func (o *randomService) fail(format string, args ...any) {
	o.addToTrace("WRONG: "+format, args...)
	o.t.Fail()
}

func (o *randomService) registeredURI(name string) string {
	return map[string]string{"exact": "svc." + name + ".x", "prefix": "svc." + name, "wildcard": "svc." + name + "."}[o.match]
}

func (o *randomService) documents() string {
	documents := routertest.OpenRealm + tokenIssuerYAML()
	if o.majority {
		documents += majorityOfThree
	}
	for _, name := range []string{"a", "b"} {
		documents += strings.Replace(routertest.Procedure("svc."+name, strings.Join(o.fields, ", ")+", failover: {"+strings.Join(o.failover, ", ")+"}"),
			"uri: svc."+name, "uri: "+o.registeredURI(name), 1)
	}
	return documents
}

// serve runs an instance that reconnects as Autobahn does: after the end of a session it waits, and begins a new one.
func (o *randomService) serve(instance string, stop <-chan struct{}) {
	host := o.c.ClientHost("10.0.2.1" + instance[1:])
	for {
		valid := time.Hour
		if o.tokens {
			valid = 8*time.Second + time.Duration(o.randomIntN(8000))*time.Millisecond
		}
		token, _ := suite.LoginToken(valid)
		ready := o.c.Ready()
		at := ready[o.randomIntN(len(ready))]
		conn := o.c.DialFrom(host, "ws://"+o.c.Address(at)+"/ws?instance="+instance, wamp.JSON)
		session, err := wamptest.LogIn(o.t, conn, routertest.Realm, wamptest.WithTicket("", token))
		if err != nil {
			o.fail("the login of %s failed: %v", instance, err)
			return
		}
		o.addToTrace("%s joins r%d", instance, at)
		var asked sync.WaitGroup
		for _, name := range []string{"a", "b"} {
			asked.Add(1)
			o.all.Go(func() { o.register(session, instance, name, sync.OnceFunc(asked.Done)) })
		}
		asked.Wait()
		o.countDisconnected(-1)
		ended := make(chan *wamptest.Message, 1)
		o.all.Go(func() { ended <- session.End() })
		var crash <-chan time.Time
		if o.crashes {
			crash = time.After(time.Duration(o.randomIntN(15_000)) * time.Millisecond)
		}
		select {
		case <-stop:
			session.Kill()
			return
		case <-crash:
			session.Kill()
			o.addToTrace("%s crashes", instance)
		case <-ended:
			o.addToTrace("the session of %s ends", instance)
		}
		o.countDisconnected(1)
		o.sleepRandomly(reconnectWithin)
	}
}

func (o *randomService) countDisconnected(n int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.away, o.active = o.away+n, time.Now()
}

// isStalled reports whether a call has waited for maxStall while all instances were connected and idle.
func (o *randomService) isStalled(since time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.away > 0 || min(time.Since(since), time.Since(o.active)) < maxStall {
		return false
	}
	o.active = time.Now()
	return true
}

func (o *randomService) register(session *wamptest.Client, instance, name string, answered func()) {
	for {
		_, err := session.Register(o.registeredURI(name), map[string]any{"invoke": o.invoke, "match": o.match}, func(m *wamptest.Message) {
			o.handleInvocation(session, instance, name, m)
		})
		if answered(); wamptest.URI(err) != wamp.ErrProcedureAlreadyExists {
			return
		}
		time.Sleep(300 * time.Millisecond)
	}
}

func (o *randomService) handleInvocation(session *wamptest.Client, instance, name string, m *wamptest.Message) {
	if o.keyed {
		name += fmt.Sprint(m.Args[0])
	}
	o.mu.Lock()
	if o.open[name] == nil {
		o.open[name] = map[string]int{}
	}
	o.open[name][instance]++
	working, last := len(o.open[name]), o.last[name]
	o.last[name], o.active = instance, time.Now()
	o.mu.Unlock()
	if working > 1 && !o.crashes {
		o.fail("%s begins a call of %s beside another instance", instance, name)
	}
	if last != instance && last != "" {
		o.addToTrace("%s goes to %s", name, instance)
		if o.returns && !o.crashes && (o.keyed || o.invoke == "single") {
			o.fail("instance %s no longer serves %s, want it kept across a reconnect", last, name)
		}
	}
	o.all.Go(func() {
		o.sleepRandomly(100 * time.Millisecond)
		if o.parts {
			session.YieldOptions(m, map[string]any{"progress": true}, instance)
		}
		if o.nested {
			if _, err := session.Call("other"); err != nil && !o.crashes {
				o.fail("the nested call of instance %s failed: %v", instance, err)
			}
		}
		o.sleepRandomly(100 * time.Millisecond)
		o.mu.Lock()
		o.active = time.Now()
		if o.open[name][instance]--; o.open[name][instance] == 0 {
			delete(o.open[name], instance)
		}
		o.mu.Unlock()
		session.Yield(m, instance)
	})
}

func (o *randomService) awaitReply(name string, reply <-chan *wamptest.Message) {
	for began := time.Now(); ; {
		select {
		case m := <-reply:
			if m.Type == wamp.Error {
				o.fail("a call of %s failed after %v with %s %v", name, time.Since(began), m.URI, m.Args)
			}
			return
		case <-time.After(maxStall / 4):
		}
		if o.isStalled(began) {
			o.fail("a call of %s has waited for %v, and all instances are idle", name, time.Since(began))
		}
		if time.Since(began) > 10*time.Second {
			o.fail("a call of %s has no answer", name)
			return
		}
	}
}

func (o *randomService) switchOver(operator *wamptest.Client) {
	to, began := fmt.Sprint("i", o.randomIntN(3)), time.Now()
	o.addToTrace("switchover to %s", to)
	_, err := operator.CallWith(switchoverURI, []any{o.registeredURI("a")}, map[string]any{"to": to, "match": o.match})
	o.addToTrace("switchover to %s after %v: %v", to, time.Since(began), err)
	if uri := wamptest.URI(err); !slices.Contains([]string{"", wamp.ErrNoAvailableCallee, wamp.ErrUnavailable, wamp.ErrNoSuchRegistration}, uri) {
		o.fail("the switchover failed")
	}
}

// edit changes settings that must not disturb the service.
func (o *randomService) edit() {
	documents := o.documents()
	for _, change := range [][2]string{
		{"exclusive: true", "exclusive: false"}, {"[i0, i1]", "[i2, i0]"}, {"concurrency: 4", "concurrency: 6"}, {"returnWithin: 5s", "returnWithin: 4s"},
	} {
		if o.randomIntN(2) == 0 {
			documents = strings.ReplaceAll(documents, change[0], change[1])
		}
	}
	o.addToTrace("the procedures are edited")
	o.c.Declare(documents)
}

func (o *randomService) run(t *testing.T, c *routertest.Cluster) {
	ctx, cancel := context.WithTimeout(t.Context(), changePhaseDuration)
	defer cancel()
	o.t, o.c, o.ctx, o.began = t, c, ctx, time.Now()
	suite.Provide(t, c.Join(2), "other", func(*wamptest.Message) any {
		time.Sleep(20 * time.Millisecond)
		return true
	})
	stop := make(chan struct{})
	for i := range 3 {
		o.all.Go(func() { o.serve(fmt.Sprint("i", i), stop) })
		time.Sleep(100 * time.Millisecond)
	}
	var changes sync.WaitGroup
	for _, name := range []string{"a", "a", "b"} {
		caller := c.Join(2)
		changes.Go(func() {
			for o.sleepRandomly(300 * time.Millisecond) {
				_, reply := caller.StartOptions("svc."+name+".x", map[string]any{"receive_progress": o.parts}, func(*wamptest.Message) {}, o.randomIntN(6))
				changes.Go(func() { o.awaitReply(name, reply) })
			}
		})
	}
	if operator := c.Join(2); o.invoke == "first" || o.invoke == "last" {
		changes.Go(func() {
			for o.sleepRandomly(2 * time.Second) {
				o.switchOver(operator)
			}
		})
	}
	changes.Go(func() {
		for o.sleepRandomly(6 * time.Second) {
			o.edit()
		}
	})
	for replica := o.randomIntN(2); o.sleepRandomly(2 * time.Second); replica = 1 - replica {
		began := time.Now()
		if o.crashes && o.randomIntN(2) == 0 {
			o.countDisconnected(1)
			c.Kill(replica)
			o.addToTrace("r%d is killed", replica)
			time.Sleep(2 * time.Second)
			c.Start(replica)
			o.countDisconnected(-1)
		} else {
			o.addToTrace("r%d is drained", replica)
			c.Restart(replica)
		}
		c.Settle()
		o.addToTrace("r%d is back after %v", replica, time.Since(began))
	}
	changes.Wait()
	close(stop)
	o.all.Wait()
	if t.Failed() {
		t.Logf("%v %v tokens=%v nested=%v parts=%v\n%s", o.fields, o.failover, o.tokens, o.nested, o.parts, strings.Join(o.trace, "\n"))
	}
}

// TestNoCallFailsUnderRandomSwitchoversRestartsAndTokenExpiries combines settings with switchovers, rollouts and token expiries that
// coincide. No call may fail or stall. Unless something crashes, two instances never work for one procedure or key at a time.
func TestNoCallFailsUnderRandomSwitchoversRestartsAndTokenExpiries(t *testing.T) {
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 0, 3, 3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			testrun.ReplayOnFailure(t, seed)
			o := newRandomService(seed)
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: o.documents(), Seed: seed}, o.run)
		})
	}
}

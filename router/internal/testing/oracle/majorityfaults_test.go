package oracle

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// faultBegins is when the fault of a majorityTrial begins.
const faultBegins = 500 * ms

// majorityTrial is an application with one fault under partitionPolicy Majority, and with a rule for that fault.
type majorityTrial struct {
	*generator
	run     *run
	cluster *routertest.Cluster
	// victim is the replica that the fault hits. near and far are the other two.
	victim, near, far int
	// victimTimeout is the victim's linkTimeout, or nil for the default.
	victimTimeout *metav1.Duration
}

// Each trial adds its application and its fault, and returns the check of its rule. The rules of all runs apply too.
func TestMajorityCostsOnlyWhatItMust(t *testing.T) {
	for name, generate := range map[string]func(*majorityTrial) func(){
		"replaced callee": (*majorityTrial).replacedCallee,
		"short outage":    (*majorityTrial).shortOutage,
		"starved routers": (*majorityTrial).starvedRouters,
		"killed router":   (*majorityTrial).killedRouter,
		"cut off pool":    (*majorityTrial).cutOffPool,
		"rejected router": (*majorityTrial).rejectedRouter,
		"relayed link":    (*majorityTrial).relayedLink,
	} {
		t.Run(name, func(t *testing.T) {
			for _, seed := range testrun.Seeds(t, 1, 1, 20) {
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					t.Parallel()
					m := newMajorityTrial(seed)
					m.execute(t, generate(m))
					if found := m.run.report("faults"); found != "" {
						t.Errorf("guarantees were violated; %s\n%s%v", testrun.Replay(t, seed), found, m.plan)
					}
				})
			}
		})
	}
}

func newMajorityTrial(seed uint64) *majorityTrial {
	g := &generator{plan: &plan{seed: seed}, rng: rand.New(rand.NewPCG(seed, 0))}
	roles := g.rng.Perm(3)
	return &majorityTrial{generator: g, run: newVirtualRun(g.plan), victim: roles[0], near: roles[1], far: roles[2]}
}

func (m *majorityTrial) execute(t *testing.T, check func()) {
	configure := func(replica int, c *v1alpha1.RouterConfiguration) {
		m.configure(replica, c)
		if replica == m.victim {
			c.Cluster.LinkTimeout = m.victimTimeout
		}
	}
	cfg := routertest.Config{Replicas: 3, Documents: m.documents(), Seed: m.seed, Configure: configure}
	routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		m.cluster = c
		m.run.executeOn(t, virtualCluster{c}, m.faults)
		m.run.do(check)
	})
}

// programAt adds a program that first connects to a replica.
func (m *majorityTrial) programAt(replica int) *program {
	p := m.program()
	p.replica = replica
	return p
}

// plainProcedure adds a procedure that has only a policy.
func (m *majorityTrial) plainProcedure(invoke string, callees ...*program) *procedure {
	p := &procedure{uri: fmt.Sprintf("app.s%d.p%d", m.seed, len(m.procedures)), invoke: invoke, callees: callees}
	for _, callee := range callees {
		callee.offers = append(callee.offers, offer{procedure: p})
	}
	m.procedures = append(m.procedures, p)
	return p
}

// pools adds enough roundrobin procedures that each replica is likely to run a rotation.
func (m *majorityTrial) pools(callees ...*program) (pools []*procedure) {
	for range 9 {
		pools = append(pools, m.plainProcedure("roundrobin", callees...))
	}
	return pools
}

// callSteadily adds a caller that calls random procedures until the given time.
func (m *majorityTrial) callSteadily(replica int, every, until time.Duration, procedures ...*procedure) {
	caller := m.programAt(replica)
	for at := m.between(0, every); at < until; at += every {
		m.job(caller, pick(m.generator, procedures...), at, 0)
	}
}

// expectResults checks that the calls of some procedures that were sent within a span got their result in time.
func (m *majorityTrial) expectResults(sent span, within time.Duration, procedures ...*procedure) {
	judged := 0
	for _, c := range m.run.calls {
		if !sent.has(c.life.from) || !slices.Contains(procedures, c.procedure) {
			continue
		}
		judged++
		if c.outcome != succeeded || c.life.to-c.life.from > within {
			m.run.failf("result in time", "want a result within %v: %v", within, c)
		}
	}
	if judged == 0 {
		m.run.failf("result in time", "no call was sent between %v and %v", sent.from, sent.to)
	}
}

// replacedCallee pauses the router of an active callee until a successor serves. The router returns to all routers at once, or
// first to the one without the successor. A paused process notices its broken links only later. In virtual time its timers go on,
// so a long linkTimeout stands in for that.
func (m *majorityTrial) replacedCallee() func() {
	m.victimTimeout = &metav1.Duration{Duration: 5 * time.Second}
	paused := m.between(2200*ms, 2800*ms)
	apart := pick(m.generator, 0, m.between(2000*ms, 3000*ms), m.between(2000*ms, 3000*ms))
	end := faultBegins + paused + 3500*ms
	former := m.programAt(m.victim)
	former.replaced = true
	successor := m.programAt(m.far)
	procedures := []*procedure{m.plainProcedure("single", former, successor), m.plainProcedure("last", former, successor)}
	for i := range procedures {
		former.offers[i].until = end
		successor.offers[i].from = faultBegins + 700*ms
	}
	for replica := range 3 {
		m.callSteadily(replica, 40*ms, end-slack, procedures...)
	}
	m.faults = []fault{{kind: pause, replica: m.victim, after: faultBegins, script: func() {
		c := m.cluster
		c.Pause(m.victim)
		time.Sleep(paused)
		c.Net.Split([]string{c.IP(m.victim)}, []string{c.IP(m.far)})
		c.Resume(m.victim)
		time.Sleep(apart)
		c.Heal()
	}}}
	// By P3, another callee can register a single procedure when the router of its callee is lost.
	m.run.rules.Apart = func(_, other *judge.Registration) bool { return other.Of.(*registration).callee.replaced }
	return func() {
		m.expectNoOverlap(procedures[0], successor, 0)
		m.expectNoOverlap(procedures[1], successor, 500*ms)
	}
}

// expectNoOverlap checks that only the successor gets calls that are sent later than allowed after its first one.
func (m *majorityTrial) expectNoOverlap(p *procedure, successor *program, allowed time.Duration) {
	replaced := forever
	for _, inv := range m.run.invocations {
		switch {
		case inv.procedure != p:
		case inv.callee.program == successor:
			replaced = min(replaced, inv.life.from)
		case inv.call.life.from-allowed > replaced:
			m.run.failf("one callee", "P6: the successor has served since %v: %v", replaced, inv.call)
		}
	}
	if replaced == forever {
		m.run.failf("one callee", "the successor got no call of %s", p.uri)
	}
}

// revoked handles the notice that a registration has ended, which only a replaced callee of single may get. By P6, its
// successor keeps the procedure.
func (s *session) revoked(m *wamp.Message) {
	id, _ := m.Dict.Uint("registration")
	reg := s.registrations[wamp.ID(id)]
	if reg == nil || reg.procedure.invoke != "single" || !reg.callee.replaced {
		s.run.failf("protocol", "%v has lost the registration %d, although no successor has taken it", s, id)
		return
	}
	reg.end()
}

// shortOutage cuts a router off for about as long as it takes to notice a minority. Once the outage has ended, that router must
// not refuse the calls between its own clients.
func (m *majorityTrial) shortOutage() func() {
	lasts := m.between(700*ms, 1700*ms)
	callee := m.programAt(m.victim)
	p := m.plainProcedure(pick(m.generator, "single", "first", "last"), callee)
	m.callSteadily(m.victim, 50*ms, faultBegins+lasts+2500*ms, p)
	m.faults = []fault{{kind: split, replica: m.victim, after: faultBegins, lasts: lasts}}
	return func() {
		judged := span{m.run.outages[0].from + lasts + slack, forever}
		if lasts < 1200*ms {
			judged.from = 0
		}
		m.expectResults(judged, recovery, p)
	}
}

// starvedRouters delays all messages between routers, which announce a lack of CPU, until no answer arrives within 0.8 s. The calls
// of pools must go on, and those of single must wait for a majority.
func (m *majorityTrial) starvedRouters() func() {
	const onset = time.Second
	delay := m.between(420*ms, 500*ms)
	lasts := m.between(6000*ms, 7000*ms)
	end := faultBegins + 2*onset + lasts
	callees := []*program{m.programAt(0), m.programAt(1), m.programAt(2)}
	pools := m.pools(callees...)
	single := m.plainProcedure("single", m.programAt(m.victim))
	for replica := range 3 {
		m.callSteadily(replica, 200*ms, end, pools...)
	}
	m.callSteadily(m.victim, 500*ms, end, single)
	m.faults = []fault{{kind: pause, replica: m.victim, after: faultBegins, script: func() {
		for replica := range 3 {
			m.cluster.Throttle(replica)
		}
		time.Sleep(onset)
		m.delayAllPaths(delay / 2) // a sudden delay would make the links seem silent
		time.Sleep(onset)
		m.delayAllPaths(delay)
		time.Sleep(lasts)
		m.cluster.Heal()
	}}}
	return func() {
		m.expectResults(span{0, forever}, 4*time.Second, pools...)
		withoutMajority := span{end - lasts + onset, end}
		for _, inv := range m.run.invocations {
			if inv.procedure == single && withoutMajority.has(inv.life.from) {
				m.run.failf("one callee", "P6: no majority has answered for 0.8 s: %v", inv.call)
			}
		}
	}
}

func (m *majorityTrial) delayAllPaths(delay time.Duration) {
	c := m.cluster
	for from := range 3 {
		for to := range 3 {
			c.Net.SetPath(c.IP(from), c.IP(to), memnet.Path{Delay: delay})
		}
	}
}

// killedRouter kills a router, which may have a callee. The calls of pools must not wait for its majority to expire.
func (m *majorityTrial) killedRouter() func() {
	const lasts = 1500 * ms
	callees := []*program{m.programAt(m.near), m.programAt(m.far)}
	if m.oneIn(2) {
		callees = append(callees, m.programAt(m.victim))
		callees[2].reconnect = lasts // calls would wait until a new callee has got REGISTERED
	}
	pools := m.pools(callees...)
	m.callSteadily(m.near, 10*ms, faultBegins+lasts, pools...)
	m.callSteadily(m.far, 10*ms, faultBegins+lasts, pools...)
	m.faults = []fault{{kind: kill, replica: m.victim, after: faultBegins, lasts: lasts}}
	return func() {
		killed := m.run.outages[0].from
		m.expectResults(span{killed + 5*ms, killed + lasts - slack}, 150*ms, pools...) // earlier calls may be lost with the router
	}
}

// cutOffPool cuts off the router that has the only callee of a pool. That callee must come to the majority.
func (m *majorityTrial) cutOffPool() func() {
	const moves = 4 * time.Second
	lasts := moves + m.between(500*ms, 1500*ms)
	p := m.plainProcedure("roundrobin", m.programAt(m.victim))
	if m.oneIn(2) {
		p.invoke = "random"
		p.selection = "LeastBusy"
	}
	m.callSteadily(m.near, 100*ms, faultBegins+lasts, p)
	m.faults = []fault{{kind: split, replica: m.victim, after: faultBegins, lasts: lasts}}
	return func() { m.expectResults(span{faultBegins + moves, faultBegins + lasts - slack}, slack, p) }
}

// rejectedRouter puts a router behind a firewall that sends resets only to the others. To them its links break and its port is closed,
// as if it was killed, while it notices nothing. Its rotations must not go on at both sides.
func (m *majorityTrial) rejectedRouter() func() {
	lasts := m.between(1300*ms, 1600*ms)
	pools := m.pools(m.programAt(m.victim), m.programAt(m.near), m.programAt(m.far))
	m.callSteadily(m.victim, 10*ms, faultBegins+lasts, pools...)
	m.callSteadily(m.near, 10*ms, faultBegins+lasts, pools...)
	m.faults = []fault{{kind: split, replica: m.victim, after: faultBegins, script: func() {
		c := m.cluster
		c.Net.Reject(c.IP(m.near), c.IP(m.victim))
		c.Net.Reject(c.IP(m.far), c.IP(m.victim))
		time.Sleep(lasts)
		c.Heal()
	}}}
	return func() {
		began := m.run.outages[0].from
		apart := span{began + transit, began + lasts}
		dealtByMajority := map[*procedure]bool{}
		for _, inv := range m.run.invocations {
			switch {
			case !apart.has(inv.life.from):
			case inv.callee.at != m.victim:
				dealtByMajority[inv.procedure] = true
			case dealtByMajority[inv.procedure]:
				m.run.failf("one rotation", "P2: the other side has a rotation of this procedure too: %v", inv.call)
			}
		}
		if len(dealtByMajority) == 0 {
			m.run.failf("one rotation", "the majority has served no pool")
		}
	}
}

// relayedLink breaks the link between a caller and the callee of several procedures. Their calls wait until the third router relays
// it, and must then arrive in the caller's order.
func (m *majorityTrial) relayedLink() func() {
	const lasts = 3 * time.Second
	callee := m.programAt(m.victim)
	invoke := pick(m.generator, "single", "first", "last")
	var procedures []*procedure
	for range 2 + m.rng.IntN(3) {
		procedures = append(procedures, m.plainProcedure(invoke, callee))
	}
	m.callSteadily((m.victim+1)%3, m.between(5*ms, 30*ms), faultBegins+lasts, procedures...)
	m.faults = []fault{{kind: split, oneLink: true, replica: m.victim, after: faultBegins, lasts: lasts}}
	return func() {
		began := m.run.outages[0].from
		m.expectResults(span{began + time.Second, forever}, recovery, procedures...) // earlier calls may be lost with the link
	}
}

package simulation

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// TestSimulationOfMajorityKeepsItsPromisesAndCostsNoMore generates the faults that partitionPolicy Majority has to tell apart.
func TestSimulationOfMajorityKeepsItsPromisesAndCostsNoMore(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 1, 2, 50)
	for name, run := range map[string]simRun{
		"a replaced callee gets no calls":              runReplacedCallees,
		"a rotation has one owner when links are lost": runLostLinks,
		"a short outage fails no call":                 runShortOutage,
		"pools do not wait for a killed router":        runKilledRouter,
		"a minority sends the callees of pools away":   runPoolInMinority,
	} {
		t.Run(name, func(t *testing.T) {
			eachSeed(t, seeds, &simStats{}, func(seed uint64, options ...simOption) *simCluster { return run(t, seed, options...) })
		})
	}
}

// With this seed, a tick asks for a refresh after it has sent the probes that were due.
func TestRouterDoesNotRestBeforeItHasSentTheProbeOfARefresh(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	eachSeed(t, []uint64{9800467}, &simStats{}, func(seed uint64, options ...simOption) *simCluster {
		return runReplacedCallees(t, seed, options...)
	})
}

// withMajorityLoad returns a simOption for three or five routers in Majority mode, whose load is on a few procedures.
func withMajorityLoad(faults simFaults, uris ...string) simOption {
	return func(w *simCluster) {
		w.size = min(w.size, 5)
		withMajorityPolicy(faults)(w)
		w.policies = slices.DeleteFunc(slices.Clone(simPolicies), func(p *simProcedure) bool { return !slices.Contains(uris, p.uri) })
		w.features = w.policies
		w.backlog = false
	}
}

func runReplacedCallees(t *testing.T, seed uint64, options ...simOption) *simCluster {
	load := withMajorityLoad(simFaults{replace: 700 * time.Millisecond}, "sim.single.a", "sim.single.b")
	lastingCallees := func(w *simCluster) { w.endEvery = 3 * time.Second } // a callee must outlast the return of its router
	return runCalls(t, seed, append(options, load, lastingCallees)...)
}

// runLostLinks mixes routers that are killed with routers that only lose their links.
func runLostLinks(t *testing.T, seed uint64, options ...simOption) *simCluster {
	faults := simFaults{resetAll: time.Second, crash: 3 * time.Second}
	return runCalls(t, seed, append(options, withMajorityLoad(faults, "sim.rotate.a", "sim.rotate.b", "sim.rotate.c"))...)
}

// majorityFixture is a cluster of three or five routers in Majority mode, with one fault that hits the victim.
type majorityFixture struct {
	*simCluster
	victim *simNode
	others []*simNode
	// open counts the calls without an answer.
	open int
}

func newMajorityFixture(seed uint64, options []simOption) *majorityFixture {
	w := newSimCluster(seed, append(options, withMajorityLoad(simFaults{}))...)
	for i := range w.size {
		w.net.start(fmt.Sprint("r", i))
	}
	w.advance(3*time.Second + w.net.randomDuration(0, link.HeartbeatInterval))
	w.end = w.net.now.Add(time.Minute)
	f := &majorityFixture{simCluster: w, victim: oneOf(w.net, w.net.nodes)}
	f.others = slices.DeleteFunc(w.net.runningMembers(), func(n *simNode) bool { return n == f.victim })
	return f
}

// register adds a callee in a new session, which appends its name to got for each call.
func (f *majorityFixture) register(n *simNode, uri string, invoke registry.Policy, got *[]string) wamp.ID {
	f.session++
	key := registry.RecordKey{Realm: "realm1", URI: uri, Session: f.session}
	callee := recordingCallee{name: fmt.Sprint(f.session), got: got}
	n.step(func(m *control.Machine) { registerCallee(m, key, invoke, callee, func(wamp.ID, error) {}) })
	f.advance(maxTransitTime)
	return key.Session
}

// expectingCaller passes the answer of its call to a function.
type expectingCaller struct {
	plainCaller
	answered func(*calls.Answer)
}

func (c *expectingCaller) Answer(a *calls.Answer) { c.answered(a) }

// expectResult makes a call that must get a result within the given time.
func (f *majorityFixture) expectResult(n *simNode, uri string, within time.Duration) {
	began := f.net.now
	f.open++
	n.realm.Call(&calls.Call{URI: uri, Caller: &expectingCaller{answered: func(a *calls.Answer) {
		f.open--
		if took := f.net.now.Sub(began); a.Error != "" || took > within {
			f.net.fail("a call of %s at %s ended after %v with the error %q, want a result within %v", uri, n.id, took, a.Error, within)
		}
	}}})
}

func (f *majorityFixture) finish() *simCluster {
	f.advance(recoveryTime)
	if f.open > 0 {
		f.net.fail("P5: %d calls have no answer", f.open)
	}
	return f.simCluster
}

// runShortOutage cuts a router off for long enough that its links break, and not for long enough that it is a minority.
func runShortOutage(_ *testing.T, seed uint64, options ...simOption) *simCluster {
	f := newMajorityFixture(seed, options)
	s := f.net
	s.redialEvery = cmp.Or(s.redialEvery, link.RedialInterval)
	f.register(f.victim, "work", registry.Single, new([]string))
	f.isolate(f.victim, s.randomDuration(700*time.Millisecond, 1200*time.Millisecond))
	f.repeatRandomly(20*time.Millisecond, s.now.Add(3*time.Second), func() { f.expectResult(f.victim, "work", recoveryTime) })
	return f.finish()
}

// The simulation only models the dialing of links, so no flaw in the router can slow its redial.
func TestSimulationNoticesASlowRedial(t *testing.T) {
	t.Parallel()
	const seeds = 200
	slowRedial := func(w *simCluster) { w.net.redialEvery = link.DialWait }
	for seed := range uint64(seeds) {
		err := runShortOutage(t, seed, slowRedial).net.failed
		if err != nil && strings.Contains(err.Error(), wamp.ErrUnavailable) {
			return
		}
	}
	t.Errorf("none of %d seeds refused a call, want a refusal after the outage", seeds)
}

// runKilledRouter kills a router, which may have callees. The remaining callees must go on taking turns without a long wait.
func runKilledRouter(_ *testing.T, seed uint64, options ...simOption) *simCluster {
	f := newMajorityFixture(seed, options)
	s := f.net
	var turns [12][]string
	uri := func(pool int) string { return fmt.Sprint("work.", pool) }
	for pool := range turns {
		// The two callees that stay share a router, so that turns arrive in the order in which they were dealt.
		at := oneOf(s, f.others)
		f.register(at, uri(pool), registry.RoundRobin, &turns[pool])
		if s.oneIn(2) {
			f.register(f.victim, uri(pool), registry.RoundRobin, new([]string))
		}
		f.register(at, uri(pool), registry.RoundRobin, &turns[pool])
	}
	callFor := func(d time.Duration) {
		f.repeatRandomly(5*time.Millisecond, s.now.Add(d), func() {
			f.expectResult(oneOf(s, f.others), uri(s.random.IntN(len(turns))), 150*time.Millisecond)
		})
		f.advance(d + maxTransitTime)
	}
	callFor(200 * time.Millisecond)
	s.crash(f.victim, false)
	f.advance(5 * time.Millisecond) // calls that are sent before the resets arrive may be lost
	callFor(2 * control.LeaseExpiry)
	for pool, callees := range turns {
		if len(slices.Compact(slices.Clone(callees))) < len(callees) {
			s.fail("P2: the turns of %s went to %v, want the two callees to alternate", uri(pool), callees)
		}
	}
	return f.finish()
}

// runPoolInMinority checks that a minority sends exactly those callees away whose calls it refuses.
func runPoolInMinority(_ *testing.T, seed uint64, options ...simOption) *simCluster {
	f := newMajorityFixture(seed, options)
	procedures := slices.DeleteFunc(slices.Clone(simProcedures), func(p *simProcedure) bool {
		return p.match != wamp.Exact || p.declared.Selection == registry.ByKey // a call without a key is no call by key
	})
	var sessions []wamp.ID
	for _, p := range procedures {
		sessions = append(sessions, f.register(f.victim, p.uri, p.invoke, new([]string)))
	}
	f.isolate(f.victim, time.Minute)
	f.advance(3 * time.Second)
	sentAway := f.victim.cluster.CalleesThatNeedMajority()
	for i, p := range procedures {
		f.open++
		f.victim.realm.Call(&calls.Call{URI: p.uri, Caller: &expectingCaller{answered: func(a *calls.Answer) {
			f.open--
			if refused := a.Error != ""; refused != sentAway[sessions[i]] {
				f.net.fail("P6: a minority refuses the calls of %s: %t, and sends its callee away: %t", p.uri, refused, !refused)
			}
		}}})
	}
	return f.finish()
}

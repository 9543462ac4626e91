package simulation

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/meta"
	"github.com/wamp-operator/wamp-operator/router/internal/realms"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/servicetest"
)

// simEdits is the servicetest.Driver of the simulation. It has the faults of simCluster. Its routers get their
// declarations from documents, and run real sessions, dealers and meta procedures.
type simEdits struct {
	*simCluster
	scenario *servicetest.Scenario
	workload *servicetest.World
	terms    simTerms
	routers  map[*simNode]*simEditedRouter
	// edits is the number of edits so far.
	edits int
	// documents is the latest version of the configuration.
	documents *config.Documents
	// appliesRules reports that the routers also apply the permissions and timeouts of the documents.
	appliesRules bool
}

// simEditedRouter holds the state that a router of simEdits has in addition to its simNode.
type simEditedRouter struct {
	dealer  *dealer.Dealer
	clients []*simClient
	access  atomic.Pointer[auth.Realm]
	// edit is the number of the last edit that the router has loaded.
	edit int
	// quorum is the quorum in the documents that the router has loaded.
	quorum int
}

// TestSimulationOfRandomServiceEditsKeepsAllGuarantees runs the scenarios of package servicetest on simulated routers.
func TestSimulationOfRandomServiceEditsKeepsAllGuarantees(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 0, 16, 200)
	total := countEvents(t, seeds, runEdits)
	if !t.Failed() && len(seeds) >= 16 && min(total["edit"], total["nested call"], total["finished job"], 8*total["completed switchover"]) < len(seeds) {
		t.Error("too few edits, nested calls, finished jobs or switchovers, want one per seed, and a switchover per eight seeds")
	}
}

func TestSimulationOfServiceEditsRepeatsItselfExactlyForTheSameSeed(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for seed := range *simRepeats {
		expectSameRuns(t, seed, runEdits)
	}
}

func runEdits(t *testing.T, seed uint64, options ...simOption) *simCluster {
	w := newSimEdits(seed, servicetest.Generate(seed), options...)
	w.workload = servicetest.New(w.scenario, w, w.size)
	w.workload.Fence.CutOff = w.mayHaveLostMajority
	w.workload.Fence.Forgotten = w.couldNotKnowEarlierTerm
	w.workload.Fence.LeaseLost = w.leaseUpdateWasLost
	w.events = w.workload.Stats
	w.inBubble(t, w.runScenario)
	return w.simCluster
}

func newSimEdits(seed uint64, scenario *servicetest.Scenario, options ...simOption) *simEdits {
	w := &simEdits{simCluster: newSimCluster(seed), scenario: scenario, terms: newSimTerms(), routers: map[*simNode]*simEditedRouter{}}
	s := w.net
	w.size = min(w.size, 5)
	s.quorum = 0
	if w.scenario.Majority {
		s.quorum = w.size
	}
	w.faults = w.faultsOf(w.scenario.Kind)
	s.countsFailure = func(failure string) bool { return strings.Contains(failure, *simOnly) }
	w.watchElections(&w.terms)
	w.equip = w.equipRouter
	w.killed = w.endClients
	w.draining = w.sendClientsAway
	for _, o := range options {
		o(w.simCluster)
	}
	return w
}

// faultsOf returns the router faults for a kind of scenario. Planned scenarios get none here: a restart that fails no call needs
// a whole router, which only package oracle runs.
func (w *simEdits) faultsOf(kind servicetest.Kind) simFaults {
	switch kind {
	case servicetest.Crashes:
		return simFaults{crash: 3 * time.Second, leave: 6 * time.Second}
	case servicetest.Splits:
		return w.randomFaults()
	}
	return simFaults{}
}

// startRouters starts the routers, and lets them form a cluster.
func (w *simEdits) startRouters(documents string) {
	s := w.net
	s.declare, s.quorum = w.compile(documents)
	for range w.size {
		w.start()
	}
	s.run(s.now.Add(1500 * time.Millisecond))
}

func (w *simEdits) runScenario() {
	s := w.net
	w.startRouters(w.scenario.Documents(w.size))
	w.workload.Start()
	s.run(s.now.Add(servicetest.Warmup))
	w.end = s.now.Add(servicetest.Busy)
	w.scheduleFaults(w.faults, w.end)
	s.run(w.end)
	w.endFaults()
	s.run(s.now.Add(servicetest.Quiet))
	if w.workload.Restarting() {
		s.run(s.now.Add(servicetest.Quiet))
	}
	s.after(0, w.workload.Probe)
	end := s.now.Add(servicetest.ProbeTime)
	for answered := false; !answered && s.now.Before(end); answered = w.workload.Answered() {
		s.run(s.now.Add(20 * time.Millisecond))
	}
	if s.failed == nil {
		w.workload.Judge()
	}
}

// compile makes documents the latest ones, and returns their declarations and quorum, as a router derives them.
func (w *simEdits) compile(documents string) (map[registry.ProcedureKey]registry.Declaration, int) {
	docs, err := config.ParseDocuments("simulation.yaml", []byte(documents))
	if err != nil {
		w.net.fail("%v in\n%s", err, documents)
		return nil, 0
	}
	w.documents = docs
	partitioning, err := docs.Partitioning(config.Routers{})
	if err != nil {
		w.net.fail("%v in\n%s", err, documents)
	}
	declared, err := realms.DeclarationsOf(docs, partitioning.Policy)
	if err != nil {
		w.net.fail("%v in\n%s", err, documents)
	}
	return declared, partitioning.Quorum()
}

func (w *simEdits) equipRouter(n *simNode) {
	realm := &simClientRealm{orderedRealm: orderedRealm{n.realm, n}, w: w}
	r := &simEditedRouter{dealer: dealer.New("realm1", realm, meta.New(meta.Config{Realm: realm}), dealer.Limits{}), edit: w.edits}
	r.quorum = w.net.quorum
	r.declare(w.net.declare)
	r.access.Store(simAccess.Load())
	w.routers[n] = r
	if w.appliesRules {
		w.setRules(n, w.documents)
		w.enforceRules(n)
	}
	n.dealerPending = r.pending
	n.revoked = func(k registry.RecordKey) {
		if c := r.client(k.Session); c != nil {
			c.revoke(k)
		}
	}
}

// declare passes the declared procedures to the dealer.
func (r *simEditedRouter) declare(declared map[registry.ProcedureKey]registry.Declaration) {
	var procedures []dealer.Declared
	for key, d := range declared {
		if !key.IsService() {
			procedures = append(procedures, dealer.Declared{Match: key.Match, URI: key.URI, Covers: d.Covers != nil})
		}
	}
	r.dealer.SetDeclared(procedures)
	for _, c := range r.clients {
		c.dealer.ApplyDeclared()
	}
}

// endClients ends the sessions of a router that has ended.
func (w *simEdits) endClients(n *simNode) {
	for _, c := range w.routers[n].clients {
		w.net.after(0, c.client.Ended)
	}
}

// sendClientsAway ends the sessions of a stopping router in the way that reserves their places in the election.
func (w *simEdits) sendClientsAway(n *simNode) {
	for _, c := range w.routers[n].clients {
		n.later(w.net.randomDuration(0, 90*time.Millisecond), c.sendAway)
	}
}

// mayHaveLostMajority reports whether a callee may have been cut off from the majority while it worked on a call. It got the call
// before the next term began: unlike a real callee, it reads a call at the moment of the delivery.
//
// A router that is only slow is not cut off. It must have ended, or have lost links to at least half of the routers. A silent
// link counts as lost only beside one that has really ended.
func (w *simEdits) mayHaveLostMajority(call *judge.Work) bool {
	mayBeCutOff := w.scenario.Kind == servicetest.Splits || w.scenario.Majority // crashes can cost a router its majority
	began := simEpoch.Add(call.Life.From)
	if !mayBeCutOff || call.Life.From >= w.Now() || w.faultFreeSince(began) {
		return false
	}
	n := servicetest.ConnOf(call).(*simClient).node
	since := began.Add(-disagreementWindow)
	kept := 1
	silent := 0
	for _, other := range w.net.runningMembers() {
		if !n.hasKeptLink(other, since) {
			continue
		}
		kept++
		if n.links[other.id].foundSilent.After(since) {
			silent++
		}
	}
	if kept < w.size {
		kept -= silent
	}
	return n.dead || 2*kept <= w.size
}

// couldNotKnowEarlierTerm reports whether the exception of simTerms applies: the later call's router could not know the earlier term.
func (w *simEdits) couldNotKnowEarlierTerm(earlier, later *judge.Work) bool {
	n := servicetest.ConnOf(later).(*simClient).node
	return w.terms.unknownAt(n, earlier.Term) && w.terms.withinSkew(w.net, earlier.Term, later.Term)
}

// leaseUpdateWasLost reports whether the router of a job died while its latest message about the lease was still on the way. With
// Majority, a job gets its answer only after other routers have acknowledged that message.
func (w *simEdits) leaseUpdateWasLost(job *judge.Work) bool {
	const inFlight = 5 * time.Millisecond
	n := servicetest.ConnOf(job).(*simClient).node
	return !w.scenario.Majority && n.dead && n.died.Sub(simEpoch)-max(job.Life.From, job.Renewed) < inFlight
}

// Now implements servicetest.Driver.
func (w *simEdits) Now() time.Duration { return w.elapsed() }

// After implements servicetest.Driver.
func (w *simEdits) After(d time.Duration, f func()) { w.net.after(d, f) }

// Logf implements servicetest.Driver.
func (w *simEdits) Logf(format string, args ...any) { w.net.note(format, args...) }

// Failf implements servicetest.Driver.
func (w *simEdits) Failf(format string, args ...any) {
	w.net.fail("%s; the scenario has %v", fmt.Sprintf(format, args...), w.scenario)
}

// Connect implements servicetest.Driver.
func (w *simEdits) Connect(instance string, client servicetest.Client) (servicetest.Conn, bool) {
	n := w.randomIdleRouter()
	if n == nil {
		return nil, false
	}
	return w.openClient(n, instance, client), true
}

// Declare implements servicetest.Driver. Routers that start get the latest declarations.
func (w *simEdits) Declare(documents string, lag time.Duration, loaded func()) {
	s := w.net
	declared, quorum := w.compile(documents)
	s.declare = declared
	s.quorum = quorum
	w.edits++
	edit := w.edits
	docs := w.documents
	behind := func(n *simNode) bool { return w.routers[n].edit < edit }
	for _, n := range s.runningMembers() {
		n.later(s.randomDuration(0, lag), func() {
			if behind(n) {
				s.note("%s loads edit %d", n.id, edit)
				w.routers[n].edit = edit
				if w.routers[n].quorum != quorum {
					w.routers[n].quorum = quorum
					n.core.SetQuorum(quorum)
				}
				if w.appliesRules {
					w.setRules(n, docs)
					defer w.enforceRules(n)
				}
				n.step(func(m *control.Machine) { m.SetDeclared(declared) })
				w.routers[n].declare(declared)
			}
		})
	}
	var watch func()
	watch = func() {
		if slices.ContainsFunc(s.runningMembers(), behind) {
			s.after(20*time.Millisecond, watch)
			return
		}
		loaded()
	}
	watch()
}

package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// history holds the facts about the past that the judge needs.
type history struct {
	// fences has the largest term in which each procedure has been served.
	fences [len(procedures)]uint64
	// crashes counts the routers that have lost their memory. split reports that a link was cut, disturbed that anything
	// has failed or was late, and switched that a switchover was ordered.
	crashes                    int
	split, disturbed, switched bool
	// loadsFail reports that A can no longer load its state.
	loadsFail bool
}

// guaranteesP8 reports whether P8 applies in this state. Without Majority mode it applies only until the first split.
func (w *clusterState) guaranteesP8() bool { return w.shared.scenario.majority || !w.split }

// wouldGetCall returns whether the router of an instance would deliver a call of a procedure to it now, and the term.
func (w *clusterState) wouldGetCall(index int, procedure Key) (term uint64, ok bool) {
	r := &w.routers[index]
	if r.machine == nil {
		return 0, false
	}
	p, listed := r.table().Find(procedure)
	if !listed {
		return 0, false
	}
	e := p.Callees().FindSession(r.self(), w.instances[index].session)
	if e == nil || (!p.Callees().Held && !p.Callees().Open() && p.Callees().Active() != e) {
		return 0, false
	}
	return r.table().Admits(p, e.Stamp, func() time.Time { return r.clock() })
}

// judge checks P8 for each procedure, after each step of a router.
func (w *clusterState) judge() {
	for i, procedure := range procedures {
		var terms [len(w.instances)]uint64
		var serves [len(w.instances)]bool
		for index := range w.instances {
			terms[index], serves[index] = w.wouldGetCall(index, procedure)
			if serves[index] && i == 0 {
				w.judgeState(index, terms[index])
			}
			if serves[index] && !w.instances[index].calls[i].open {
				w.instances[index].calls[i] = call{open: true, term: terms[index]}
			}
		}
		if !w.guaranteesP8() || w.shared.scenario.isPool() {
			continue
		}
		if terms[0] != 0 && terms[1] != 0 && serves[0] && serves[1] {
			w.fail("A and B both get the calls of %s", procedure.URI)
		}
		for index, term := range terms {
			if serves[index] {
				w.judgeCall(index, i, term)
			}
		}
	}
	a := w.instances[0].job
	b := w.instances[1].job
	if a.term != 0 && b.term != 0 && w.guaranteesP8() {
		w.fail("A and B both have the lease of %s", procedures[0].URI)
	}
}

// judgeCall checks that an instance may get a call of a procedure in a term, which is 0 without an election.
func (w *clusterState) judgeCall(index, procedure int, term uint64) {
	name := string(rune('A' + index))
	uri := procedures[procedure].URI
	if term != 0 && term < w.fences[procedure] {
		w.fail("%s gets a call of %s in term %s, after one in term %s", name, uri, termName(term), termName(w.fences[procedure]))
	}
	w.fences[procedure] = max(w.fences[procedure], term)
	for other := range w.instances {
		open := w.instances[other].calls[procedure]
		if open.open && !w.disturbed && (other != index || (term != 0 && open.term != term)) {
			w.fail("%s gets a call of %s in term %s, while a call in term %s is open", name, uri, termName(term), termName(open.term))
		}
		w.judgeStreams(index, other, procedure)
		running := w.instances[other].job.term
		// A router without the declaration honors the leases that it knows, but does not ask a majority about other leases.
		if procedure == 0 && running != 0 && running != term && (term != 0 || (!w.split && w.crashes == 0)) {
			w.fail("%s gets a call of %s in term %s, while a job runs in term %s", name, uri, termName(term), termName(running))
		}
	}
}

// judgeStreams checks that a planned handover has ended the other instance's stream with duringHandover: End when an instance
// gets a call.
func (w *clusterState) judgeStreams(index, other, procedure int) {
	if w.instances[other].streams[streamWithEnd] && other != index && procedure == 1 && !w.disturbed {
		w.fail("%c gets a call of %s, while a stream of %c is open", 'A'+index, procedures[procedure].URI, 'A'+other)
	}
}

// judgeCrash checks that a preferred, active instance that has lost its connection with the lease counts as crashed. before
// is its record in the election key until then.
func (w *clusterState) judgeCrash(r *router, key Key, before *registry.Entry) {
	s := before.Standing()
	if s.Rank <= 0 || !s.Phase.Holds() || !r.machine.hasLease(key, before.Session) {
		return
	}
	if !r.machine.list(key).FindSession(r.self(), before.Session).Standing().Crashed {
		w.fail("%s has lost its connection with the lease, and does not count as crashed", instanceName(before.Session))
	}
}

// judgeLostLease checks that a job is stopped without notice only after a fault.
func (w *clusterState) judgeLostLease() {
	if !w.disturbed {
		w.fail("a lease was lost without a fault")
	}
}

// forgetWhatCrashesLost forgets the leases and terms that no running router knows, since P8 does not cover them. With Majority, that
// exception applies only from the second crash on.
func (w *clusterState) forgetWhatCrashesLost() {
	if w.shared.scenario.majority && w.crashes < 2 {
		return
	}
	var largest uint64
	var known [len(w.instances)]bool
	for i := range w.scenarioRouters() {
		m := w.routers[i].machine
		if m == nil {
			continue
		}
		largest = max(largest, w.routers[i].ledgerField("maxTerm").Uint())
		for _, l := range m.ledger.Leases() {
			running := w.instanceOf(l.Session).job
			if l.Remaining > 0 && l.Term == running.term && l.Remaining >= running.until.Sub(w.now) {
				known[l.Session/100-1] = true
			}
		}
	}
	for i := range w.instances {
		if w.instances[1-i].memory.term > largest {
			w.instances[i].memory.outdated = false
		}
		if !known[i] {
			w.instances[i].job = job{}
		}
	}
	for i := range w.fences {
		if w.fences[i] > largest {
			w.fences[i] = 0
		}
	}
}

// isRepaired reports whether nothing is broken or late, and all routers have the same declarations.
func (w *clusterState) isRepaired() bool {
	for i := range w.scenarioRouters() {
		if w.cut[i] != [maxRouters]bool{} || w.routers[i].machine == nil || w.routers[i].slow || w.routers[i].version != w.routers[0].version {
			return false
		}
	}
	return w.delayed == 0 && !w.instances[0].offline && !w.instances[1].offline
}

// describeUnrecovered describes how a cluster without faults still differs from its expected final state, or returns "".
func (w *clusterState) describeUnrecovered() string {
	version := w.routers[0].version
	want, insists := w.shared.scenario.expectedActive(version, w.switched)
	for _, procedure := range procedures {
		_, a := w.wouldGetCall(0, procedure)
		_, b := w.wouldGetCall(1, procedure)
		switch {
		case w.shared.scenario.isPool():
			if !a || !b {
				return "an instance of the pool gets no calls of " + procedure.URI
			}
		case a == b:
			return "not exactly one instance gets the calls of " + procedure.URI
		case a != (want == "A") && ((insists && !w.loadsFail) || (!w.disturbed && !w.switched && !w.loadsFail)):
			return "the wrong instance gets the calls of " + procedure.URI
		}
	}
	if _, serves := w.wouldGetCall(0, procedures[1]); !serves && w.instances[0].streams[streamWithEnd] {
		return "A is a standby, and still has a stream with duringHandover: End"
	}
	hasLease := w.routers[0].table().Declaration(procedures[0]) != nil && !w.shared.scenario.quickRestart
	if hasLease == (w.instances[0].job.term == w.instances[1].job.term) {
		return "the job does not run as declared"
	}
	return ""
}

package election

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// With scenario.keepsState, the state of both instances follows svc.a. An instance loads or saves in its next step after a notice.

// memory is what an instance's process knows of its state. It outlasts sessions.
type memory struct {
	// term is the latest term of the state, or 0 if the instance has none. outdated is true if the other instance has loaded
	// since this one did.
	term     uint64
	outdated bool
	// owed is the notice that the instance has yet to act on, or the zero value.
	owed wampext.StateNotice
	// refuses is true while the instance runs no call, because it has no election.
	refuses bool
}

// announceState makes the request that precedes the registrations of a session.
func (w *clusterState) announceState(r *router, own *instance) {
	shared := w.shared
	session := own.session
	own.memory.owed = wampext.StateNotice{}
	r.machine.KeepState(StateRequest{Session: session, Procedures: procedures[:1], Term: own.memory.term, Listener: StateListener{
		Notify:  func(notice wampext.StateNotice) { shared.cluster.deliverStateNotice(session, notice) },
		Failed:  func(Key, wampext.StateStep) {},
		Overdue: func(Key, wampext.StateStep) { shared.cluster.judgeOverdueSave(session) },
	}})
}

func (w *clusterState) deliverStateNotice(session wamp.ID, notice wampext.StateNotice) {
	own := w.instanceOf(session)
	if own.session != session {
		return
	}
	w.addTraceLine("  %s is told: %s, term %s, since %s", instanceName(session), notice.Step, termName(notice.Term), termName(notice.Since))
	state := &own.memory
	state.owed = wampext.StateNotice{}
	switch {
	case notice.Step == wampext.StateStandby, notice.Term != 0 && state.term < notice.Since:
		if state.term != 0 && !w.disturbed {
			w.fail("%s loses its state without a fault", instanceName(session))
		}
		*state = memory{}
	case notice.Term != 0:
		state.term = notice.Term
		if state.outdated && w.guaranteesP8() {
			w.fail("%s keeps its state, although the other instance has loaded since", instanceName(session))
		}
	}
	state.refuses = notice.Step == wampext.StateUnelected
	if notice.Term != 0 {
		state.owed = notice
		own.waitsForNextTick = own.waitsForNextTick || w.shared.scenario.slowJob
	}
}

// performStateStep lets an instance load or save, and report that.
func (w *clusterState) performStateStep(index int) {
	own := &w.instances[index]
	other := &w.instances[1-index]
	name := instanceName(own.session)
	notice := own.memory.owed
	own.memory.owed = wampext.StateNotice{}
	report := StateReport{Session: own.session, Step: notice.Step, Term: notice.Term}
	switch {
	case notice.Step == wampext.StateFinish:
		w.addTraceLine("  %s finishes its events", name)
	case notice.Step == wampext.StateSave:
		w.addTraceLine("  %s saves", name)
		if !w.disturbed && (own.calls[0].open || own.job.term != 0) {
			w.fail("%s saves while its job or a call runs", name)
		}
		own.memory = memory{}
	case own.memory.term != 0:
	case index == 0 && w.loadsFail:
		w.addTraceLine("  %s fails to load", name)
		report.Failed = true
	default:
		w.addTraceLine("  %s loads", name)
		if other.memory.term != 0 && !w.disturbed {
			w.fail("%s loads before the other instance has saved", name)
		}
		own.memory.term = notice.Term
		other.memory.outdated = other.memory.term != 0
	}
	r := &w.routers[index]
	r.step(func() { r.machine.ReportState(report) })
}

// judgeState checks that an instance has the state of the term in which it gets a call of svc.a, or begins its job. After the
// deletion of its service, calls still have a term, but the instance refuses them and runs no handler.
func (w *clusterState) judgeState(index int, term uint64) {
	state := w.instances[index].memory
	if w.shared.scenario.keepsState && term != 0 && !state.refuses && state.term != term {
		w.fail("%c works in term %s with the state of term %s", 'A'+index, termName(term), termName(state.term))
	}
}

func (w *clusterState) judgeOverdueSave(session wamp.ID) {
	if !w.disturbed {
		w.fail("the save of %s is overdue without a fault", instanceName(session))
	}
}

// failingLoadsEvent makes all further loads of A fail.
var failingLoadsEvent = event{
	name: "A can no longer load", fault: true, harmless: true,
	possible: func(w *clusterState) bool { return w.shared.scenario.keepsState && !w.loadsFail },
	happen:   func(w *clusterState) { w.loadsFail = true },
}

// hasDelivered reports whether all changes of the router's records have reached the routers that it is linked to.
func (r *router) hasDelivered() bool {
	isOwnChange := func(p *packet) bool { return p.from == r.index && p.message == nil }
	isSilent := func(l link) bool { return l.silent }
	return len(r.changes) == 0 && !slices.ContainsFunc(r.shared.cluster.packets, isOwnChange) && !slices.ContainsFunc(r.links[:], isSilent)
}

// stateScenarios returns the scenarios with state that every test run searches.
func stateScenarios() []*scenario {
	stateful := scenario{invoke: registry.First, keepsState: true}
	return slices.Concat(stateful.forEdits(majorityOnly, "rename a service", "merge two services", "delete a service", "create a service", "drain the active instance"), []*scenario{
		{invoke: registry.First, majority: true, keepsState: true, edit: onePrefix, faults: 1, window: 1},
		{invoke: registry.First, majority: true, keepsState: true, edit: onePrefix, slowJob: true, initialEvents: []string{"switchover"}, faults: 1, window: 1},
		{invoke: registry.First, majority: true, keepsState: true, edit: onePrefix, initialEvents: []string{"can no longer load", "r0 crashes", "r1 crashes"}},
		// B is active while A is cut off from it, so that only the vote of r2 tells A of that term.
		{
			invoke: registry.First, majority: true, keepsState: true, edit: onePrefix,
			initialEvents: []string{"r0 and r1", "r0 and r2", "tick", "tick", "tick", "tick", "tick", "tick", "r1 crashes"},
		},
	})
}

// longStateScenarios returns the scenarios with state that LEVEL=long adds.
func longStateScenarios() []*scenario {
	return slices.Concat(
		scenario{invoke: registry.First, keepsState: true, faults: 1, window: 1}.forEdits(bothPolicies),
		scenario{invoke: registry.First, keepsState: true, deviations: 1}.forEdits(majorityOnly, "drain the active instance", "rename a service", "merge two services"),
		[]*scenario{
			{invoke: registry.First, majority: true, keepsState: true, edit: onePrefix, faults: 2, window: 1},
			{invoke: registry.First, majority: true, keepsState: true, edit: onePrefix, prefersA: true, faults: 1},
			{invoke: registry.Last, majority: true, keepsState: true, edit: onePrefix, faults: 1, window: 1},
			{invoke: registry.Single, majority: true, keepsState: true, edit: onePrefix, faults: 1, window: 1},
		},
	)
}

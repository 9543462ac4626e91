package servicetest

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// In a scenario with state, the instances count their calls in memory. They load and save that count as package wampext describes.
// While their procedures have several elections, they get no lease, and answer without state the calls that a real program
// would refuse.

// countedProcedure is the procedure that an instance needs to keep state.
const countedProcedure = "svc.a"

// longestStateStep bounds the duration of a load and of a save.
const longestStateStep = 300 * time.Millisecond

// AddState makes the instances of most scenarios keep state, provided that those always have one active instance. The driver must
// restart routers as whole routers do.
func (s *Scenario) AddState() {
	hasElection := !s.first.pool() && !s.editsInvoke && !s.mayDelete
	s.keepsState = hasElection && rand.New(rand.NewPCG(s.seed, 191)).IntN(4) > 0
}

// memory is the state of a program's process. It outlasts sessions.
type memory struct {
	// term is the latest term of the state, or 0 if the process has none.
	term  uint64
	count int
	// loads is the number of loads of all processes, as of this one's load.
	loads int
}

// database holds the saved count, and what the judge knows of it.
type database struct {
	count int
	// counted is the number of calls that all processes have counted, and loads the number of their loads.
	counted, loads int
}

func (i *instance) keepsState() bool {
	return i.w.scenario.keepsState && slices.Contains(i.program.uris, countedProcedure)
}

// isRefused reports whether the instance has been told that no election can follow its state.
func (i *instance) isRefused() bool { return i.notice.Step == wampext.StateUnelected }

func (i *instance) memory() *memory {
	if i.w.memories[i.name] == nil {
		i.w.memories[i.name] = &memory{}
	}
	return i.w.memories[i.name]
}

func (i *instance) announceState() {
	if i.keepsState() {
		var procedures []any
		for _, uri := range i.program.uris {
			procedures = append(procedures, []any{uri, "exact"})
		}
		i.call(wampext.KeepStateProcedure, []any{procedures}, map[string]any{"term": i.memory().term}, func(*wamp.Message) {})
	}
}

// followNotice begins the step that the router asks for. A further notice cancels that step.
func (i *instance) followNotice(notice wampext.StateNotice) {
	w := i.w
	w.driver.Logf("%v is told to %s, term %d, since %d", i, notice.Step, notice.Term, notice.Since)
	i.notice = notice
	w.hadRefusal = w.hadRefusal || i.isRefused()
	state := i.memory()
	switch {
	case notice.Step == wampext.StateStandby, notice.Term != 0 && state.term < notice.Since:
		if state.term != 0 && w.faultless() {
			w.driver.Failf("(lost state) %v loses its state although nothing has failed", i)
		}
		*state = memory{}
	case notice.Term != 0:
		w.Stats["kept state"]++
		state.term = notice.Term
		if state.loads != w.database.loads && w.scenario.Majority {
			w.driver.Failf("(outdated state) %v keeps its state, although another instance has loaded since", i)
		}
	}
	if notice.Term == 0 {
		return
	}
	i.after(between(w.random, 0, longestStateStep), func() {
		if i.notice == notice {
			i.performStateStep(notice)
		}
	})
}

func (i *instance) performStateStep(notice wampext.StateNotice) {
	w := i.w
	state := i.memory()
	switch {
	case notice.Step == wampext.StateLoad && state.term == 0:
		w.Stats["load"]++
		w.database.loads++
		*state = memory{term: notice.Term, count: w.database.count, loads: w.database.loads}
		if state.count != w.database.counted && w.faultless() {
			w.driver.Failf("(lost write) %v loads the count %d after %d calls", i, state.count, w.database.counted)
		}
	case notice.Step == wampext.StateSave && state.term != 0:
		w.Stats["save"]++
		if j := i.jobOf(countedProcedure); j != nil && j.runs() && w.faultless() {
			w.driver.Failf("(early save) %v saves while its job runs", i)
		}
		w.database.count = state.count
		*state = memory{}
	}
	w.driver.Logf("%v ends its %s", i, notice.Step)
	i.call(wampext.ReportStateProcedure, []any{string(notice.Step)}, map[string]any{"term": notice.Term}, func(*wamp.Message) {})
}

// useState checks that a call or job, which begins in term, finds the state of that term. It counts a call.
func (i *instance) useState(term uint64, isCall bool) {
	if !i.keepsState() || (isCall && i.isRefused()) {
		return
	}
	state := i.memory()
	// An instance that finishes its events may still call its own service.
	serves := i.notice.Step == wampext.StateLoad || (isCall && i.notice.Step == wampext.StateFinish)
	if state.term != term || !serves {
		i.w.driver.Failf("(no state) %v works in term %d with the state of term %d, after the notice %s", i, term, state.term, i.notice.Step)
	}
	if isCall {
		state.count++
		i.w.database.counted++
	}
}

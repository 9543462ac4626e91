package wampext

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file declares the protocol with which an instance loads its state before it gets calls, and saves it before its
// successor loads.
//
//  1. In each session, before its first REGISTER, the instance calls [KeepStateProcedure]. The argument lists its procedures,
//     each as [uri, match]. The state follows their election, of which there must be exactly one. If the instance has state from an
//     earlier session, the keyword argument "term" is the latest term of that state.
//  2. The router sends a [StateNotice] whenever the instance's [StateStep] changes.
//  3. After the steps [StateLoad], [StateFinish] and [StateSave], the instance calls [ReportStateProcedure] with the step, and
//     with the keyword arguments "term" and "failed". Calls and the lease wait for the report of the load.
//  4. After a failed load, the instance comes after other standbys until it calls [KeepStateProcedure] again.
//  5. Before it stops, it calls [LeaveProcedure]. It then gets the step [StateSave] even if it has no successor.
//
// A failed [StateFinish] means that events have missed their place before a load or a save. It may be reported at any time.

// The meta procedures and the topic of an instance with state.
const (
	KeepStateProcedure   = "wamp.service.keep_state"
	ReportStateProcedure = "wamp.service.report_state"
	// StateTopic is Details.topic of a notice, which is an EVENT with the subscription id StopSubscription.
	StateTopic = "wamp.session.on_state"
)

// StateStep is an action that an instance has to perform on its state.
type StateStep string

// The values of StateStep.
const (
	// StateUnelected means that no election covers the instance, or several do, so that it must not serve. The notice explains why.
	StateUnelected StateStep = "none"
	// StateWait means that the instance may be about to become active. It keeps its state, if any, and its new events.
	StateWait StateStep = "wait"
	// StateStandby means that the instance is not going to be active. It drops its state without saving it.
	StateStandby StateStep = "standby"
	// StateLoad means that the instance is elected. It loads, unless it has current state.
	StateLoad StateStep = "load"
	// StateFinish means that the successor keeps the new events. The instance handles those that it has, and may meanwhile call
	// its own service. It need not follow StateLoad: an instance with state from an earlier session may be elected only to save.
	StateFinish StateStep = "finish"
	// StateSave means that StateFinish has ended or is overdue. The instance saves, if it has current state, and has none afterwards.
	StateSave StateStep = "save"
)

// StateNotice is the message that announces an instance's next step.
type StateNotice struct {
	Step StateStep
	// Term and Since are set for StateLoad, StateFinish and StateSave. No other instance has been active since the term Since
	// began, so state of that or a later term is current. It then counts as state of Term.
	Term, Since uint64
	// Within is set for the StateLoad of a planned handover. The instance first handles the events that it has got as a standby,
	// for at most that time.
	Within time.Duration
	// Message explains StateUnelected to the user.
	Message string
}

// Event returns the notice as a message.
func (n StateNotice) Event(format wamp.Format) wamp.Message {
	details := map[string]any{
		"topic": StateTopic, "step": string(n.Step), "term": n.Term, "since": n.Since, "within": n.Within.Milliseconds(), "message": n.Message,
	}
	return wamp.Message{Type: wamp.Event, ID: StopSubscription, Publication: 1, Dict: wamp.MustDict(format, details)}
}

// ReadStateNotice returns the notice in the EVENT m, and whether m is one. The strings may share memory with m.
func ReadStateNotice(m *wamp.Message) (StateNotice, bool) {
	topic, _ := m.Dict.Str("topic")
	if m.ID != StopSubscription || topic != StateTopic {
		return StateNotice{}, false
	}
	step, _ := m.Dict.Str("step")
	term, _ := m.Dict.Uint("term")
	since, _ := m.Dict.Uint("since")
	within, _ := m.Dict.Uint("within")
	message, _ := m.Dict.Str("message")
	return StateNotice{Step: StateStep(step), Term: term, Since: since, Within: time.Duration(within) * time.Millisecond, Message: message}, true
}

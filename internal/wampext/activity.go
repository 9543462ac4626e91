package wampext

import "github.com/wamp-operator/wamp-operator/router/wamp"

// This file declares the notices from which a callee learns whether it is the active instance.
//
// A callee asks for them with an option of REGISTER, so they need no permission and no further request. The first notice
// precedes REGISTERED, and a change to Active precedes the calls of the new term. A procedure without an election causes no
// notice.

const (
	// ReportActivityKey is the option of REGISTER that asks for notices.
	ReportActivityKey = "x_report_activity"
	// LostSessionKey is the option of REGISTER with the id of the last session in which the instance was active. The election
	// is undecided while that session still counts as the active callee.
	LostSessionKey = "x_lost_session"
	// ActivityTopic is Details.topic of a notice, which is an EVENT with the subscription id StopSubscription.
	ActivityTopic = "wamp.session.on_activity"
)

// Activity is a callee's state in the election that covers one of its procedures.
type Activity string

// The values of Activity.
const (
	// Active means that the callee is the elected instance, or an instance of a pool.
	Active Activity = "active"
	// Standby means that another instance is elected, or none.
	Standby Activity = "standby"
	// NoElection means that the procedure has neither a WampService nor a WampProcedure with an election.
	NoElection Activity = "none"
	// Unregistered means that the registration has ended, which voids the earlier notices.
	Unregistered Activity = "unregistered"
)

// ActivityNotice reports a callee's Activity for one registered procedure.
type ActivityNotice struct {
	Procedure string
	Match     string
	Activity  Activity
	// Undecided is true for a Standby that is new or has just been active, while it may be about to become active. Another notice
	// follows.
	Undecided bool
}

// Event returns the notice as a message.
func (n ActivityNotice) Event(format wamp.Format) wamp.Message {
	details := map[string]any{"topic": ActivityTopic, "procedure": n.Procedure, "match": n.Match, "state": string(n.Activity)}
	if n.Undecided {
		details["undecided"] = true
	}
	return wamp.Message{Type: wamp.Event, ID: StopSubscription, Publication: 1, Dict: wamp.MustDict(format, details)}
}

// ReadActivityNotice returns the notice in the EVENT m, and whether m is one. The strings may share memory with m.
func ReadActivityNotice(m *wamp.Message) (ActivityNotice, bool) {
	if m.ID != StopSubscription {
		return ActivityNotice{}, false
	}
	topic, _ := m.Dict.Str("topic")
	procedure, _ := m.Dict.Str("procedure")
	match, _ := m.Dict.Str("match")
	state, _ := m.Dict.Str("state")
	undecided, _ := m.Dict.Bool("undecided")
	return ActivityNotice{Procedure: procedure, Match: match, Activity: Activity(state), Undecided: undecided}, topic == ActivityTopic
}

package meta

import (
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxWaiting and maxAge bound the figures that a client reports.
	maxWaiting = 1 << 30
	maxAge     = 24 * time.Hour
)

// noteReadings notes the argument reading of a call about a lease. Without it, the job reads nothing.
//
// A position is compared with the history when it arrives. By the next renewal, the history may have passed the position
// of a job that keeps up.
func (m *Meta) noteReadings(a *arguments, procedure cluster.ProcedureKey) {
	if m.jobs == nil {
		return
	}
	m.jobs(contract.JobEvent{
		Kind: contract.JobReads, Session: a.caller.ID, Realm: a.caller.Realm, Match: procedure.Match, URI: procedure.URI,
		Readings: func() []contract.Reading { return m.readings(a) },
	})
}

// readings returns the valid entries of the argument reading. An invalid one must not cost a job its lease.
func (m *Meta) readings(a *arguments) []contract.Reading {
	value, given := a.get(named, "reading")
	if !given {
		return nil
	}
	entries, isList := value.Elements()
	if !isList {
		return nil
	}
	var found []contract.Reading
	for entry := range entries {
		if reading, valid := m.reading(a.caller, entry); valid {
			found = append(found, reading)
		}
		if len(found) == contract.MaxReadings {
			break
		}
	}
	return found
}

func (m *Meta) reading(caller *session.Session, entry wamp.Value) (contract.Reading, bool) {
	fields, _ := entry.Dict()
	topic, hasTopic := fields.Str("topic")
	policy, _ := fields.Str("match")
	match, err := wamp.ParseMatch(policy)
	if !hasTopic || err != nil || caller.CheckURI(topic, match) != nil {
		return contract.Reading{}, false
	}
	reading := contract.Reading{Topic: strings.Clone(topic), LastGap: timeAgo(fields, "gap_ago"), LastLoss: timeAgo(fields, "loss_ago")}
	waiting, _ := fields.Uint("waiting")
	if waiting == 0 { // the position of an idle job may be old, although it has missed nothing
		return reading, true
	}
	text, _ := fields.Str("position")
	if position, err := cursor.Parse(text); err == nil { // a topic without a history has none
		caller.Via().BeforeWait() // a long backlog takes milliseconds
		reading.Unread = m.broker.Unread(caller, match, topic, position)
	}
	// The client has not counted what is yet to be sent, and the history has not counted what it has dropped.
	reading.Events = max(reading.Events, int(min(waiting, maxWaiting)))
	return reading, true
}

// timeAgo returns the time of a field with an age in milliseconds, or zero.
func timeAgo(fields wamp.Dict, name string) time.Time {
	age, given := fields.Uint(name)
	if !given || age > uint64(maxAge.Milliseconds()) {
		return time.Time{}
	}
	return time.Now().Add(-time.Duration(age) * time.Millisecond)
}

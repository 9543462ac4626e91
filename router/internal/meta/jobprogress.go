package meta

import (
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// Whenever a background job requests or renews its lease, it reports how far it has read the topics that it consumes.
	// maxWaiting limits the reported number of unprocessed events, and maxAge limits the reported durations.
	maxWaiting = 1 << 30
	maxAge     = 24 * time.Hour
)

// reportJobProgress passes the argument "reading" of a lease call to Config.Jobs. The argument describes the job's progress in
// the topics that it consumes. If it is omitted, the job consumes no topic.
//
// The job's position is compared with the event history as soon as it arrives. By the next renewal of the lease, the history
// may have dropped the events at that position even though the job keeps up.
func (m *Meta) reportJobProgress(a *arguments, procedure registry.ProcedureKey) {
	if m.jobs == nil {
		return
	}
	m.jobs(JobEvent{
		Kind: JobReportsProgress, Session: a.caller.ID, Realm: a.caller.Realm, Match: procedure.Match, URI: procedure.URI,
		Readings: func() []TopicProgress { return m.parseJobProgress(a) },
	})
}

// parseJobProgress parses the argument "reading", in which a job reports its progress for each topic. Invalid entries are skipped,
// because rejecting the call could make the job lose its lease.
func (m *Meta) parseJobProgress(a *arguments) []TopicProgress {
	value, given := a.get(keywordOnly, "reading")
	if !given {
		return nil
	}
	entries, isList := value.Elements()
	if !isList {
		return nil
	}
	var found []TopicProgress
	for entry := range entries {
		if reading, valid := m.parseTopicProgress(a.caller, entry); valid {
			found = append(found, reading)
		}
		if len(found) == MaxProgressTopics {
			break
		}
	}
	return found
}

func (m *Meta) parseTopicProgress(caller *session.Session, entry wamp.Value) (TopicProgress, bool) {
	fields, _ := entry.Dict()
	topic, hasTopic := fields.Str("topic")
	policy, _ := fields.Str("match")
	match, err := wamp.ParseMatch(policy)
	if !hasTopic || err != nil || caller.CheckURI(topic, match) != nil {
		return TopicProgress{}, false
	}
	reading := TopicProgress{Topic: strings.Clone(topic), LastGap: timeAgo(fields, "gap_ago"), LastLoss: timeAgo(fields, "loss_ago")}
	waiting, _ := fields.Uint("waiting")
	// Ignore the history position of an idle job. It may be old although the job has missed no event.
	if waiting == 0 {
		return reading, true
	}
	text, _ := fields.Str("position")
	if position, err := wampext.ParsePosition(text); err == nil { // a topic without an event history has no position
		caller.Via().BeforeWait() // counting a long backlog can block for milliseconds
		reading.Unread = m.broker.Unread(caller, match, topic, position)
	}
	// Both the client and the event history count the job's unprocessed events; use the larger number. The client misses the
	// events that are not sent yet, and the history misses the events that it has dropped.
	reading.Events = max(reading.Events, int(min(waiting, maxWaiting)))
	return reading, true
}

// timeAgo reads an age in milliseconds from the named field, and returns the time that long ago. It returns the zero time if
// the field is missing or exceeds maxAge.
func timeAgo(fields wamp.Dict, name string) time.Time {
	age, given := fields.Uint(name)
	if !given || age > uint64(maxAge.Milliseconds()) {
		return time.Time{}
	}
	return time.Now().Add(-time.Duration(age) * time.Millisecond)
}

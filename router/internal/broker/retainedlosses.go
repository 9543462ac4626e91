package broker

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
)

// lossLogInterval is the minimum time between two log lines about the same kind of dropped retained event. A full realm
// drops an event for each new topic, which would flood the log.
const lossLogInterval = time.Minute

// The causes for which a retained event is lost.
const (
	realmFull     = "the realm has reached its limit of retained events"
	topicFull     = "the topic has reached its limit of audiences"
	memoryFull    = "the memory for stored events is full"
	eventTooLarge = "the event is too large to store"
)

// retainedLosses counts the retained events that a realm has dropped for lack of room. Testaments are counted separately, so
// that their routine loss does not hide the loss of other events. retained.mu guards it.
type retainedLosses struct{ testaments, others lossRecord }

type lossRecord struct {
	view.RetainedLoss
	logged time.Time
}

// noteLoss counts and logs a retained event for which there is no room. Called with retained.mu held.
func (b *Broker) noteLoss(e *events.Event, cause string) {
	b.counts.drop(Forgotten)
	l := &b.retainedLosses.others
	if isTestament(e) {
		l = &b.retainedLosses.testaments
		l.Testaments = true
	}
	l.Realm = b.name
	l.Events++
	l.Last = time.Now()
	l.Topic = truncateForLog(e.Topic)
	l.Cause = cause
	if l.Last.Sub(l.logged) >= lossLogInterval {
		l.logged = l.Last
		b.log.Warn("retained event dropped", "realm", b.name, "topic", l.Topic, "testament", l.Testaments, "cause", cause, "total", l.Events)
	}
}

// RetainedLosses returns statistics on the retained events that this router has dropped for lack of room.
func (b *Broker) RetainedLosses() []view.RetainedLoss {
	b.retained.mu.RLock()
	defer b.retained.mu.RUnlock()
	var all []view.RetainedLoss
	for _, l := range []*lossRecord{&b.retainedLosses.others, &b.retainedLosses.testaments} {
		if l.Events > 0 {
			all = append(all, l.RetainedLoss)
		}
	}
	return all
}

package broker

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// timestampLayout is as long as the timestamp of each event in an answer of get_events.
	timestampLayout = "2006-01-02T15:04:05.000000Z"
	// framingTolerance is the number of bytes by which the result of entryFraming may be too high or too low.
	framingTolerance = 4
)

// fitHistory returns the events for an answer of get_events without a position. They lack their custom options if those make
// the answer too large for the client. It converts payloads, so the caller must hold no lock.
func (b *Broker) fitHistory(to *session.Session, name topicName, stored []*events.Event) []*events.Event {
	if !slices.ContainsFunc(stored, hasCustomOptions) {
		return stored
	}
	// Each entry repeats the subscription id that the client has passed.
	shortestID, longestID := wamp.ID(1), wamp.MaxID
	if id, known := b.knownPublicID(name); known && !to.OwnIDs {
		shortestID, longestID = id, id
	}
	least := 0
	most := answerOverhead
	for _, e := range stored {
		size, err := contentSize(to, e)
		if err != nil {
			return stored // the attempt to answer reports the error
		}
		least += entryFraming(to.Format(), name.match, shortestID, e) - framingTolerance + size
		most += entryFraming(to.Format(), name.match, longestID, e) + framingTolerance + size + customSizeFor(to, e)
	}
	if mayGrow(to, least, most) {
		return stored
	}
	plain := make([]*events.Event, len(stored))
	for i, e := range stored {
		plain[i] = b.dropCustomOptions(e, optionsExceedClient, to)
	}
	return plain
}

// entryFraming returns the bytes that e takes in an answer of get_events, apart from its details, custom options and payload.
// It encodes the keys that package meta writes.
func entryFraming(f wamp.Format, match wamp.Match, subscription wamp.ID, e *events.Event) int {
	w := wamp.StartDict(f, make([]byte, 0, entryOverhead+len(e.Topic)))
	w.Str("timestamp", timestampLayout)
	w.Uint("subscription", uint64(subscription))
	w.Uint("publication", uint64(e.Publication))
	w.Uint("details", 0)
	if match != wamp.Exact {
		w.Str("topic", e.Topic)
	}
	if e.Payload.Args != nil {
		w.Uint("args", 0)
	}
	if e.Payload.Kwargs != nil {
		w.Uint("kwargs", 0)
	}
	return len(w.Dict().Raw)
}

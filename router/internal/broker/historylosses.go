package broker

import (
	"bytes"
	"maps"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxDropLogBytes limits the size of a realm's log of the events dropped from its history. Each entry is charged the
	// length of its topic plus dropEntryOverhead.
	maxDropLogBytes   = 64 << 10
	dropEntryOverhead = 64
	// maxDropEntryOptions is the maximum size, in bytes, of the PUBLISH options that the dropLog stores for an event with
	// eligible or exclude options. Each such entry counts this much more toward maxDropLogBytes.
	maxDropEntryOptions = 512
)

// dropLog records, for each topic, the last event that was dropped from the history.
//
// A subscriber that resumes from an old position in the history is warned that events may be missing, although the history
// may have dropped only events of other topics. An entry for its topic after that position proves that it has missed an
// event. The log is bounded, so it may lack such a proof, but it never reports a false loss.
type dropLog struct {
	// mu is locked after history.mu.
	mu      sync.Mutex
	byTopic map[dropKey]*dropEntry
	bytes   int
}

// dropKey identifies an entry in the log of events that were dropped from the history. A topic's events with eligible or
// exclude options (hasAudience) have a separate entry. They do not prove that an excluded subscriber has missed anything, so
// they must not replace the entry of an unrestricted event.
type dropKey struct {
	topic       string
	hasAudience bool
}

func (k dropKey) cost() int {
	if k.hasAudience {
		return len(k.topic) + dropEntryOverhead + maxDropEntryOptions
	}
	return len(k.topic) + dropEntryOverhead
}

type dropEntry struct {
	origin    uint32
	timestamp uint64
	// hasExactRule is true if a history rule names exactly this topic. Such entries are kept in preference to the many topics of
	// a pattern.
	hasExactRule bool
	// options holds the dropped event's PUBLISH options if they restrict its receivers with eligible or exclude.
	options wamp.Dict
}

// note records that e was dropped from the history of the given rule. It skips events without the id of a publishing router.
// Each router orders those differently, so they cannot be compared with a reader's position.
func (l *dropLog) note(rule HistoryRule, e *events.Event) {
	options := e.Options
	if mayHaveAudience(options) && CustomOf(options).Raw != nil {
		options = WithoutCustom(options)
	}
	key := dropKey{topic: e.Topic, hasAudience: mayHaveAudience(options)}
	if e.Origin == 0 || key.hasAudience && len(options.Raw) > maxDropEntryOptions {
		return
	}
	next := dropEntry{origin: e.Origin, timestamp: e.Stamp, hasExactRule: rule.Match == wamp.Exact}
	if key.hasAudience {
		next.options = options.Clone()
	}
	l.add(key, next)
}

// mayHaveAudience reports whether an event's stored options may restrict its receivers with eligible or exclude. It searches
// the encoded bytes instead of decoding them, because publishers are blocked while it runs. So false positives are possible.
// It misses no key, because a router wrote the keys, without escape sequences.
func mayHaveAudience(stored wamp.Dict) bool {
	return bytes.Contains(stored.Raw, []byte("eligible")) || bytes.Contains(stored.Raw, []byte("exclude"))
}

func (l *dropLog) add(key dropKey, next dropEntry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if last := l.byTopic[key]; last != nil {
		if next.timestamp > last.timestamp {
			*last = next
		}
		return
	}
	if l.byTopic == nil {
		l.byTopic = map[dropKey]*dropEntry{}
	}
	if l.bytes >= maxDropLogBytes {
		l.shrink()
	}
	key.topic = strings.Clone(key.topic)
	l.byTopic[key] = new(next)
	l.bytes += key.cost()
}

// shrink deletes all entries except those of topics that a history rule names exactly, and keeps about half of
// maxDropLogBytes at most.
func (l *dropLog) shrink() {
	l.bytes = 0
	maps.DeleteFunc(l.byTopic, func(key dropKey, e *dropEntry) bool {
		if !e.hasExactRule || l.bytes >= maxDropLogBytes/2 {
			return true
		}
		l.bytes += key.cost()
		return false
	})
}

// anyBetween reports whether the log proves that reader has missed an event between the positions from and until, on a topic
// for which wanted returns true.
func (l *dropLog) anyBetween(reader *session.Session, from, until wampext.Position, wanted func(topic string) bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, e := range l.byTopic {
		skipped := from.Of(e.origin) < e.timestamp && e.timestamp <= until.Of(e.origin)
		if skipped && wanted(key.topic) && (!key.hasAudience || isAddressedTo(reader, e.options)) {
			return true
		}
	}
	return false
}

// encode returns the log's entries in the form that is sent to other routers with a copy of the history, so that they
// survive a rolling update. Events with eligible or exclude options are left out.
func (l *dropLog) encode() map[string]any {
	l.mu.Lock()
	defer l.mu.Unlock()
	encoded := make(map[string]any, len(l.byTopic))
	for key, e := range l.byTopic {
		if key.hasAudience {
			continue
		}
		encoded[key.topic] = map[string]any{"origin": uint64(e.origin), "stamp": e.timestamp, "declared": e.hasExactRule}
	}
	return encoded
}

// merge adds the entries that another router's dropLog.encode has produced.
func (l *dropLog) merge(encoded wamp.Value) {
	byTopic, _ := encoded.Dict()
	for topic, value := range byTopic.All() {
		fields, _ := value.Dict()
		origin, _ := fields.Uint("origin")
		stamp, _ := fields.Uint("stamp")
		declared, _ := fields.Bool("declared")
		l.add(dropKey{topic: topic}, dropEntry{origin: uint32(origin), timestamp: stamp, hasExactRule: declared})
	}
}

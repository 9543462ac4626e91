package broker

import (
	"bytes"
	"maps"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxEvictionBytes bounds the evictions of a realm. Each costs its topic and evictionOverhead.
	maxEvictionBytes = 64 << 10
	evictionOverhead = 64
	// maxEvictedOptions bounds the options of an addressed event, and is what they cost in addition.
	maxEvictedOptions = 512
)

// evictions has the last event of each topic that left a history.
//
// A gap notice only means that events may be missing: the history may have dropped those of other topics. An eviction
// beyond a reader's position proves that one of its own is gone. The record is bounded, so it may lack a proof, but it
// never reports a false loss.
type evictions struct {
	// mu is locked after history.mu.
	mu      sync.Mutex
	byTopic map[evictionKey]*eviction
	bytes   int
}

// evictionKey keeps an event for selected subscribers from replacing one for all: it proves nothing about the others.
type evictionKey struct {
	topic     string
	addressed bool
}

func (k evictionKey) cost() int {
	if k.addressed {
		return len(k.topic) + evictionOverhead + maxEvictedOptions
	}
	return len(k.topic) + evictionOverhead
}

type eviction struct {
	origin uint32
	stamp  uint64
	// declared is set if a rule names exactly this topic. The many topics of a pattern do not displace it.
	declared bool
	// options are those of an addressed event.
	options wamp.Dict
}

// note records that a rule has dropped an event. It skips an event without an origin: each replica numbers such
// an event by itself, so it cannot be compared with a reader's position.
func (x *evictions) note(rule HistoryRule, e *cluster.Event) {
	key := evictionKey{topic: e.Topic, addressed: mayHaveAudience(e.Options)}
	if e.Origin == 0 || key.addressed && len(e.Options.Raw) > maxEvictedOptions {
		return
	}
	next := eviction{origin: e.Origin, stamp: e.Stamp, declared: rule.Match == wamp.Exact}
	if key.addressed {
		next.options = wamp.Dict{Format: e.Options.Format, Raw: bytes.Clone(e.Options.Raw)}
	}
	x.add(key, next)
}

// mayHaveAudience reports false only if a stored event is for all subscribers. It parses nothing, since publishers wait for
// it. A router has written these keys, so they contain no escapes.
func mayHaveAudience(stored wamp.Dict) bool {
	return bytes.Contains(stored.Raw, []byte("eligible")) || bytes.Contains(stored.Raw, []byte("exclude"))
}

func (x *evictions) add(key evictionKey, next eviction) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if last := x.byTopic[key]; last != nil {
		if next.stamp > last.stamp {
			*last = next
		}
		return
	}
	if x.byTopic == nil {
		x.byTopic = map[evictionKey]*eviction{}
	}
	if x.bytes >= maxEvictionBytes {
		x.shrink()
	}
	key.topic = strings.Clone(key.topic)
	x.byTopic[key] = new(next)
	x.bytes += key.cost()
}

// shrink keeps only declared topics, in at most half of the room.
func (x *evictions) shrink() {
	x.bytes = 0
	maps.DeleteFunc(x.byTopic, func(key evictionKey, e *eviction) bool {
		if !e.declared || x.bytes >= maxEvictionBytes/2 {
			return true
		}
		x.bytes += key.cost()
		return false
	})
}

// anyBetween reports whether a reader's evicted event of a wanted topic is in until, and not in from.
func (x *evictions) anyBetween(reader *session.Session, from, until cursor.Position, wanted func(topic string) bool) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	for key, e := range x.byTopic {
		skipped := from.Of(e.origin) < e.stamp && e.stamp <= until.Of(e.origin)
		if skipped && wanted(key.topic) && (!key.addressed || isAddressedTo(reader, e.options)) {
			return true
		}
	}
	return false
}

// encode returns the evictions of unaddressed events for a summary, so that they outlast a rolling update.
func (x *evictions) encode() map[string]any {
	x.mu.Lock()
	defer x.mu.Unlock()
	encoded := make(map[string]any, len(x.byTopic))
	for key, e := range x.byTopic {
		if key.addressed {
			continue
		}
		encoded[key.topic] = map[string]any{"origin": uint64(e.origin), "stamp": e.stamp, "declared": e.declared}
	}
	return encoded
}

// merge adds the result of another replica's encode.
func (x *evictions) merge(encoded wamp.Value) {
	byTopic, _ := encoded.Dict()
	for topic, value := range byTopic.All() {
		fields, _ := value.Dict()
		origin, _ := fields.Uint("origin")
		stamp, _ := fields.Uint("stamp")
		declared, _ := fields.Bool("declared")
		x.add(evictionKey{topic: topic}, eviction{origin: uint32(origin), stamp: stamp, declared: declared})
	}
}

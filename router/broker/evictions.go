package broker

import (
	"maps"
	"strings"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/base/cursor"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxEvictionBytes bounds the evictions of a realm. Each costs its topic and evictionOverhead.
	maxEvictionBytes = 64 << 10
	evictionOverhead = 64
)

// evictions has the last event of each topic that left a history.
//
// A gap notice only means that events may be missing: the history may have dropped those of other topics. An eviction
// beyond a reader's position proves that one of its own is gone. The record is bounded, so it may lack a proof, but it
// never gives a false one.
type evictions struct {
	// mu is locked after history.mu.
	mu      sync.Mutex
	byTopic map[string]*eviction
	bytes   int
}

type eviction struct {
	origin uint32
	stamp  uint64
	// declared is set if a rule names exactly this topic. The many topics of a pattern do not displace it.
	declared bool
}

// note records that a rule has dropped an event. One for selected subscribers proves nothing about the others, and
// one without an origin has another place on each replica.
func (x *evictions) note(rule HistoryRule, e *cluster.Event) {
	o, err := parseForwarded(e.Options)
	if err == nil && o.audience == nil && e.Origin != 0 {
		x.add(e.Topic, eviction{origin: e.Origin, stamp: e.Stamp, declared: rule.Match == wamp.Exact})
	}
}

func (x *evictions) add(topic string, next eviction) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if last := x.byTopic[topic]; last != nil {
		if next.stamp > last.stamp {
			*last = next
		}
		return
	}
	if x.byTopic == nil {
		x.byTopic = map[string]*eviction{}
	}
	if x.bytes >= maxEvictionBytes {
		x.shrink()
	}
	x.byTopic[strings.Clone(topic)] = new(next)
	x.bytes += len(topic) + evictionOverhead
}

// shrink keeps only declared topics, in at most half of the room.
func (x *evictions) shrink() {
	x.bytes = 0
	maps.DeleteFunc(x.byTopic, func(topic string, e *eviction) bool {
		if !e.declared || x.bytes >= maxEvictionBytes/2 {
			return true
		}
		x.bytes += len(topic) + evictionOverhead
		return false
	})
}

// anyBetween reports whether an evicted event of a wanted topic is in until, and not in from.
func (x *evictions) anyBetween(from, until cursor.Position, wanted func(topic string) bool) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	for topic, e := range x.byTopic {
		if from.Of(e.origin) < e.stamp && e.stamp <= until.Of(e.origin) && wanted(topic) {
			return true
		}
	}
	return false
}

// encode returns the evictions for a summary, so that they outlast a rolling update.
func (x *evictions) encode() map[string]any {
	x.mu.Lock()
	defer x.mu.Unlock()
	encoded := make(map[string]any, len(x.byTopic))
	for topic, e := range x.byTopic {
		encoded[topic] = map[string]any{"origin": uint64(e.origin), "stamp": e.stamp, "declared": e.declared}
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
		x.add(topic, eviction{origin: uint32(origin), stamp: stamp, declared: declared})
	}
}

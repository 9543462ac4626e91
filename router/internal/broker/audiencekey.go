package broker

import (
	"encoding/binary"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// audienceKey is equal for the events of a topic that select the same subscribers, whatever the serialization and the order
// of their options. A forged hash collision is harmless, because a client that may publish to the topic can replace all its
// retained events anyway.
type audienceKey struct {
	topic string
	hash  uint64
}

// audienceKeyOf returns the key for the topic and the selected subscribers of a stored event. It returns false if the event
// is for all subscribers, or for all but its publisher.
func audienceKeyOf(e *events.Event) (audienceKey, bool) {
	if !mayHaveAudience(e.Options) {
		return audienceKey{}, false
	}
	o, _ := parseForwarded(e.Options)
	a := o.audience
	if a == nil {
		return audienceKey{}, false
	}
	var encoded []byte
	for _, ids := range [][]wamp.ID{a.exclude, a.eligible} {
		encoded = appendSet(encoded, ids, appendID)
	}
	for _, list := range [][]string{a.excludeAuthID, a.eligibleAuthID, a.excludeAuthRole, a.eligibleAuthRole} {
		encoded = appendSet(encoded, list, appendText)
	}
	var attributes []string
	for _, l := range a.attributes {
		one := appendText(nil, l.name)
		one = appendFlag(one, l.eligible)
		one = appendFlag(one, l.verified)
		attributes = append(attributes, string(appendSet(one, l.values, appendText)))
	}
	slices.Sort(attributes)
	return audienceKey{topic: e.Topic, hash: xxhash.Sum64(appendSet(encoded, attributes, appendText))}, true
}

// appendSet appends an encoding of a sorted list to the buffer, after removing the list's duplicates in place. A nil list
// and an empty list are encoded differently.
func appendSet[T comparable](to []byte, sorted []T, appendItem func([]byte, T) []byte) []byte {
	sorted = slices.Compact(sorted)
	to = appendFlag(to, sorted != nil)
	to = binary.AppendUvarint(to, uint64(len(sorted)))
	for _, item := range sorted {
		to = appendItem(to, item)
	}
	return to
}

func appendID(to []byte, id wamp.ID) []byte { return binary.AppendUvarint(to, uint64(id)) }

func appendText(to []byte, text string) []byte {
	return append(binary.AppendUvarint(to, uint64(len(text))), text...)
}

func appendFlag(to []byte, set bool) []byte {
	if set {
		return append(to, 1)
	}
	return append(to, 0)
}

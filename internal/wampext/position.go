package wampext

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"iter"
	"slices"
	"time"
)

// This file describes how far a subscriber has read the history of a realm.
//
// Routers receive the events of different publishers in different orders, so a single event cannot mark a subscriber's
// position. But all events of one origin, the router at which they were published, have increasing timestamps (stamps). A
// position holds a cursor, the last stamp, for each origin, like a vector clock.
//
// A position has one entry for each router process that has published events. So in an old cluster most entries never change
// again. They form the tail of an immutable list, which each position shares with its predecessor. The work for an event
// therefore depends only on the routers that still publish.

// Names in SUBSCRIBE.Options and EVENT.Details.
const (
	// PositionKey is the option or detail that holds an encoded Position. In SUBSCRIBE, an empty value means "from now on".
	PositionKey = "_position"
	// SubscriberKey is an option of a SUBSCRIBE with PositionKey. Its value is a random string that a client uses in all its
	// sessions, so that a replay omits the events that its earlier sessions have published with exclude_me.
	SubscriberKey = "_subscriber"
	// AllRetainedKey is an option of a SUBSCRIBE with PositionKey and get_retained. If it is true, the subscriber also gets the
	// retained events that precede its position.
	AllRetainedKey = "_all_retained"
	// NoticeKey marks an EVENT that is a notice from the router, and not a publication. Its value is StartNotice or
	// GapNotice.
	NoticeKey   = "_notice"
	StartNotice = "start"
	GapNotice   = "gap"
	// LostKey is a detail of the notice that a subscriber may have missed events. Its value is true if the event history is
	// known to have dropped an event that the subscriber lacks.
	LostKey = "_lost"
)

const (
	maxOrigins = 256
	// An encoded position keeps the entries of the keptOrigins routers that published most recently, and omits any other
	// router that has published nothing for originIdleTimeout. Otherwise the text would grow with each restart of a router.
	keptOrigins       = 8
	originIdleTimeout = 10 * time.Minute
)

// Position is the immutable set of events that a subscriber has read, stored as the latest timestamp from each origin
// (publishing router). Stamps and times are microseconds since 1970. Positions that are == have the same String.
type Position struct {
	// Issuer identifies the router whose clock supplied Time. It is 0 if the position is an estimate.
	Issuer uint32
	// Time is the timestamp up to which the subscriber has read the events whose publishing router is unknown (origin 0).
	// Those events are ordered by their time of arrival.
	Time uint64
	// Floor is the default timestamp for publishing routers without an entry in the position. Their events up to this time
	// count as read.
	Floor uint64

	// latest is a linked list with the timestamp of the last event read from each publishing router, the newest first.
	// Entries at or below the default timestamp, Floor, are ignored.
	latest *node
}

// node is an element of a list of cursors. It never changes.
type node struct {
	cursor
	next *node
}

// prepend returns a list of cursors followed by tail, which it shares and does not copy.
func prepend(cursors []cursor, tail *node) *node {
	nodes := make([]node, len(cursors))
	for i, m := range slices.Backward(cursors) {
		nodes[i] = node{cursor: m, next: tail}
		tail = &nodes[i]
	}
	return tail
}

// cursors yields the timestamp of the last included event of each publishing router, the newest first. It skips timestamps
// at or below p.Floor.
func (p Position) cursors(yield func(*node) bool) {
	for m := p.latest; m != nil && m.timestamp > p.Floor; m = m.next {
		if !yield(m) {
			return
		}
	}
}

// cursor holds the timestamp of the last included event from one origin (publishing router).
type cursor struct {
	origin    uint32
	timestamp uint64
}

// Of returns the timestamp up to which p includes the events that were published at the router origin.
func (p Position) Of(origin uint32) uint64 {
	if origin == 0 {
		return p.Time
	}
	for m := range p.cursors {
		if m.origin == origin {
			return m.timestamp
		}
	}
	return p.Floor
}

// Latest returns the largest timestamp in p.
func (p Position) Latest() uint64 {
	latest := max(p.Time, p.Floor)
	if p.latest != nil {
		latest = max(latest, p.latest.timestamp)
	}
	return latest
}

// With returns a copy of p that also includes the events of origin up to the timestamp stamp.
func (p Position) With(origin uint32, stamp uint64) Position {
	if stamp <= p.Of(origin) {
		return p
	}
	if origin == 0 {
		p.Time = stamp
		return p
	}
	head := make([]cursor, 0, keptOrigins)
	var tail *node
	for m := range p.cursors {
		if m.origin == origin {
			tail = m.next
			break
		}
		head = append(head, m.cursor)
	}
	at, _ := slices.BinarySearchFunc(head, stamp, func(m cursor, stamp uint64) int { return cmp.Compare(stamp, m.timestamp) })
	head = slices.Insert(head, at, cursor{origin, stamp})
	if len(head) > maxOrigins { // only a new publishing router lengthens the list, and then head is the whole list
		p.Floor = head[maxOrigins].timestamp
	}
	p.latest = prepend(head, tail)
	return p
}

// missingFrom yields p's entry for each publishing router whose events p has read further than q. It walks both lists in
// step, up to their shared tail.
func (p Position) missingFrom(q Position) iter.Seq[cursor] {
	return func(yield func(cursor) bool) {
		other := q.latest
		for m := range p.cursors {
			for other != nil && other.timestamp > m.timestamp {
				other = other.next
			}
			if m == other || m.timestamp <= q.Floor {
				return
			}
			included := other != nil && other.cursor == m.cursor || m.timestamp <= q.Of(m.origin)
			if !included && !yield(m.cursor) {
				return
			}
		}
	}
}

// Union returns the position that includes the events of both p and q.
func (p Position) Union(q Position) Position {
	p.Floor = max(p.Floor, q.Floor)
	p.Time = max(p.Time, q.Time)
	for m := range q.missingFrom(p) {
		p = p.With(m.origin, m.timestamp)
	}
	return p
}

// Beyond returns the part of p that is ahead of q: the entries of the publishing routers whose events p has read further.
func (p Position) Beyond(q Position) Position {
	return Position{latest: prepend(slices.Collect(p.missingFrom(q)), nil)}
}

// Includes reports whether p has all events of q.
func (p Position) Includes(q Position) bool {
	return q.Time <= p.Time && q.Floor <= p.Floor && q.Beyond(p).latest == nil
}

// String encodes the position for a client. It omits routers that have published nothing for a long time.
func (p Position) String() string {
	kept := 0
	for m := range p.cursors {
		if kept >= keptOrigins && m.timestamp+uint64(originIdleTimeout.Microseconds()) < p.Time {
			p.Floor = m.timestamp
			break
		}
		kept++
	}
	return p.Exact()
}

// HasQuiet reports whether some router in p has published nothing for a long time. String may omit such a router, and cover
// its events by a common timestamp (Floor), which is less exact.
func (p Position) HasQuiet(now time.Time) bool {
	quiet := now.Add(-originIdleTimeout).UnixMicro()
	for m := range p.cursors {
		if int64(m.timestamp) < quiet {
			return true
		}
	}
	return false
}

const version = 1

// Exact encodes the position as text. Unlike String, it keeps the routers that have published nothing for a long time.
func (p Position) Exact() string {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 128), version), p.Issuer)
	b = binary.AppendUvarint(binary.AppendUvarint(b, p.Time), p.Floor)
	for m := range p.cursors {
		b = binary.AppendVarint(binary.BigEndian.AppendUint32(b, m.origin), int64(p.Time-m.timestamp))
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

var errMalformed = errors.New("the position is malformed: use one that a router has sent")

// ParsePosition decodes a position that String or Exact has encoded.
func ParsePosition(text string) (p Position, err error) {
	if len(text) > 20*maxOrigins {
		return p, errMalformed
	}
	b, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(b) < 5 || b[0] != version {
		return p, errMalformed
	}
	p.Issuer, b = binary.BigEndian.Uint32(b[1:]), b[5:]
	for _, field := range []*uint64{&p.Time, &p.Floor} {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			return Position{}, errMalformed
		}
		*field, b = v, b[n:]
	}
	for len(b) > 0 {
		age, n := binary.Varint(b[min(4, len(b)):])
		if n <= 0 {
			return Position{}, errMalformed
		}
		p, b = p.With(binary.BigEndian.Uint32(b), p.Time-uint64(age)), b[4+n:]
	}
	return p, nil
}

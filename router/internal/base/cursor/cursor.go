// Package cursor describes how far a subscriber has read the history of a realm.
//
// Replicas receive the events of different publishers in different orders, so one event cannot mark that
// place. But the events of one origin, the replica of their publishers, have growing stamps. A position has
// the last stamp of each origin, like a vector clock.
package cursor

import (
	"cmp"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"slices"
	"time"
)

// Names in SUBSCRIBE.Options and EVENT.Details.
const (
	// Key holds a position. In SUBSCRIBE it is empty to begin now.
	Key = "_position"
	// NoticeKey marks an EVENT that is no publication. Its value is Start or Gap.
	NoticeKey = "_notice"
	Start     = "start"
	Gap       = "gap"
	// LostKey is true in a gap notice if the history is known to have dropped an event that the subscriber lacks.
	LostKey = "_lost"
)

const (
	maxOrigins = 256
	// Origins beyond the keptOrigins latest ones are left out of the text after quietFor. Otherwise it
	// would grow with each restart of a replica.
	keptOrigins = 8
	quietFor    = 10 * time.Minute
)

// Position is an immutable set of events. Stamps and times are microseconds since 1970.
type Position struct {
	// Issuer is the origin of the replica whose clock gave Time, or 0 if the position is an estimate.
	Issuer uint32
	// Time stands for origin 0: events without an origin are placed by their arrival.
	Time uint64
	// Floor is the stamp for origins without a cursor.
	Floor uint64

	cursors []cursor // latest first, all above Floor
}

// cursor is the stamp of the last event of one origin.
type cursor struct {
	origin uint32
	stamp  uint64
}

// Of returns the stamp up to which p includes the events of an origin.
func (p Position) Of(origin uint32) uint64 {
	if origin == 0 {
		return p.Time
	}
	for _, m := range p.cursors {
		if m.origin == origin {
			return m.stamp
		}
	}
	return p.Floor
}

// With returns p with the events of an origin up to a stamp.
func (p Position) With(origin uint32, stamp uint64) Position {
	if stamp <= p.Of(origin) {
		return p
	}
	if origin == 0 {
		p.Time = stamp
		return p
	}
	p.cursors = slices.DeleteFunc(slices.Clone(p.cursors), func(m cursor) bool { return m.origin == origin })
	at, _ := slices.BinarySearchFunc(p.cursors, stamp, func(m cursor, stamp uint64) int { return cmp.Compare(stamp, m.stamp) })
	p.cursors = slices.Insert(p.cursors, at, cursor{origin, stamp})
	if len(p.cursors) > maxOrigins {
		return p.withFloor(p.cursors[maxOrigins].stamp)
	}
	return p
}

func (p Position) withFloor(floor uint64) Position {
	p.Floor = max(p.Floor, floor)
	for len(p.cursors) > 0 && p.cursors[len(p.cursors)-1].stamp <= p.Floor {
		p.cursors = p.cursors[:len(p.cursors)-1]
	}
	return p
}

// Union returns p with the events of q.
func (p Position) Union(q Position) Position {
	p = p.withFloor(q.Floor).With(0, q.Time)
	for _, m := range q.cursors {
		p = p.With(m.origin, m.stamp)
	}
	return p
}

// Beyond returns the cursors of p that q does not include.
func (p Position) Beyond(q Position) Position {
	return Position{cursors: slices.DeleteFunc(slices.Clone(p.cursors), func(m cursor) bool { return m.stamp <= q.Of(m.origin) })}
}

// Includes reports whether p has all events of q.
func (p Position) Includes(q Position) bool {
	return q.Time <= p.Time && q.Floor <= p.Floor && !slices.ContainsFunc(q.cursors, func(m cursor) bool { return m.stamp > p.Of(m.origin) })
}

// String returns the text for a client. It leaves out origins that have long been quiet.
func (p Position) String() string {
	for _, m := range p.cursors[min(keptOrigins, len(p.cursors)):] {
		if m.stamp+uint64(quietFor.Microseconds()) < p.Time {
			return p.withFloor(m.stamp).Exact()
		}
	}
	return p.Exact()
}

// HasQuiet reports whether p has a cursor so old that String may have replaced it with the floor.
func (p Position) HasQuiet(now time.Time) bool {
	return len(p.cursors) > 0 && int64(p.cursors[len(p.cursors)-1].stamp) < now.Add(-quietFor).UnixMicro()
}

const version = 1

// Exact returns the text with all origins.
func (p Position) Exact() string {
	b := binary.BigEndian.AppendUint32(append(make([]byte, 0, 128), version), p.Issuer)
	b = binary.AppendUvarint(binary.AppendUvarint(b, p.Time), p.Floor)
	for _, m := range p.cursors {
		b = binary.AppendVarint(binary.BigEndian.AppendUint32(b, m.origin), int64(p.Time-m.stamp))
	}
	return base64.RawURLEncoding.EncodeToString(b)
}

var errMalformed = errors.New("the position is malformed: use one that a router has sent")

// Parse reads the text of String or Exact.
func Parse(text string) (p Position, err error) {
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

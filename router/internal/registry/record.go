package registry

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/cespare/xxhash/v2"
	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Record is a registration, subscription, session or testament in the list that a router replicates to the others. For a
// registration, Stamp orders it among the callees, and is assigned by the router that owns the procedure. For any other
// record, Stamp is the creation time. Both are in microseconds since 1970.
type Record struct {
	Key    RecordKey
	Stamp  uint64
	Invoke Policy
	Flags  RegistrationFlags
	Detail cbor.ByteString
	// EjectedUntil is the Unix time until which the callee is skipped for failing calls, or 0. EjectedAsUnavailable is true
	// if timeouts or unavailability alone suffice for that.
	EjectedUntil         uint32
	EjectedAsUnavailable bool
	// PublicID is the id that clients see for a registration or subscription; see publicids.go. It never changes. 0 means
	// that the hash of the name is used.
	PublicID wamp.ID
}

// RecordKey identifies a registration, subscription, session or testament among those of one router. A session has no URI,
// and the URI of a testament is its number.
type RecordKey struct {
	_       struct{} `cbor:",toarray"`
	Kind    RecordKind
	Realm   string
	URI     string
	Match   wamp.Match
	Session wamp.ID
}

// RecordKind says whether a record is a registration, subscription, session or testament.
type RecordKind uint8

// The kinds of records. Their values are part of the protocol between replicas.
const (
	RegistrationRecord RecordKind = iota
	SubscriptionRecord
	SessionRecord
	TestamentRecord
)

// Procedure returns the procedure of a registration.
func (k RecordKey) Procedure() ProcedureKey {
	return ProcedureKey{Realm: k.Realm, Match: k.Match, URI: k.URI}
}

// Registration returns the hash of the registered procedure's realm, match and URI.
func (k RecordKey) Registration() wamp.ID { return namehash.RegistrationID(k.Realm, k.Match, k.URI) }

// CompareKeys orders records by kind, so that a session's own record comes last: registrations, subscriptions, testaments,
// then sessions.
func CompareKeys(a, b RecordKey) int {
	switch {
	case a.Kind != b.Kind:
		return cmp.Compare(a.Kind.order(), b.Kind.order())
	case a.Realm != b.Realm:
		return strings.Compare(a.Realm, b.Realm)
	}
	if order := strings.Compare(a.URI, b.URI); order != 0 {
		return order
	}
	return cmp.Or(cmp.Compare(a.Match, b.Match), cmp.Compare(a.Session, b.Session))
}

func (k RecordKind) order() int {
	switch k {
	case TestamentRecord:
		return 2
	case SessionRecord:
		return 3
	}
	return int(k)
}

// StampTime converts a record's stamp, in microseconds since 1970, to a time.
func StampTime(stamp uint64) time.Time { return time.UnixMicro(int64(stamp)) }

// Record converts the callee e back to the record that its router replicates.
func (p *Procedure) Record(e *Entry) Record {
	var detail cbor.ByteString
	if e.state != nil {
		detail = e.state.encoded
	}
	return Record{
		Key:   RecordKey{Kind: RegistrationRecord, Realm: p.Key.Realm, URI: p.Key.URI, Match: p.Key.Match, Session: e.Session},
		Stamp: e.Stamp, Invoke: e.Invoke, Flags: e.Flags, EjectedUntil: e.EjectedUntil, Detail: detail, PublicID: e.PublicID,
		EjectedAsUnavailable: e.EjectedAsUnavailable,
	}
}

// AppendRegistrations appends the registrations at the given router to dst, in no order. It may be called while package
// control changes the table.
func (t *Table) AppendRegistrations(dst []Record, who *Member) []Record {
	return appendCalleesOfMember(dst, t, who, (*Procedure).Record)
}

// RegistrationKeys returns the keys of the registrations at the given router. The keys of one procedure are adjacent.
func (t *Table) RegistrationKeys(who *Member) []RecordKey {
	return appendCalleesOfMember(nil, t, who, func(p *Procedure, e *Entry) RecordKey { return p.Record(e).Key })
}

// appendCalleesOfMember calls describe for each callee at the given router, and appends the results to dst. It grows the slice
// once, since it can be megabytes large.
func appendCalleesOfMember[T any](dst []T, t *Table, who *Member, describe func(*Procedure, *Entry) T) []T {
	type callee struct {
		of    *Procedure
		entry *Entry
	}
	var found []callee
	t.Procedures.Each(func(_ wamp.ID, p *Procedure) {
		entries := p.Callees().Entries
		for i := range entries {
			if entries[i].Member == who {
				found = append(found, callee{p, &entries[i]})
			}
		}
	})
	all := slices.Grow(dst, len(found))
	for _, one := range found {
		all = append(all, describe(one.of, one.entry))
	}
	return all
}

// Hash returns a hash of the fields on which all routers must agree: realm, match, URI, stamp and session.
func (r *Record) Hash() uint64 {
	var d xxhash.Digest
	d.Reset()
	_, _ = d.WriteString(r.Key.Realm)
	_, _ = d.Write([]byte{0, byte(r.Key.Match)})
	_, _ = d.WriteString(r.Key.URI)
	var b [16]byte
	binary.BigEndian.PutUint64(b[:], r.Stamp)
	binary.BigEndian.PutUint64(b[8:], uint64(r.Key.Session))
	_, _ = d.Write(b[:])
	return d.Sum64()
}

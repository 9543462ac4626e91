package departure

import (
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// This file lets queued calls keep their waiting time when their caller moves from a stopping router to another router.
// The stopping router refuses these calls and the client repeats them, which would otherwise put them last in the queue.
//
// The stopping router sends the URI and age of each refused call to the router of the client's new session. That session's
// first calls with these URIs inherit the ages, in the order of the list. The client never sees the list. So it regains only
// the queue positions that it has given up: each once, for the same URI, and for a short time.

const (
	// maxEntries limits the entries of an encoded list of calls' waiting times. If more are needed, the youngest calls are left
	// out, and so lose their queue positions.
	maxEntries = 4096
	// precision bounds the error in a call's encoded waiting time. Calls that share one entry all get the time of the
	// youngest, so a call can lose up to 1/precision of its waiting time.
	precision = 200
	// listTTL is how long the calls' waiting times from a stopping router stay valid after they are received.
	listTTL = 10 * time.Second
)

// CallAge is a queued call that a stopping router has refused, for the client to repeat at another router.
type CallAge struct {
	URI string
	// Since is when the call first reached a router.
	Since time.Time
}

// message is the wire format of the waiting times of a moving client's calls. Routers of different releases exchange it. It
// contains no timestamps, since clocks may differ.
type message struct {
	Entries []listEntry `cbor:"runs"`
}

// listEntry encodes consecutive queued calls with the same URI and a similar waiting time. Age is the shortest of these
// times.
type listEntry struct {
	URI   []byte        `cbor:"1,keyasint"` // bytes, since a truncated URI may not be valid UTF-8
	Calls int           `cbor:"2,keyasint"`
	Age   time.Duration `cbor:"3,keyasint"`
}

// EncodeAges sorts calls by waiting time, and encodes their URIs and waiting times as a CBOR dictionary for another router.
func EncodeAges(calls []CallAge, now time.Time) []byte {
	slices.SortStableFunc(calls, func(a, b CallAge) int { return a.Since.Compare(b.Since) })
	var runs []listEntry
	var youngest time.Duration // the minimum waiting time of a call that may still share the last entry
	for _, c := range calls {
		age := now.Sub(c.Since)
		if len(runs) == 0 || string(runs[len(runs)-1].URI) != c.URI || age < youngest {
			if len(runs) == maxEntries {
				break
			}
			runs = append(runs, listEntry{URI: []byte(c.URI)})
			youngest = age - age/precision
		}
		last := &runs[len(runs)-1]
		last.Calls++
		last.Age = age
	}
	encoded, err := cbor.Marshal(message{runs})
	if err != nil {
		panic(err) // numbers and bytes can always be encoded
	}
	return encoded
}

// Ages holds how long a client's calls had waited at a stopping router, until the client repeats them in its new session.
// The zero value is empty.
type Ages struct {
	entries  []listEntry
	received time.Time
}

// DecodeAges parses the list of calls and waiting times that another router's EncodeAges has produced. The times are counted back
// from now.
func DecodeAges(encoded []byte, now time.Time) (Ages, error) {
	var m message
	if err := cbor.Unmarshal(encoded, &m); err != nil {
		return Ages{}, err
	}
	return Ages{entries: m.Entries, received: now}, nil
}

// Take consumes the next entry for uri, and returns when that call first reached the stopping router. It returns the zero
// time if there is no entry, so that the call is new.
//
// A call must not inherit a greater age than an earlier call with the same URI, or it would overtake that call. So Take
// drops the entries before the match, whose calls the client has abandoned. A call without a match leaves the list
// unchanged, since a client may make other calls to set up its session before it repeats the refused calls.
func (l *Ages) Take(uri string, now time.Time) time.Time {
	if now.Sub(l.received) > listTTL {
		l.entries = nil
	}
	at := slices.IndexFunc(l.entries, func(r listEntry) bool { return r.Calls > 0 && string(r.URI) == uri })
	if at < 0 {
		return time.Time{}
	}
	l.entries = l.entries[at:]
	since := l.received.Add(-l.entries[0].Age)
	l.entries[0].Calls--
	if l.entries[0].Calls == 0 {
		l.entries = l.entries[1:]
	}
	return since
}

// Empty reports whether no waiting time is left for a repeated call to inherit.
func (l *Ages) Empty() bool { return len(l.entries) == 0 }

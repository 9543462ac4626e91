// Package ages lets the calls that a move hands back keep their age, so that they do not start last in their queue again.
//
// The stopping router lists the URI and the age of each such call, and sends the list to the router of the successor. The
// first calls of the successor with these URIs inherit the ages, in the order of the list. The client never sees the list.
// So it gets only the positions that it has given up: each once, for the same URI, and for a short time.
package ages

import (
	"slices"
	"time"

	"github.com/fxamacker/cbor/v2"
)

const (
	// maxRuns bounds the size of a list. The youngest calls of a longer one lose their age.
	maxRuns = 4096
	// precision bounds the error of an age. All calls of a run get the age of the youngest, so a call can lose up to
	// 1/precision of its age.
	precision = 200
	// life is how long a list can be used.
	life = 10 * time.Second
)

// Call is a call that was handed back.
type Call struct {
	URI string
	// Since is when its first router got it.
	Since time.Time
}

// message is an encoded list. Routers of different releases exchange it. It has no time of day, since clocks may differ.
type message struct {
	Runs []run `cbor:"runs"`
}

// run stands for consecutive calls with one URI, and has the age of the last one.
type run struct {
	URI   []byte        `cbor:"1,keyasint"` // it may be cut within a character
	Calls int           `cbor:"2,keyasint"`
	Age   time.Duration `cbor:"3,keyasint"`
}

// Encode sorts calls by age, and returns their list as a CBOR dictionary.
func Encode(calls []Call, now time.Time) []byte {
	slices.SortStableFunc(calls, func(a, b Call) int { return a.Since.Compare(b.Since) })
	var runs []run
	var youngest time.Duration // that the last run may take
	for _, c := range calls {
		age := now.Sub(c.Since)
		if len(runs) == 0 || string(runs[len(runs)-1].URI) != c.URI || age < youngest {
			if len(runs) == maxRuns {
				break
			}
			runs = append(runs, run{URI: []byte(c.URI)})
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

// List has the ages that a successor has not used yet. The zero value is empty.
type List struct {
	runs     []run
	received time.Time
}

// Decode returns the list that another router has encoded a moment ago.
func Decode(encoded []byte, now time.Time) (List, error) {
	var m message
	if err := cbor.Unmarshal(encoded, &m); err != nil {
		return List{}, err
	}
	return List{runs: m.Runs, received: now}, nil
}

// Take returns when the successor's next call was first made at the stopping router, or the zero time for a new call.
//
// A call must not inherit an age above that of an earlier call with its URI, which it would then overtake. So Take drops
// the entries before the one that matches, whose calls the client has given up. A new call leaves the list as it is, since
// a client may prepare its session with calls before it sends the repeats.
func (l *List) Take(uri string, now time.Time) time.Time {
	if now.Sub(l.received) > life {
		l.runs = nil
	}
	at := slices.IndexFunc(l.runs, func(r run) bool { return r.Calls > 0 && string(r.URI) == uri })
	if at < 0 {
		return time.Time{}
	}
	l.runs = l.runs[at:]
	since := l.received.Add(-l.runs[0].Age)
	l.runs[0].Calls--
	if l.runs[0].Calls == 0 {
		l.runs = l.runs[1:]
	}
	return since
}

// Empty reports whether Take will return no further age.
func (l *List) Empty() bool { return len(l.runs) == 0 }

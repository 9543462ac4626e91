package wire

import (
	"encoding/binary"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Lost notifies all routers that the sender's link to another router has broken.
type Lost struct {
	// Router is the hash of the router to which the link has broken.
	Router uint64
	// Calls lists the receiver's calls that are open at the sender's callees.
	Calls Numbers
}

// Frame implements Message.
func (l Lost) Frame() Frame {
	return Frame{Kind: KindLost, origin: l.Router, payload: wamp.Payload{Args: l.Calls}}
}

// Lost returns the content of a frame of KindLost.
func (f *Frame) Lost() Lost {
	return Lost{Router: f.origin, Calls: f.payload.Args}
}

// OpenCallsQuery asks a router which of the sender's calls are open there. A caller's router sends it after Owner, the
// router that forwarded those calls, has lost a link. It is answered with OpenCalls.
type OpenCallsQuery struct {
	Owner uint64
	// Last is the highest call number that the query covers.
	Last uint64
	// LaterIfLinked is true if a receiver that is still linked to the router that forwarded the calls must delay its answer,
	// until everything in transit on that link has arrived or the link has broken.
	LaterIfLinked bool
}

// Frame implements Message.
func (o OpenCallsQuery) Frame() Frame {
	return Frame{Kind: KindOpenCallsQuery, origin: o.Owner, number: o.Last, seq: boolToUint(o.LaterIfLinked)}
}

// OpenCallsQuery returns the content of a frame of KindOpenCallsQuery.
func (f *Frame) OpenCallsQuery() OpenCallsQuery {
	return OpenCallsQuery{Owner: f.origin, Last: f.number, LaterIfLinked: f.seq == 1}
}

// OpenCalls tells a caller's router which of its calls are open at the sender. It answers an OpenCallsQuery, and repeats
// that query's Owner and LastCall.
type OpenCalls struct {
	Owner uint64
	Last  uint64
	// Calls lists the receiver's calls that are open at the sender's callees.
	Calls Numbers
}

// Frame implements Message.
func (o OpenCalls) Frame() Frame {
	return Frame{Kind: KindOpenCalls, origin: o.Owner, number: o.Last, payload: wamp.Payload{Args: o.Calls}}
}

// OpenCalls returns the content of a frame of KindOpenCalls.
func (f *Frame) OpenCalls() OpenCalls {
	return OpenCalls{Owner: f.origin, Last: f.number, Calls: f.payload.Args}
}

// Audit goes from a callee's router to a caller's router, and asks which of the listed calls have ended for their callers.
type Audit struct {
	// Calls lists the receiver's calls that have been open at the sender's callees for a while.
	Calls Numbers
}

// Frame implements Message.
func (a Audit) Frame() Frame {
	return Frame{Kind: KindAudit, payload: wamp.Payload{Args: a.Calls}}
}

// Audit returns the content of a frame of KindAudit.
func (f *Frame) Audit() Audit {
	return Audit{Calls: f.payload.Args}
}

// EndedCalls answers an EndedCallsQuery. It tells a callee's router which of the queried calls have ended for their callers.
type Over struct {
	// Calls lists the queried calls for which no caller waits any more.
	Calls Numbers
}

// Frame implements Message.
func (o Over) Frame() Frame {
	return Frame{Kind: KindOver, payload: wamp.Payload{Args: o.Calls}}
}

// Over returns the content of a frame of KindOver.
func (f *Frame) Over() Over {
	return Over{Calls: f.payload.Args}
}

// Numbers is a list of the numbers of calls. The zero value is empty.
type Numbers []byte

// Add returns the list with one more number.
func (n Numbers) Add(number uint64) Numbers { return binary.BigEndian.AppendUint64(n, number) }

// All yields the numbers.
func (n Numbers) All(yield func(uint64) bool) {
	for ; len(n) >= 8; n = n[8:] {
		if !yield(binary.BigEndian.Uint64(n)) {
			return
		}
	}
}

package wire

import (
	"encoding/binary"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// LinkLost notifies all routers that the sender's link to another router has broken.
type LinkLost struct {
	// Router is the hash of the router to which the link has broken.
	Router uint64
	// Calls lists the receiver's calls that are open at the sender's callees.
	Calls CallNumbers
}

// Frame implements Message.
func (l LinkLost) Frame() Frame {
	return Frame{Kind: KindLinkLost, origin: l.Router, payload: wamp.Payload{Args: l.Calls}}
}

// LinkLost returns the content of a frame of KindLinkLost.
func (f *Frame) LinkLost() LinkLost {
	return LinkLost{Router: f.origin, Calls: f.payload.Args}
}

// OpenCallsQuery asks a router which of the sender's calls are open there. A caller's router sends it after Owner, the
// router that forwarded those calls, has lost a link. It is answered with OpenCalls.
type OpenCallsQuery struct {
	Owner uint64
	// LastCall is the highest call number that the query covers.
	LastCall uint64
	// DelayIfLinked is true if a receiver that is still linked to the router that forwarded the calls must delay its answer,
	// until everything in transit on that link has arrived or the link has broken.
	DelayIfLinked bool
}

// Frame implements Message.
func (o OpenCallsQuery) Frame() Frame {
	return Frame{Kind: KindOpenCallsQuery, origin: o.Owner, number: o.LastCall, seq: boolToUint(o.DelayIfLinked)}
}

// OpenCallsQuery returns the content of a frame of KindOpenCallsQuery.
func (f *Frame) OpenCallsQuery() OpenCallsQuery {
	return OpenCallsQuery{Owner: f.origin, LastCall: f.number, DelayIfLinked: f.seq == 1}
}

// OpenCalls tells a caller's router which of its calls are open at the sender. It answers an OpenCallsQuery, and repeats
// that query's Owner and LastCall.
type OpenCalls struct {
	Owner    uint64
	LastCall uint64
	// Calls lists the receiver's calls that are open at the sender's callees.
	Calls CallNumbers
}

// Frame implements Message.
func (o OpenCalls) Frame() Frame {
	return Frame{Kind: KindOpenCalls, origin: o.Owner, number: o.LastCall, payload: wamp.Payload{Args: o.Calls}}
}

// OpenCalls returns the content of a frame of KindOpenCalls.
func (f *Frame) OpenCalls() OpenCalls {
	return OpenCalls{Owner: f.origin, LastCall: f.number, Calls: f.payload.Args}
}

// EndedCallsQuery goes from a callee's router to a caller's router, and asks which of the listed calls have ended for their callers.
type EndedCallsQuery struct {
	// Calls lists the receiver's calls that have been open at the sender's callees for a while.
	Calls CallNumbers
}

// Frame implements Message.
func (q EndedCallsQuery) Frame() Frame {
	return Frame{Kind: KindEndedCallsQuery, payload: wamp.Payload{Args: q.Calls}}
}

// EndedCallsQuery returns the content of a frame of KindEndedCallsQuery.
func (f *Frame) EndedCallsQuery() EndedCallsQuery {
	return EndedCallsQuery{Calls: f.payload.Args}
}

// EndedCalls answers an EndedCallsQuery. It tells a callee's router which of the queried calls have ended for their callers.
type EndedCalls struct {
	// Calls lists the queried calls for which no caller waits any more.
	Calls CallNumbers
}

// Frame implements Message.
func (c EndedCalls) Frame() Frame {
	return Frame{Kind: KindEndedCalls, payload: wamp.Payload{Args: c.Calls}}
}

// EndedCalls returns the content of a frame of KindEndedCalls.
func (f *Frame) EndedCalls() EndedCalls {
	return EndedCalls{Calls: f.payload.Args}
}

// CallNumbers is a list of the numbers of calls. The zero value is empty.
type CallNumbers []byte

// Add returns the list with one more number.
func (n CallNumbers) Add(number uint64) CallNumbers { return binary.BigEndian.AppendUint64(n, number) }

// All yields the numbers.
func (n CallNumbers) All(yield func(uint64) bool) {
	for ; len(n) >= 8; n = n[8:] {
		if !yield(binary.BigEndian.Uint64(n)) {
			return
		}
	}
}

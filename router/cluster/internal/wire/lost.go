package wire

import (
	"encoding/binary"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Lost goes to all routers when the links of the sender to another one have broken.
type Lost struct {
	// Router is that other one.
	Router uint64
	// Calls are the receiver's calls that callees of the sender have.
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

// OpenCallsQuery goes from a caller's router to one that an owner has forwarded calls to, after links of that
// owner have broken. It is answered with OpenCalls.
type OpenCallsQuery struct {
	Owner uint64
	// Last is the number of the last call in question.
	Last uint64
	// LaterIfLinked delays the answer of a router that is linked to the owner, until everything on those links
	// has arrived or they have broken.
	LaterIfLinked bool
}

// Frame implements Message.
func (o OpenCallsQuery) Frame() Frame {
	return Frame{Kind: KindOpenCallsQuery, origin: o.Owner, number: o.Last, seq: one(o.LaterIfLinked)}
}

// OpenCallsQuery returns the content of a frame of KindOpenCallsQuery.
func (f *Frame) OpenCallsQuery() OpenCallsQuery {
	return OpenCallsQuery{Owner: f.origin, Last: f.number, LaterIfLinked: f.seq == 1}
}

// OpenCalls answers an OpenCallsQuery, and repeats its Owner and Last.
type OpenCalls struct {
	Owner uint64
	Last  uint64
	// Calls are the receiver's calls that callees of the sender have.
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

// Audit goes from a callee's router to a caller's, and asks which of some calls are over.
type Audit struct {
	// Calls are calls of the receiver that callees of the sender have had for a while.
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

// Over answers an Audit.
type Over struct {
	// Calls are those for which no caller waits any more.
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

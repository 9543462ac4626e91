package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/waiting"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Frame is a message on the link for calls between two replicas. The payload keeps the format of
// its sender and is not decoded on the way.
//
// All kinds share the fields, and some use them for something of their own; see framefields.go.
type Frame struct {
	// Via is the connection that caused the frame, or nil if another goroutine reads that. It is
	// not sent.
	Via    *backlog.Via
	Kind   Kind
	Reason waiting.Reason // for frameRefused
	// Progress marks an answer that is not the final one.
	Progress bool
	// Lost marks an answer for a callee that was lost; see Answer.Lost.
	Lost bool
	// Credited marks a call that is sent for a credit, and the ticket that follows such calls.
	Credited bool
	Flags    uint8
	// Timeout is the timeout of a call, in milliseconds.
	Timeout uint32
	// Call is the number of the call at the caller's replica, the publication id of an event, or
	// the number of a fence.
	Call uint64
	// Origin is the caller's replica, by registry.Member.Hash.
	Origin uint64
	// Procedure is the local id of a procedure, and name its name; see names.go.
	Procedure uint64
	Name      registry.ProcedureKey
	// Stamp identifies the callee, or is the time of an event.
	Stamp uint64
	// Epoch is the epoch of the owner for a turn, and Call.Key for other calls.
	Epoch uint64
	Seq   uint64
	Realm string // the realm of an event, or the marks that a call must arrive behind
	// Text is the topic of an event, the error URI of an answer or a cancellation, or the procedure
	// that was called if the registered one is a pattern.
	Text string
	wamp.Payload
	Details wamp.Dict
	Options wamp.Dict // for events
	// Skips are the callees that a call skips, encoded by packSkips.
	Skips []byte
}

// Kind is the type of a frame.
type Kind uint8

// The kinds of frames. Their values are part of the protocol.

const (
	KindCall           Kind = iota + 1 // caller's replica to callee's: a call for this callee
	KindDeal                           // caller's replica to owner: choose a callee and forward the call
	KindTurn                           // owner to callee's replica: a turn of a rotation
	KindRouted                         // owner to caller's replica: the call was forwarded to the member in origin
	KindRefused                        // to caller's replica: not delivered; contains the whole call
	KindAnswer                         // callee's replica to caller's: RESULT or ERROR
	KindEvent                          // publisher's replica to one with subscribers
	KindLost                           // the sender's links to the member in origin broke
	KindOpenCallsQuery                 // asks which calls of the sender's callers the receiver has
	KindOpenCalls                      // answer to frameOpenCallsQuery
	KindCancel                         // caller's replica to where a call went: interrupt the callee
	KindPiece                          // caller's replica to callee's: the next piece of a progressive call
	KindPieceTaken                     // answers a piece of a progressive call: the next one may be sent
	KindResultsTaken                   // caller's replica to callee's: seq bytes of progressive results were received
	KindSlow                           // the sender has a slow subscriber of the topic
	KindSlowOver                       // the subscribers are not slow any more
	KindKeep                           // a kept event, for a replica that requested it
	KindFence                          // answered with frameFenced when all earlier frames have been handled
	KindFenced
	KindMark     // a mark behind the earlier calls of the sender; see order.go
	KindLoad     // callee's replica to owner: the load of a callee; see leastbusy.go
	_            // no longer used
	KindTicket   // caller's replica to callee's: calls wait for this callee
	KindCredit   // answer to frameTicket
	KindRecall   // follows the calls of a procedure that are in transit; see recall.go
	KindRecalled // answer to frameRecall; origin is the first member on its path
	KindAudit    // callee's replica to caller's: which of these calls are over?
	KindOver     // answer to frameAudit

	// KindDelivered confirms the events of a realm up to the position in seq.
	KindDelivered Kind = 64
)

// Flags of a frame.
const (
	markProgress = 1 << iota
	markLost
	markCredited
	markNamed
)

const frameHeader = 1 + 1 + 1 + 1 + 1 + 1 + 6*8

var errFrame = errors.New("frame is cut short or has lengths that do not fit")

// Size returns an upper estimate of the encoded size.
func Size(f *Frame) int {
	return frameHeader + 11*binary.MaxVarintLen32 + len(f.Name.Realm) + len(f.Name.URI) + len(f.Realm) + len(f.Text) + len(f.Details.Raw) + len(f.Options.Raw) +
		len(f.Skips) + len(f.Args) + len(f.Kwargs)
}

// Append encodes a frame, without the length that precedes it on a link.
func Append(dst []byte, f *Frame) []byte {
	var marks byte
	if f.Progress {
		marks |= markProgress
	}
	if f.Lost {
		marks |= markLost
	}
	if f.Credited {
		marks |= markCredited
	}
	if f.Named() {
		marks |= markNamed
	}
	dst = append(dst, byte(f.Kind), byte(f.Reason), marks, byte(f.Format),
		byte(f.Details.Format)|byte(f.Options.Format)<<4, f.Flags)
	for _, v := range [...]uint64{f.Call, f.Origin, f.Procedure, f.Stamp, f.Epoch, f.Seq} {
		dst = binary.BigEndian.AppendUint64(dst, v)
	}
	dst = append(binary.AppendUvarint(dst, uint64(len(f.Realm))), f.Realm...)
	dst = append(binary.AppendUvarint(dst, uint64(len(f.Text))), f.Text...)
	if f.Named() {
		dst = appendName(dst, &f.Name)
	}
	dst = binary.AppendUvarint(dst, uint64(f.Timeout))
	dst = appendOptional(dst, f.Details.Raw)
	dst = appendOptional(dst, f.Options.Raw)
	dst = appendOptional(dst, f.Skips)
	dst = appendOptional(dst, f.Args)
	return appendOptional(dst, f.Kwargs)
}

// appendOptional encodes bytes so that nil and empty are different.
func appendOptional(dst, b []byte) []byte {
	if b == nil {
		return append(dst, 0)
	}
	return append(binary.AppendUvarint(dst, uint64(len(b))+1), b...)
}

// Parse decodes what appendFrame has encoded. Details and payload refer to b.
func Parse(b []byte, f *Frame) error {
	if len(b) < frameHeader {
		return errFrame
	}
	*f = Frame{Kind: Kind(b[0]), Reason: waiting.Reason(b[1]), Progress: b[2]&markProgress != 0, Lost: b[2]&markLost != 0, Flags: b[5]}
	f.Credited = b[2]&markCredited != 0
	f.Format, f.Details.Format, f.Options.Format = wamp.Format(b[3]), wamp.Format(b[4]&15), wamp.Format(b[4]>>4)
	if f.Format > wamp.CBOR || f.Details.Format > wamp.CBOR || f.Options.Format > wamp.CBOR {
		return errFrame
	}
	for i, v := range [...]*uint64{&f.Call, &f.Origin, &f.Procedure, &f.Stamp, &f.Epoch, &f.Seq} {
		*v = binary.BigEndian.Uint64(b[6+8*i:])
	}
	r := frameReader{b: b[frameHeader:]}
	f.Realm = string(r.bytes(false))
	f.Text = string(r.bytes(false))
	if b[2]&markNamed != 0 {
		f.Name = r.name()
	}
	f.Timeout = r.uint32()
	f.Details.Raw = r.bytes(true)
	f.Options.Raw = r.bytes(true)
	f.Skips = r.bytes(true)
	f.Args = r.bytes(true)
	f.Kwargs = r.bytes(true)
	if r.bad || len(r.b) != 0 {
		return errFrame
	}
	return nil
}

// Copy returns a copy that does not refer to other memory, so that another goroutine can send it.
func (f *Frame) Copy() *Frame {
	c := *f
	c.Via = nil
	c.Details, c.Options, c.Payload = f.Details.Clone(), f.Options.Clone(), f.Clone()
	c.Name = cloneName(f.Name)
	c.Skips = bytes.Clone(f.Skips)
	return &c
}

type frameReader struct {
	b   []byte
	bad bool
}

func (r *frameReader) uint32() uint32 {
	n, size := binary.Uvarint(r.b)
	if size <= 0 || n > math.MaxUint32 {
		r.bad = true
		return 0
	}
	r.b = r.b[size:]
	return uint32(n)
}

func (r *frameReader) bytes(optional bool) []byte {
	n, size := binary.Uvarint(r.b)
	if size <= 0 {
		r.bad = true
		return nil
	}
	r.b = r.b[size:]
	if optional {
		if n == 0 {
			return nil
		}
		n--
	}
	if n > uint64(len(r.b)) {
		r.bad = true
		return nil
	}
	out := r.b[:n:n]
	r.b = r.b[n:]
	return out
}

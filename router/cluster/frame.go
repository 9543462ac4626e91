package cluster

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

// frame is a message on the link for calls between two replicas. The payload keeps the format of
// its sender and is not decoded on the way.
//
// All kinds share the fields, and some use them for something of their own; see framefields.go.
type frame struct {
	// via is the connection that caused the frame, or nil if another goroutine reads that. It is
	// not sent.
	via    *backlog.Via
	kind   frameKind
	reason waiting.Reason // for frameRefused
	// progress marks an answer that is not the final one.
	progress bool
	// lost marks an answer for a callee that was lost; see Answer.Lost.
	lost bool
	// credited marks a call that is sent for a credit, and the ticket that follows such calls.
	credited bool
	flags    CallFlags
	// timeout is the timeout of a call, in milliseconds.
	timeout uint32
	// call is the number of the call at the caller's replica, the publication id of an event, or
	// the number of a fence.
	call uint64
	// origin is the caller's replica, by registry.Member.Hash.
	origin uint64
	// procedure is the local id of a procedure, and name its name; see names.go.
	procedure uint64
	name      registry.ProcedureKey
	// stamp identifies the callee, or is the time of an event.
	stamp uint64
	// epoch is the epoch of the owner for a turn, and Call.Key for other calls.
	epoch uint64
	seq   uint64
	realm string // the realm of an event, or the marks that a call must arrive behind
	// text is the topic of an event, the error URI of an answer or a cancellation, or the procedure
	// that was called if the registered one is a pattern.
	text string
	wamp.Payload
	details wamp.Dict
	options wamp.Dict // for events
	// skips are the callees that a call skips, encoded by packSkips.
	skips []byte
}

// frameKind is the type of a frame.
type frameKind uint8

// The kinds of frames. Their values are part of the protocol.

const (
	frameCall           frameKind = iota + 1 // caller's replica to callee's: a call for this callee
	frameDeal                                // caller's replica to owner: choose a callee and forward the call
	frameTurn                                // owner to callee's replica: a turn of a rotation
	frameRouted                              // owner to caller's replica: the call was forwarded to the member in origin
	frameRefused                             // to caller's replica: not delivered; contains the whole call
	frameAnswer                              // callee's replica to caller's: RESULT or ERROR
	frameEvent                               // publisher's replica to one with subscribers
	frameLost                                // the sender's links to the member in origin broke
	frameOpenCallsQuery                      // asks which calls of the sender's callers the receiver has
	frameOpenCalls                           // answer to frameOpenCallsQuery
	frameCancel                              // caller's replica to where a call went: interrupt the callee
	framePiece                               // caller's replica to callee's: the next piece of a progressive call
	framePieceTaken                          // answers a piece of a progressive call: the next one may be sent
	frameResultsTaken                        // caller's replica to callee's: seq bytes of progressive results were received
	frameSlow                                // the sender has a slow subscriber of the topic
	frameSlowOver                            // the subscribers are not slow any more
	frameKeep                                // a kept event, for a replica that requested it
	frameFence                               // answered with frameFenced when all earlier frames have been handled
	frameFenced
	frameMark     // a mark behind the earlier calls of the sender; see order.go
	frameLoad     // callee's replica to owner: the load of a callee; see leastbusy.go
	_             // no longer used
	frameTicket   // caller's replica to callee's: calls wait for this callee
	frameCredit   // answer to frameTicket
	frameRecall   // follows the calls of a procedure that are in transit; see recall.go
	frameRecalled // answer to frameRecall; origin is the first member on its path
	frameAudit    // callee's replica to caller's: which of these calls are over?
	frameOver     // answer to frameAudit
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

// frameSize returns an upper estimate of the encoded size.
func frameSize(f *frame) int {
	return frameHeader + 11*binary.MaxVarintLen32 + len(f.name.Realm) + len(f.name.URI) + len(f.realm) + len(f.text) + len(f.details.Raw) + len(f.options.Raw) +
		len(f.skips) + len(f.Args) + len(f.Kwargs)
}

// appendFrame encodes a frame, without the length that precedes it on a link.
func appendFrame(dst []byte, f *frame) []byte {
	var marks byte
	if f.progress {
		marks |= markProgress
	}
	if f.lost {
		marks |= markLost
	}
	if f.credited {
		marks |= markCredited
	}
	if f.named() {
		marks |= markNamed
	}
	dst = append(dst, byte(f.kind), byte(f.reason), marks, byte(f.Format),
		byte(f.details.Format)|byte(f.options.Format)<<4, byte(f.flags))
	for _, v := range [...]uint64{f.call, f.origin, f.procedure, f.stamp, f.epoch, f.seq} {
		dst = binary.BigEndian.AppendUint64(dst, v)
	}
	dst = append(binary.AppendUvarint(dst, uint64(len(f.realm))), f.realm...)
	dst = append(binary.AppendUvarint(dst, uint64(len(f.text))), f.text...)
	if f.named() {
		dst = appendName(dst, &f.name)
	}
	dst = binary.AppendUvarint(dst, uint64(f.timeout))
	dst = appendOptional(dst, f.details.Raw)
	dst = appendOptional(dst, f.options.Raw)
	dst = appendOptional(dst, f.skips)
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

// parseFrame decodes what appendFrame has encoded. Details and payload refer to b.
func parseFrame(b []byte, f *frame) error {
	if len(b) < frameHeader {
		return errFrame
	}
	*f = frame{kind: frameKind(b[0]), reason: waiting.Reason(b[1]), progress: b[2]&markProgress != 0, lost: b[2]&markLost != 0, flags: CallFlags(b[5])}
	f.credited = b[2]&markCredited != 0
	f.Format, f.details.Format, f.options.Format = wamp.Format(b[3]), wamp.Format(b[4]&15), wamp.Format(b[4]>>4)
	if f.Format > wamp.CBOR || f.details.Format > wamp.CBOR || f.options.Format > wamp.CBOR {
		return errFrame
	}
	for i, v := range [...]*uint64{&f.call, &f.origin, &f.procedure, &f.stamp, &f.epoch, &f.seq} {
		*v = binary.BigEndian.Uint64(b[6+8*i:])
	}
	r := frameReader{b: b[frameHeader:]}
	f.realm = string(r.bytes(false))
	f.text = string(r.bytes(false))
	if b[2]&markNamed != 0 {
		f.name = r.name()
	}
	f.timeout = r.uint32()
	f.details.Raw = r.bytes(true)
	f.options.Raw = r.bytes(true)
	f.skips = r.bytes(true)
	f.Args = r.bytes(true)
	f.Kwargs = r.bytes(true)
	if r.bad || len(r.b) != 0 {
		return errFrame
	}
	return nil
}

// clone returns a copy that does not refer to other memory, so that another goroutine can send it.
func (f *frame) clone() *frame {
	c := *f
	c.via = nil
	c.details, c.options, c.Payload = f.details.Clone(), f.options.Clone(), f.Clone()
	c.name = cloneName(f.name)
	c.skips = bytes.Clone(f.skips)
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

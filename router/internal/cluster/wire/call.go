package wire

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Request is a call with its content. It is the common part of the frames that carry a call between routers: Call,
// DispatchRequest, DispatchedCall and Refused.
type Request struct {
	// Number identifies the call at its caller's router.
	Number    uint64
	Procedure Procedure
	// URI is the called URI if the procedure is a pattern. Otherwise it is empty.
	URI string
	// Flags holds the call's options as bits, such as receive_progress; see calls.CallFlags.
	Flags uint8
	// Timeout is in milliseconds. 0 means none.
	Timeout uint32
	Details wamp.Dict
	Payload wamp.Payload
	// Skips are the callees that the call must not be offered to.
	Skips SkippedCallees
	// WaitFor identifies earlier calls of the same caller, sent on other paths, that must arrive before this call is
	// delivered.
	WaitFor OrderMarkers
	// Role is the name of the caller's role. It is nil if the caller may do everything.
	Role []byte
}

func (r *Request) fill(f *Frame, kind Kind) {
	f.Kind = kind
	f.number = r.Number
	f.procedure = r.Procedure
	f.text = r.URI
	f.flags = r.Flags
	f.timeout = r.Timeout
	f.details = r.Details
	f.payload = r.Payload
	f.skips = r.Skips
	f.realm = string(r.WaitFor)
	f.options.Raw = r.Role
}

func (r *Request) read(f *Frame) {
	r.Number = f.number
	r.Procedure = f.procedure
	r.URI = f.text
	r.Flags = f.flags
	r.Timeout = f.timeout
	r.Details = f.details
	r.Payload = f.payload
	r.Skips = f.skips
	r.WaitFor = OrderMarkers(f.realm)
	r.Role = f.options.Raw
}

// Call goes from the caller's router to the callee's, if the caller's router has chosen the callee.
type Call struct {
	Request
	Callee uint64
	// Key is the hash of the key that selects the callee, or 0.
	Key uint64
	// Credited is true if the callee's router has reserved capacity for this call.
	Credited bool
}

// Frame implements Message.
func (c Call) Frame() (f Frame) {
	c.Fill(&f)
	return f
}

// Fill writes the message into an empty frame.
func (c *Call) Fill(f *Frame) {
	c.fill(f, KindCall)
	f.stamp = c.Callee
	f.epoch = c.Key
	f.bits = bit(bitThird, c.Credited)
}

// Call returns the content of a frame of KindCall.
func (f *Frame) Call() (c Call) {
	c.read(f)
	c.Callee = f.stamp
	c.Key = f.epoch
	c.Credited = f.has(bitThird)
	return c
}

// DispatchRequest carries a call from the caller's router to the router that chooses the procedure's callees for the whole cluster.
type DispatchRequest struct {
	Request
	// Key is the hash of the key that selects the callee, or 0.
	Key uint64
	// TrafficPosition is a number that determines which group of callees in spec.traffic gets the call. If it is 0, the receiver
	// picks one.
	TrafficPosition uint16
	// CalleeKnown is true if the caller's router knows a callee. If the receiver finds none, the call will be sent again, so the
	// receiver also sends back the calls behind it to keep their order.
	CalleeKnown bool
}

// Frame implements Message.
func (d DispatchRequest) Frame() (f Frame) {
	d.Fill(&f)
	return f
}

// Fill writes the message into an empty frame.
func (d *DispatchRequest) Fill(f *Frame) {
	d.fill(f, KindDispatchRequest)
	f.epoch = d.Key
	f.origin = uint64(d.TrafficPosition)
	f.bits = bit(bitThird, d.CalleeKnown)
}

// DispatchRequest returns the content of a frame of KindDispatchRequest.
func (f *Frame) DispatchRequest() (d DispatchRequest) {
	d.read(f)
	d.Key = f.epoch
	d.TrafficPosition = uint16(f.origin)
	d.CalleeKnown = f.has(bitThird)
	return d
}

// DispatchedCall carries a call to its callee's router, from the router that chooses the procedure's callees for the whole cluster.
type DispatchedCall struct {
	Request
	// Origin is the caller's router, which gets the answer.
	Origin uint64
	// Turn identifies the chosen callee, the period in which the sender is responsible for choosing, and the call's sequence
	// number in that period, which is never 0.
	Turn registry.Turn
	// WantsLoad is true if the sender asks for a report of the callee's open calls whenever one of them ends.
	WantsLoad bool
}

// Frame implements Message.
func (c DispatchedCall) Frame() (f Frame) {
	c.Fill(&f)
	return f
}

// Fill writes the message into an empty frame.
func (c *DispatchedCall) Fill(f *Frame) {
	c.fill(f, KindDispatchedCall)
	f.origin = c.Origin
	f.epoch = c.Turn.Epoch
	f.seq = c.Turn.Seq
	f.stamp = c.Turn.Stamp
	f.bits = bit(bitFirst, c.WantsLoad)
}

// DispatchedCall returns the content of a frame of KindDispatchedCall.
func (f *Frame) DispatchedCall() (t DispatchedCall) {
	t.read(f)
	t.Origin = f.origin
	t.Turn = f.turn()
	t.WantsLoad = f.has(bitFirst)
	return t
}

func (f *Frame) turn() registry.Turn {
	return registry.Turn{Epoch: f.epoch, Seq: f.seq, Stamp: f.stamp}
}

// Refused carries an undelivered call back to its caller's router. It contains the whole call, so no router has to keep a
// copy of a call in flight.
type Refused struct {
	Request
	Reason waiting.Reason
	// Callee identifies the registration that did not accept the call. It is 0 if the call was refused before a callee was
	// chosen.
	Callee uint64
	// Key is the hash of the key that selects the callee. It is 0 if there is none, or if an intermediate router forwarded
	// the call.
	Key uint64
}

// Frame implements Message.
func (r Refused) Frame() (f Frame) {
	r.fill(&f, KindRefused)
	f.reason = r.Reason
	f.stamp = r.Callee
	f.epoch = r.Key
	return f
}

// Refusal turns a frame that carries a call into the frame that sends the call back, with the reason why. All other fields
// stay unchanged.
func (f *Frame) Refusal(why waiting.Reason) Frame {
	refusal := *f
	refusal.Kind = KindRefused
	refusal.reason = why
	return refusal
}

// Refused returns the content of a frame of KindRefused.
func (f *Frame) Refused() Refused {
	r := Refused{Reason: f.reason, Callee: f.stamp}
	r.read(f)
	if f.seq == 0 { // f.epoch holds the key, except in a refused DispatchedCall, which alone sets f.seq
		r.Key = f.epoch
	}
	return r
}

// Routed tells the caller's router where a call is being forwarded. The router that has chosen the callee sends it before it
// forwards the call.
type Routed struct {
	Number uint64
	// To is the hash of the router to which the call is forwarded.
	To uint64
	// Callee identifies the registration of the chosen callee. It is used for tracing.
	Callee uint64
}

// Frame implements Message.
func (r Routed) Frame() Frame {
	return Frame{Kind: KindRouted, number: r.Number, origin: r.To, stamp: r.Callee}
}

// Routed returns the content of a frame of KindRouted.
func (f *Frame) Routed() Routed {
	return Routed{Number: f.number, To: f.origin, Callee: f.stamp}
}

// TurnTaken reports a held call that went straight to a callee. The caller's router sends it to the procedure's owner.
type TurnTaken struct {
	Procedure Procedure
	// Callee is the stamp of the callee.
	Callee uint64
}

// Frame implements Message.
func (t TurnTaken) Frame() Frame {
	return Frame{Kind: KindTurnTaken, procedure: t.Procedure, stamp: t.Callee}
}

// TurnTaken returns the content of a frame of KindTurnTaken.
func (f *Frame) TurnTaken() TurnTaken {
	return TurnTaken{Procedure: f.procedure, Callee: f.stamp}
}

// Answer goes from the callee's router to the caller's, with a RESULT or an ERROR.
type Answer struct {
	Number uint64
	// Progress is true for a progressive result, after which further answers follow.
	Progress bool
	// Error is the URI of an ERROR. It is empty in a RESULT.
	Error string
	// Lost is true if the callee was lost, and may have executed the call.
	Lost bool
	// CalleeDuration is how long the callee took to answer, or 0.
	CalleeDuration time.Duration
	Details        wamp.Dict
	Payload        wamp.Payload
}

// Frame implements Message.
func (a Answer) Frame() (f Frame) {
	a.Fill(&f)
	return f
}

// Fill writes the message into an empty frame.
func (a *Answer) Fill(f *Frame) {
	f.Kind = KindAnswer
	f.number = a.Number
	f.text = a.Error
	f.seq = uint64(a.CalleeDuration)
	f.details = a.Details
	f.payload = a.Payload
	f.bits = bit(bitFirst, a.Progress) | bit(bitSecond, a.Lost)
}

// Answer returns the content of a frame of KindAnswer.
func (f *Frame) Answer() Answer {
	return Answer{
		Number:         f.number,
		Progress:       f.has(bitFirst),
		Error:          f.text,
		Lost:           f.has(bitSecond),
		CalleeDuration: time.Duration(f.seq),
		Details:        f.details,
		Payload:        f.payload,
	}
}

// CalleeFrozen goes from the callee's router to the caller's, and asks it to send an idempotent call to a second callee. The
// call stays open at the frozen one. A router that does not know this kind leaves the call there.
type CalleeFrozen struct {
	Number uint64
	// Callee is the stamp of the frozen callee.
	Callee uint64
}

// Frame implements Message.
func (c CalleeFrozen) Frame() Frame {
	return Frame{Kind: KindCalleeFrozen, number: c.Number, stamp: c.Callee}
}

// CalleeFrozen returns the content of a frame of KindCalleeFrozen.
func (f *Frame) CalleeFrozen() CalleeFrozen {
	return CalleeFrozen{Number: f.number, Callee: f.stamp}
}

// Cancel goes from the caller's router along the path of a call, and interrupts its callee.
type Cancel struct {
	Number uint64
	// Origin is the caller's router.
	Origin    uint64
	Procedure Procedure
	// To is the hash of the callee's router, to which an intermediate router must forward the frame. It is 0 if the receiver
	// is the callee's router, or if the sender does not know that router.
	To uint64
	// Mode is the WAMP cancel mode (skip, kill or killnowait), as a calls.CancelMode.
	Mode uint8
	// Reason is the error URI that says why the call was canceled, such as wamp.error.timeout.
	Reason string
}

// Frame implements Message.
func (c Cancel) Frame() Frame {
	return Frame{
		Kind:      KindCancel,
		number:    c.Number,
		origin:    c.Origin,
		procedure: c.Procedure,
		stamp:     c.To,
		seq:       uint64(c.Mode),
		text:      c.Reason,
	}
}

// Cancel returns the content of a frame of KindCancel.
func (f *Frame) Cancel() Cancel {
	return Cancel{
		Number:    f.number,
		Origin:    f.origin,
		Procedure: f.procedure,
		To:        f.stamp,
		Mode:      uint8(f.seq),
		Reason:    f.text,
	}
}

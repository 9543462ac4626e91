package wire

import (
	"github.com/wamp-operator/wamp-operator/router/internal/base/fanout"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Event carries a publication from the publisher's router to a router with subscribers.
type Event struct {
	Realm       string
	Topic       string
	Publication wamp.ID
	// Stamp is the time of the publication, in microseconds since 1970.
	Stamp   uint64
	Details wamp.Dict
	// Options are the PUBLISH.Options that the receiver must apply.
	Options wamp.Dict
	Payload wamp.Payload
	Header  fanout.Header
	// Fragmented is true if the bytes of Payload were sent ahead in [Fragment] frames. The first ArgsSize bytes are the
	// arguments, and the rest the keyword arguments.
	Fragmented bool
	ArgsSize   uint64
}

// Frame implements Message.
func (e Event) Frame() Frame {
	return Frame{
		Kind:    KindEvent,
		realm:   e.Realm,
		text:    e.Topic,
		number:  uint64(e.Publication),
		stamp:   e.Stamp,
		details: e.Details,
		options: e.Options,
		payload: e.Payload,
		epoch:   boolToUint(e.Fragmented),
		origin:  e.ArgsSize,
		seq:     e.Header.Position,
		bits:    headerBits(e.Header),
	}
}

// Event returns the content of a frame of KindEvent or KindKeep.
func (f *Frame) Event() Event {
	return Event{
		Realm:       f.realm,
		Topic:       f.text,
		Publication: wamp.ID(f.number),
		Stamp:       f.stamp,
		Details:     f.details,
		Options:     f.options,
		Payload:     f.payload,
		Header:      f.header(),
		Fragmented:  f.epoch != 0,
		ArgsSize:    f.origin,
	}
}

func headerBits(h fanout.Header) uint8 {
	return bit(bitFirst, h.Queued) | bit(bitThird, h.Confirm)
}

func (f *Frame) header() fanout.Header {
	return fanout.Header{Position: f.seq, Queued: f.has(bitFirst), Confirm: f.has(bitThird)}
}

// Fragment carries the next part of an event's large payload. All fragments are sent before the event itself, and are
// matched with it by realm.
type Fragment struct {
	Realm string
	// Total is the size of the whole payload.
	Total  uint64
	Bytes  []byte
	Header fanout.Header
}

// Frame implements Message.
func (p Fragment) Frame() Frame {
	return Frame{
		Kind:    KindFragment,
		realm:   p.Realm,
		number:  p.Total,
		payload: wamp.Payload{Args: p.Bytes},
		seq:     p.Header.Position,
		bits:    headerBits(p.Header),
	}
}

// Fragment returns the content of a frame of KindFragment.
func (f *Frame) Fragment() Fragment {
	return Fragment{Realm: f.realm, Total: f.number, Bytes: f.payload.Args, Header: f.header()}
}

// Keep carries one stored event to a router that has requested a realm's retained events and event history.
type Keep Event

// Frame implements Message.
func (k Keep) Frame() Frame {
	f := Event(k).Frame()
	f.Kind = KindKeep
	return f
}

// Keep returns the content of a frame of KindKeep.
func (f *Frame) Keep() Keep { return Keep(f.Event()) }

// EventsAck acknowledges a realm's events to the router that sent them, on the link that they came on.
type Delivered struct {
	Realm string
	// Position acknowledges all of the realm's events on this link up to the one whose flow-control header had this
	// position.
	Position uint64
}

// Frame implements Message.
func (d Delivered) Frame() Frame {
	return Frame{Kind: KindDelivered, realm: d.Realm, seq: d.Position}
}

// Delivered returns the content of a frame of KindDelivered.
func (f *Frame) Delivered() Delivered {
	return Delivered{Realm: f.realm, Position: f.seq}
}

// SlowSubscriber tells a publisher's router that the sender has a subscriber that cannot keep up with the events of a topic.
type Slow struct {
	Realm string
	Topic string
	// OthersKeepUp is true if the sender also has subscribers that are not slow.
	OthersKeepUp bool
}

// Frame implements Message.
func (s Slow) Frame() Frame {
	return Frame{Kind: KindSlow, realm: s.Realm, text: s.Topic, bits: bit(bitFirst, s.OthersKeepUp)}
}

// Slow returns the content of a frame of KindSlow.
func (f *Frame) Slow() Slow {
	return Slow{Realm: f.realm, Topic: f.text, OthersKeepUp: f.has(bitFirst)}
}

// SlowSubscriberCleared tells a publisher's router that the sender no longer has a slow subscriber of the topic.
type SlowOver struct {
	Realm string
	Topic string
}

// Frame implements Message.
func (s SlowOver) Frame() Frame {
	return Frame{Kind: KindSlowOver, realm: s.Realm, text: s.Topic}
}

// SlowOver returns the content of a frame of KindSlowOver.
func (f *Frame) SlowOver() SlowOver {
	return SlowOver{Realm: f.realm, Topic: f.text}
}

package wire

import (
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Event carries a publication from the publisher's router to a router with subscribers.
type Event struct {
	Realm       string
	Topic       string
	Publication wamp.ID
	// Timestamp is the time of the publication, in microseconds since 1970.
	Timestamp uint64
	Details   wamp.Dict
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
		stamp:   e.Timestamp,
		details: e.Details,
		options: e.Options,
		payload: e.Payload,
		epoch:   boolToUint(e.Fragmented),
		origin:  e.ArgsSize,
		seq:     e.Header.Position,
		bits:    headerBits(e.Header),
	}
}

// Event returns the content of a frame of KindEvent or KindStoredEvent.
func (f *Frame) Event() Event {
	return Event{
		Realm:       f.realm,
		Topic:       f.text,
		Publication: wamp.ID(f.number),
		Timestamp:   f.stamp,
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
func (f Fragment) Frame() Frame {
	return Frame{
		Kind:    KindFragment,
		realm:   f.Realm,
		number:  f.Total,
		payload: wamp.Payload{Args: f.Bytes},
		seq:     f.Header.Position,
		bits:    headerBits(f.Header),
	}
}

// Fragment returns the content of a frame of KindFragment.
func (f *Frame) Fragment() Fragment {
	return Fragment{Realm: f.realm, Total: f.number, Bytes: f.payload.Args, Header: f.header()}
}

// StoredEvent carries one stored event to a router that has requested a realm's retained events and event history.
type StoredEvent Event

// Frame implements Message.
func (e StoredEvent) Frame() Frame {
	f := Event(e).Frame()
	f.Kind = KindStoredEvent
	return f
}

// StoredEvent returns the content of a frame of KindStoredEvent.
func (f *Frame) StoredEvent() StoredEvent { return StoredEvent(f.Event()) }

// EventsAck acknowledges a realm's events to the router that sent them, on the link that they came on.
type EventsAck struct {
	Realm string
	// Position acknowledges all of the realm's events on this link up to the one whose flow-control header had this
	// position.
	Position uint64
}

// Frame implements Message.
func (a EventsAck) Frame() Frame {
	return Frame{Kind: KindEventsAck, realm: a.Realm, seq: a.Position}
}

// EventsAck returns the content of a frame of KindEventsAck.
func (f *Frame) EventsAck() EventsAck {
	return EventsAck{Realm: f.realm, Position: f.seq}
}

// SlowSubscriber tells a publisher's router that the sender has a subscriber that cannot keep up with the events of a topic.
type SlowSubscriber struct {
	Realm string
	Topic string
	// OthersKeepUp is true if the sender also has subscribers that are not slow.
	OthersKeepUp bool
}

// Frame implements Message.
func (s SlowSubscriber) Frame() Frame {
	return Frame{Kind: KindSlowSubscriber, realm: s.Realm, text: s.Topic, bits: bit(bitFirst, s.OthersKeepUp)}
}

// SlowSubscriber returns the content of a frame of KindSlowSubscriber.
func (f *Frame) SlowSubscriber() SlowSubscriber {
	return SlowSubscriber{Realm: f.realm, Topic: f.text, OthersKeepUp: f.has(bitFirst)}
}

// SlowSubscriberCleared tells a publisher's router that the sender no longer has a slow subscriber of the topic.
type SlowSubscriberCleared struct {
	Realm string
	Topic string
}

// Frame implements Message.
func (s SlowSubscriberCleared) Frame() Frame {
	return Frame{Kind: KindSlowSubscriberCleared, realm: s.Realm, text: s.Topic}
}

// SlowSubscriberCleared returns the content of a frame of KindSlowSubscriberCleared.
func (f *Frame) SlowSubscriberCleared() SlowSubscriberCleared {
	return SlowSubscriberCleared{Realm: f.realm, Topic: f.text}
}

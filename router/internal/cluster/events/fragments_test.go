package events

import (
	"bytes"
	"fmt"
	"reflect"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/fanout"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// end is one end of a link whose frames arrive only when the test passes them on.
type end struct {
	idle.Link
	link   *Link
	router *Router
	other  *registry.Member

	mu   sync.Mutex
	sent [][]byte
}

func newEnd(c Config) *end {
	c.Go = func(f func()) { go f() }
	e := &end{router: New(c), other: registry.NewMember("other.1", "other")}
	e.link = NewLink(e)
	e.other.Link.Store(new(registry.Link(e)))
	return e
}

func (e *end) Version() int  { return member.CurrentProtocol }
func (e *end) Events() *Link { return e.link }

func (e *end) Send(f *wire.Frame) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.sent = append(e.sent, wire.Append(nil, f))
	return true
}

// passTo delivers all sent frames to another end, and returns their total size.
func (e *end) passTo(t *testing.T, to *end) (size int) {
	synctest.Wait()
	e.mu.Lock()
	sent := e.sent
	e.sent = nil
	e.mu.Unlock()
	for _, b := range sent {
		size += len(b)
		var f wire.Frame
		if err := wire.Parse(b, &f); err != nil {
			t.Fatal(err)
		}
		to.router.Receive(to.other, to.link, &f)
		clear(b) // Overwrite the bytes, as a link's reader does when it reuses its buffer.
	}
	return size
}

func (e *end) publish(topic string, payload wamp.Payload) {
	send(new(fanout.Publisher), nil, registry.Receiver{Member: e.other, Subscribers: 1}, wire.Event{Realm: "realm1", Topic: topic, Payload: payload}, false)
}

func text(fill byte, size int) []byte { return bytes.Repeat([]byte{fill}, size) }

func TestLargeEventsLeaveRoomForOtherFrames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := budget.New(0, nil)
		got := map[string]wamp.Payload{}
		sender := newEnd(Config{})
		receiver := newEnd(Config{Memory: memory, Deliver: func(_ string, e *Event) Waiter {
			got[e.Topic] = e.Payload.Clone()
			return nil
		}})
		want := map[string]wamp.Payload{}
		for i, payload := range []wamp.Payload{
			{Format: wamp.JSON, Args: text('a', 5<<20+1)},
			{Format: wamp.CBOR, Args: text('b', 3), Kwargs: text('c', 2<<20)},
			{Format: wamp.MessagePack, Kwargs: text('d', largePayload+1)},
			{Format: wamp.JSON, Args: text('e', 10)},
		} {
			topic := fmt.Sprint("topic", i)
			want[topic] = payload
			go sender.publish(topic, payload)
		}
		for size := 1; size > 0; receiver.passTo(t, sender) {
			size = sender.passTo(t, receiver)
			if size > largePayload {
				t.Fatalf("%d bytes were on the link at once, want at most %d", size, largePayload)
			}
		}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%d of %d events arrived, or a payload differs", len(got), len(want))
		}
		if memory.Used() != 0 {
			t.Errorf("%d bytes of the budget are still in use, want 0", memory.Used())
		}
	})
}

func TestABrokenLinkDropsFragments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memory := budget.New(0, nil)
		sender := newEnd(Config{})
		receiver := newEnd(Config{Memory: memory})
		go sender.publish("topic", wamp.Payload{Format: wamp.JSON, Args: text('a', 5<<20)})
		sender.passTo(t, receiver)
		synctest.Wait()
		if memory.Used() != 5<<20 {
			t.Errorf("%d bytes of the budget are in use, want the event's 5 MiB", memory.Used())
		}
		sender.link.Close() // If this does not unblock the publisher, synctest reports a deadlock.
		receiver.link.Close()
		if memory.Used() != 0 {
			t.Errorf("%d bytes of the budget are in use after the link broke, want 0", memory.Used())
		}
	})
}

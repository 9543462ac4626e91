package wamptest

import (
	"fmt"
	"sync/atomic"
	"testing"
)

var barriers atomic.Int64

// Barrier returns when receiver has handled all messages that sender has sent to it so far. It publishes an event after those
// messages, so the realm must allow topics below "wamptest.". Barrier does not wait for calls that are queued in a router.
func Barrier(t testing.TB, sender, receiver *Client) {
	t.Helper()
	topic := fmt.Sprintf("wamptest.barrier%d", barriers.Add(1))
	arrived := make(chan *Message, 1)
	id, err := receiver.Subscribe(topic, func(m *Message) { arrived <- m })
	if err != nil {
		t.Fatalf("subscribing to a barrier: %v", err)
	}
	if _, err := sender.Publish(topic, map[string]any{"exclude_me": false}); err != nil {
		t.Fatalf("publishing a barrier: %v", err)
	}
	Receive(t, arrived)
	if err := receiver.Unsubscribe(id); err != nil {
		t.Fatalf("unsubscribing from a barrier: %v", err)
	}
}

// Nothing runs a Barrier and then fails the test if the channel from holds a message. A handler of receiver must fill that channel.
func Nothing(t testing.TB, from <-chan *Message, sender, receiver *Client) {
	t.Helper()
	Barrier(t, sender, receiver)
	select {
	case m := <-from:
		t.Errorf("unexpected %v: %v %v", m.Type, Details(m), m.Args)
	default:
	}
}

package wamptest

import (
	"fmt"
	"sync/atomic"
	"testing"
)

var barriers atomic.Int64

// Barrier returns when receiver has handled what sender has sent to it so far. It sends an event behind
// those messages, so the realm must allow topics below "wamptest.". Calls that wait in a router are overtaken.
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

// Nothing fails the test if from, which receiver fills, has a message after a Barrier.
func Nothing(t testing.TB, from <-chan *Message, sender, receiver *Client) {
	t.Helper()
	Barrier(t, sender, receiver)
	select {
	case m := <-from:
		t.Errorf("unexpected %v: %v %v", m.Type, Details(m), m.Args)
	default:
	}
}

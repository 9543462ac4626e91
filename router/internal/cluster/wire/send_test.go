//go:build !race

// This file is excluded from race builds, because there a sync.Pool drops some of its values.

package wire

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// loopback is a link that encodes and parses each frame.
type loopback struct {
	Link
	buffer   []byte
	received Frame
}

func (l *loopback) Send(f *Frame) bool {
	l.buffer = Append(l.buffer[:0], f)
	return Parse(l.buffer, &l.received) == nil
}

func TestCallsAndAnswersAreSentAndReceivedWithoutAllocation(t *testing.T) {
	l := &loopback{}
	var link registry.Link = l
	to := registry.NewMember("b.1", "b")
	to.Link.Store(&link)
	request := Request{
		Number:    7,
		Procedure: Procedure{ID: 1, Name: registry.ProcedureKey{Realm: "realm1", URI: "com.example.add"}},
		Payload:   wamp.Payload{Args: []byte("[1,2]")},
		Role:      []byte("user"),
	}
	f := &l.received
	for name, roundTrip := range map[string]func() bool{
		"call": func() bool { return Send(to, nil, Call{Request: request}) && f.Call().Number == 7 },
		"dispatch request": func() bool {
			return Send(to, nil, DispatchRequest{Request: request}) && f.DispatchRequest().Number == 7
		},
		"dispatched call": func() bool {
			return Send(to, nil, DispatchedCall{Request: request}) && f.DispatchedCall().Number == 7
		},
		"routed": func() bool { return Send(to, nil, Routed{Number: 7}) && f.Routed().Number == 7 },
		"answer": func() bool {
			return Send(to, nil, Answer{Number: 7, Payload: request.Payload}) && f.Answer().Number == 7
		},
		// The event has no realm and no topic, because Parse would allocate copies of them.
		"event": func() bool {
			return Send(to, nil, Event{Timestamp: 7, Payload: request.Payload}) && f.Event().Timestamp == 7
		},
	} {
		allocations := testing.AllocsPerRun(100, func() {
			if !roundTrip() {
				t.Fatalf("%s: the message did not arrive", name)
			}
		})
		if allocations != 0 {
			t.Errorf("%s: %v allocations, want 0", name, allocations)
		}
	}
}

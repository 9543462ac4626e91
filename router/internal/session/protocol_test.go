package session

import (
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func open(t *testing.T) *Protocol {
	t.Helper()
	p := &Protocol{}
	if step, err := p.Receive(&wamp.Message{Type: wamp.Hello}); step != Admit || err != nil {
		t.Fatalf("Receive(HELLO) = %v, %v, want Admit", step, err)
	}
	if !p.Joined() {
		t.Fatal("Joined() = false after HELLO")
	}
	return p
}

func TestSessionBeginsWithHello(t *testing.T) {
	for kind := range wamp.MessageType(80) {
		p := &Protocol{}
		step, err := p.Receive(&wamp.Message{Type: kind, Request: 1})
		switch kind {
		case wamp.Hello:
			if step != Admit || err != nil {
				t.Errorf("Receive(%v) = %v, %v, want Admit", kind, step, err)
			}
		case wamp.Abort, wamp.Goodbye:
			if step != Close || err != nil {
				t.Errorf("Receive(%v) = %v, %v, want Close", kind, step, err)
			}
		default:
			if _, ok := errors.AsType[*Violation](err); !ok {
				t.Errorf("%v before HELLO: %v, %v, want a Violation", kind, step, err)
			}
		}
	}
}

func TestOpenSessionTakesOnlyClientMessages(t *testing.T) {
	good := map[wamp.MessageType]Step{
		wamp.Call: Handle, wamp.Register: Handle, wamp.Unregister: Handle, wamp.Publish: Handle,
		wamp.Subscribe: Handle, wamp.Unsubscribe: Handle, wamp.Yield: Handle, wamp.Error: Handle,
		wamp.Cancel: Handle, wamp.Goodbye: Farewell, wamp.Abort: Close,
	}
	for kind := range wamp.MessageType(80) {
		step, err := open(t).Receive(&wamp.Message{Type: kind, Of: wamp.Invocation, Request: 1})
		want, ok := good[kind]
		if ok != (err == nil) || step != want {
			t.Errorf("Receive(%v) = %v, %v, want %v and accepted = %v", kind, step, err, want, ok)
		}
	}
	if _, err := open(t).Receive(&wamp.Message{Type: wamp.Error, Of: wamp.Call, Request: 1}); err == nil {
		t.Error("a client's ERROR for a CALL was accepted, want a violation")
	}
}

// Request ids may come in any order, and may repeat. They only match answers to requests.
func TestRequestIDsInAnyOrder(t *testing.T) {
	p := open(t)
	for _, id := range []wamp.ID{4503599627370497, 2, 1, 70, 2, wamp.MaxID} {
		for _, kind := range []wamp.MessageType{wamp.Register, wamp.Call, wamp.Subscribe, wamp.Publish, wamp.Unregister, wamp.Unsubscribe} {
			if step, err := p.Receive(&wamp.Message{Type: kind, Request: id}); step != Handle || err != nil {
				t.Errorf("Receive(%v %d) = %v, %v, want Handle", kind, id, step, err)
			}
		}
	}
}

// A CALL that repeats the request id of an unfinished progressive call continues that call.
func TestProgressiveCallsRepeatTheirID(t *testing.T) {
	p := open(t)
	p.Features = CallerProgressiveInvocations
	call := func(id wamp.ID, progress bool) *wamp.Message {
		return &wamp.Message{Type: wamp.Call, Request: id, Dict: wamp.MustDict(wamp.CBOR, map[string]any{"progress": progress})}
	}
	for i, c := range []struct {
		m    *wamp.Message
		want Step
	}{
		{call(1, true), Handle},
		{call(1, true), Continue},
		{&wamp.Message{Type: wamp.Subscribe, Request: 2}, Handle},
		{call(3, true), Handle},
		{call(1, false), Continue},
		{call(3, true), Continue},
		{call(4, false), Handle},
		{call(3, false), Continue},
	} {
		if step, err := p.Receive(c.m); step != c.want || err != nil {
			t.Fatalf("message %d: Receive() = %v, %v, want %v", i, step, err, c.want)
		}
	}
	if step, err := p.Receive(call(1, false)); step != Handle || err != nil {
		t.Errorf("Receive() of a new call with the id of a completed call = %v, %v, want Handle", step, err)
	}
	p = open(t)
	if step, err := p.Receive(call(1, true)); step != Handle || err != nil {
		t.Errorf("Receive() of a progressive call without the announced feature = %v, %v, want Handle", step, err)
	}
}

func TestNobodyIsHandledBeforeAuthenticate(t *testing.T) {
	for kind := range wamp.MessageType(80) {
		p := &Protocol{}
		if _, err := p.Receive(&wamp.Message{Type: wamp.Hello}); err != nil || !p.Challenged() || p.Joined() {
			t.Fatal("after HELLO, want Challenged to succeed and Joined to fail until AUTHENTICATE")
		}
		step, err := p.Receive(&wamp.Message{Type: kind, Request: 1})
		switch kind {
		case wamp.Authenticate:
			if step != Verify || err != nil || !p.Joined() {
				t.Errorf("Receive(%v) = %v, %v, want Verify and a successful join", kind, step, err)
			}
		case wamp.Abort, wamp.Goodbye:
			if step != Close || err != nil {
				t.Errorf("Receive(%v) = %v, %v, want Close", kind, step, err)
			}
		default:
			if _, ok := errors.AsType[*Violation](err); !ok {
				t.Errorf("%v in place of AUTHENTICATE: %v, %v, want a Violation", kind, step, err)
			}
		}
	}
}

func TestAfterGoodbyeNothingIsHandled(t *testing.T) {
	p := open(t)
	if !p.Leaving() || p.Leaving() {
		t.Fatal("want Leaving to return true the first time and false the second time")
	}
	if step, err := p.Receive(&wamp.Message{Type: wamp.Call, Request: 9}); step != Ignore || err != nil {
		t.Errorf("CALL after GOODBYE: %v, %v, want Ignore", step, err)
	}
	if step, err := p.Receive(&wamp.Message{Type: wamp.Goodbye}); step != Close || err != nil {
		t.Errorf("Receive() of the GOODBYE reply = %v, %v, want Close", step, err)
	}
	if p.Closed() != leaving {
		t.Error("Closed() did not return the previous phase, leaving")
	}
	if step, err := p.Receive(&wamp.Message{Type: wamp.Hello}); step != Ignore || err != nil {
		t.Errorf("Receive(HELLO) after Closed = %v, %v, want Ignore", step, err)
	}
}

// For any sequence of messages, the state machine does not panic, handles no request outside a session, and admits no client that has
// not answered its challenge.
func FuzzProtocol(f *testing.F) {
	f.Add([]byte{1, 0, 0, 48, 0, 1, 70, 0, 9, 6, 0, 0})
	f.Add([]byte{1, 1, 0, 5, 0, 0, 48, 1, 1, 48, 1, 1, 48, 0, 1, 49, 0, 1, 6, 0, 0})
	f.Add([]byte{1, 1, 0, 48, 0, 1})
	f.Add([]byte{64, 0, 1})
	pieces := wamp.MustDict(wamp.CBOR, map[string]any{"progress": true})
	f.Fuzz(func(t *testing.T, script []byte) {
		p := &Protocol{Features: CallerProgressiveInvocations}
		inside, asked := false, false
		unfinished := map[wamp.ID]bool{}
		for ; len(script) >= 3; script = script[3:] {
			m := &wamp.Message{Type: wamp.MessageType(script[0]), Of: wamp.MessageType(script[1]), Request: wamp.ID(script[2])}
			if m.Type == wamp.Call && script[1]&1 == 1 {
				m.Dict = pieces
			}
			step, err := p.Receive(m)
			if err != nil && step != Ignore {
				t.Fatalf("%v is a violation with the step %v, want Ignore", m.Type, step)
			}
			switch step {
			case Admit:
				if inside || asked {
					t.Fatal("admitted twice")
				}
				if script[1]&1 == 1 {
					if asked = p.Challenged(); p.Joined() {
						t.Fatal("joined without an answer to the challenge")
					}
					continue
				}
				inside = p.Joined()
			case Verify:
				if !asked || inside {
					t.Fatal("got the step Verify without a pending challenge")
				}
				asked, inside = false, p.Joined()
			case Handle:
				if !inside {
					t.Fatalf("%v handled outside of a session", m.Type)
				}
				if m.Type == wamp.Call {
					if unfinished[m.Request] {
						t.Fatalf("a further piece of %d is a new call", m.Request)
					}
					unfinished[m.Request] = script[1]&1 == 1
				}
			case Continue:
				if !inside || m.Type != wamp.Call || !unfinished[m.Request] {
					t.Fatalf("%v continues %d, which is not open", m.Type, m.Request)
				}
				unfinished[m.Request] = script[1]&1 == 1
			case Farewell, Close:
				p.Closed()
				inside, asked = false, false
			}
			if m.Type == wamp.Welcome && script[2]%7 == 0 {
				if asked && script[2]%2 == 0 { // simulate a handshake timeout
					p.GiveUp()
					asked = false
				}
				if p.Leaving() { // simulate a GOODBYE from the router
					inside = false
				}
			}
			if p.Open() != inside {
				t.Fatalf("Open() = %v, want %v", p.Open(), inside)
			}
		}
	})
}

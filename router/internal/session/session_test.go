package session_test

import (
	"context"
	"encoding/binary"
	"net/http"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// fakeRouter is a Router that admits every client, but requires a ticket for the realm "locked" and refuses the realm "nowhere".
// It counts messages and departures.
type fakeRouter struct {
	wamptest.Handler
	access        atomic.Pointer[auth.Realm]
	handled, left int
}

func newFakeRouter() *fakeRouter {
	l := &fakeRouter{}
	l.access.Store(auth.Compile(&v1alpha1.WampRealm{Spec: v1alpha1.WampRealmSpec{
		Anonymous: &v1alpha1.AnonymousAccess{Role: "guest"}, Roles: []v1alpha1.Role{{Name: "guest"}},
	}}))
	return l
}

func (l *fakeRouter) Join(s *session.Session, hello session.Hello) (session.Handler, *session.Refusal) {
	if hello.Realm == "nowhere" {
		return nil, &session.Refusal{URI: wamp.ErrNoSuchRealm, Message: "no"}
	}
	if hello.Realm == "locked" {
		ticket, _, refusal := s.Challenge("ticket", map[string]any{"hint": "the usual"})
		switch {
		case refusal != nil:
			return nil, refusal
		case ticket != "sesame":
			return nil, &session.Refusal{URI: wamp.ErrAuthenticationDenied, Message: "no"}
		}
	}
	l.Refuse = s.Refuse
	s.ID, s.Realm, s.Access = 7, hello.Realm, &l.access
	s.Identity, _ = l.access.Load().Admit(s.JoinContext(), &auth.Attempt{Guest: "someone"})
	return l, nil
}

func (l *fakeRouter) Handle(*wamp.Message) { l.handled++ }
func (l *fakeRouter) Forget()              {}
func (l *fakeRouter) Leave()               { l.left++ }

func run(ctx context.Context, conn *wamptest.Conn, l *fakeRouter) *session.Session {
	s := session.New(ctx, session.Config{Agent: "test"}, conn)
	s.Run(l)
	return s
}

func TestSessionEndsOnceHoweverItEnds(t *testing.T) {
	goodbye := &wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseNormal}
	call := &wamp.Message{Type: wamp.Call, Request: 1, URI: "com.x"}
	for name, end := range map[string]struct {
		feed *wamp.Message // the client's last message; nil if the connection is simply lost
		last wamp.MessageType
	}{
		"lost connection":    {nil, wamp.Welcome},
		"goodbye":            {goodbye, wamp.Goodbye},
		"abort":              {&wamp.Message{Type: wamp.Abort, URI: "com.x"}, wamp.Welcome},
		"protocol violation": {&wamp.Message{Type: wamp.Welcome, ID: 1}, wamp.Abort},
	} {
		t.Run(name, func(t *testing.T) {
			l, conn := newFakeRouter(), wamptest.NewConn(wamp.CBOR)
			conn.FeedMessage(wamptest.Hello("realm1", wamp.CBOR))
			conn.FeedMessage(call)
			if end.feed != nil {
				conn.FeedMessage(end.feed)
			}
			conn.Hangup()
			run(t.Context(), conn, l)
			sent := conn.Sent()
			if l.handled != 1 || l.left != 1 || !conn.Closed() || sent[len(sent)-1].Type != end.last {
				t.Errorf("handled %d, left %d, closed %v, last %v, want 1, 1, true and %v", l.handled, l.left, conn.Closed(), sent[len(sent)-1].Type, end.last)
			}
		})
	}
}

func TestHandshakeExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, conn := newFakeRouter(), wamptest.NewConn(wamp.JSON)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			run(t.Context(), conn, l)
		}()
		time.Sleep(11 * time.Second) // exceed the handshake timeout in virtual time
		synctest.Wait()
		sent := conn.Sent()
		if len(sent) != 1 || sent[0].Type != wamp.Abort || sent[0].URI != wamp.ErrTimeout || !conn.Closed() {
			t.Errorf("sent %v, closed %v, want ABORT with a timeout and a closed connection", sent, conn.Closed())
		}
		conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON)) // a HELLO after the timeout must be ignored
		conn.Hangup()
		<-ended
		if l.left != 0 || len(conn.Sent()) != 0 {
			t.Error("a late HELLO was answered")
		}
	})
}

func TestChallenge(t *testing.T) {
	hello := wamptest.Hello("locked", wamp.JSON)
	answer := func(ticket string) *wamp.Message { return &wamp.Message{Type: wamp.Authenticate, Text: ticket} }
	call := &wamp.Message{Type: wamp.Call, Request: 1, URI: "com.x"}
	for name, c := range map[string]struct {
		feed []*wamp.Message
		last wamp.MessageType
		uri  string
	}{
		"right":                    {[]*wamp.Message{answer("sesame"), call}, wamp.Welcome, ""},
		"wrong ticket":             {[]*wamp.Message{answer("open"), call}, wamp.Abort, wamp.ErrAuthenticationDenied},
		"twice":                    {[]*wamp.Message{answer("sesame"), answer("sesame")}, wamp.Abort, wamp.ErrProtocolViolation},
		"another HELLO":            {[]*wamp.Message{hello, answer("sesame")}, wamp.Abort, wamp.ErrProtocolViolation},
		"CALL before AUTHENTICATE": {[]*wamp.Message{call, answer("sesame")}, wamp.Abort, wamp.ErrProtocolViolation},
		"the client aborts":        {[]*wamp.Message{{Type: wamp.Abort, URI: "com.x"}}, wamp.Challenge, ""},
		"lost connection":          {nil, wamp.Challenge, ""},
	} {
		t.Run(name, func(t *testing.T) {
			l, conn := newFakeRouter(), wamptest.NewConn(wamp.JSON)
			for _, m := range append([]*wamp.Message{hello}, c.feed...) {
				conn.FeedMessage(m)
			}
			conn.Hangup()
			run(t.Context(), conn, l)
			sent := conn.Sent()
			if first := sent[0]; first.Type != wamp.Challenge || first.Text != "ticket" || wamptest.Details(first)["hint"] != "the usual" {
				t.Errorf("the first message is %v, want a ticket CHALLENGE with the hint", first)
			}
			last := sent[len(sent)-1]
			if last.Type != c.last || last.URI != c.uri || !conn.Closed() {
				t.Errorf("last %v %s, want %v %s", last.Type, last.URI, c.last, c.uri)
			}
			if in := name == "right" || name == "twice"; (l.left == 1) != in || l.handled > 0 && name != "right" {
				t.Errorf("Handle was called %d times and Leave %d times, want them called only for an admitted session", l.handled, l.left)
			}
		})
	}
}

// The handshake timeout also limits the time to answer a challenge.
func TestChallengeExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, conn := newFakeRouter(), wamptest.NewConn(wamp.JSON)
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			run(t.Context(), conn, l)
		}()
		conn.FeedMessage(wamptest.Hello("locked", wamp.JSON))
		time.Sleep(11 * time.Second)
		synctest.Wait()
		sent := conn.Sent()
		if len(sent) != 2 || sent[1].Type != wamp.Abort || sent[1].URI != wamp.ErrTimeout || !conn.Closed() {
			t.Errorf("sent %v, closed %v, want CHALLENGE, ABORT with a timeout, and a closed connection", sent, conn.Closed())
		}
		conn.FeedMessage(&wamp.Message{Type: wamp.Authenticate, Text: "sesame"})
		conn.Hangup()
		<-ended
		if l.left != 0 || len(conn.Sent()) != 0 {
			t.Error("a late AUTHENTICATE was answered")
		}
	})
}

func TestRouterSaysGoodbye(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, answers := range []bool{true, false} {
			l, conn := newFakeRouter(), wamptest.NewConn(wamp.JSON)
			s := session.New(t.Context(), session.Config{}, conn)
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				s.Run(l)
			}()
			conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
			synctest.Wait()
			s.Goodbye(wamp.CloseSystemShutdown)
			s.Goodbye(wamp.CloseSystemShutdown)
			if sent := conn.Sent(); len(sent) != 2 || sent[1].Type != wamp.Goodbye || s.Open() {
				t.Errorf("sent %v, want WELCOME and one GOODBYE, and the session no longer open", sent)
			}
			synctest.Wait()
			if l.left != 1 || conn.Closed() {
				t.Errorf("left %d times before the client answered, closed %v, want once and false", l.left, conn.Closed())
			}
			if answers {
				conn.FeedMessage(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseGoodbyeAndOut})
				<-ended
			} else {
				time.Sleep(2 * time.Second)
				synctest.Wait()
			}
			if !conn.Closed() {
				t.Errorf("the connection is still open after GOODBYE (client answered: %v)", answers)
			}
			if !answers {
				conn.Hangup()
				<-ended
			}
			if l.left != 1 || len(conn.Sent()) != 0 {
				t.Errorf("Leave was called %d times, want once and no further messages", l.left)
			}
		}
	})
}

// After its GOODBYE, a client may open another session on the same connection, within the router's timeout for a GOODBYE reply. If it
// does not, the connection closes without a further message.
func TestAnotherSessionAfterGoodbye(t *testing.T) {
	hello, goodbye := wamptest.Hello("realm1", wamp.JSON), &wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseRealm}
	call := &wamp.Message{Type: wamp.Call, Request: 1, URI: "com.x"}
	for name, c := range map[string]struct {
		then []*wamp.Message
		last wamp.MessageType
		left int
	}{
		"no further message":        {nil, wamp.Goodbye, 1},
		"another":                   {[]*wamp.Message{hello, call, goodbye}, wamp.Goodbye, 2},
		"second session is refused": {[]*wamp.Message{wamptest.Hello("nowhere", wamp.JSON)}, wamp.Abort, 1},
		"CALL instead of HELLO":     {[]*wamp.Message{call}, wamp.Goodbye, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, conn := newFakeRouter(), wamptest.NewConn(wamp.JSON)
				ended := make(chan struct{})
				go func() {
					defer close(ended)
					run(t.Context(), conn, l)
				}()
				for _, m := range append([]*wamp.Message{hello, goodbye}, c.then...) {
					time.Sleep(time.Second / 2)
					conn.FeedMessage(m)
				}
				synctest.Wait()
				if open := len(c.then) == 0 || name == "another"; conn.Closed() == open {
					t.Errorf("Closed() before the timeout = %v, want %v", conn.Closed(), !open)
				}
				time.Sleep(2 * time.Second)
				synctest.Wait()
				sent := conn.Sent()
				if last := sent[len(sent)-1]; !conn.Closed() || last.Type != c.last || l.left != c.left || l.handled != c.left-1 {
					t.Errorf("last %v, closed %v, left %d, handled %d, want %v, true, %d and %d",
						last.Type, conn.Closed(), l.left, l.handled, c.last, c.left, c.left-1)
				}
				conn.Hangup()
				<-ended
			})
		})
	}
}

// endingConn is a connection that the transport ends as soon as its second session may begin.
type endingConn struct {
	*wamptest.Conn
	sessions int
	said     chan *wamp.Message
}

func (c *endingConn) OnEnd(last func(error) *wamp.Message) {
	if c.sessions++; c.sessions == 2 {
		go func() { c.said <- last(transport.ErrSilent) }()
	}
}

// A client that has sent GOODBYE gets no further message when its connection ends.
func TestConnectionEndsAfterGoodbye(t *testing.T) {
	conn := &endingConn{Conn: wamptest.NewConn(wamp.JSON), said: make(chan *wamp.Message, 1)}
	conn.FeedMessage(wamptest.Hello("realm1", wamp.JSON))
	conn.FeedMessage(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseRealm})
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		session.New(t.Context(), session.Config{}, conn).Run(newFakeRouter())
	}()
	if m := <-conn.said; m != nil {
		t.Errorf("the client was sent %v, want nothing", m)
	}
	conn.Hangup()
	<-ended
}

// For any frames, the session does not panic, leaves as often as it joined, closes its connection, and sends nothing after ABORT.
func FuzzSession(f *testing.F) {
	seed := func(format wamp.Format, messages ...*wamp.Message) {
		var frames []byte
		for _, m := range messages {
			frame := wamp.Append(nil, format, m)
			frames = append(binary.BigEndian.AppendUint16(frames, uint16(len(frame))), frame...)
		}
		f.Add(byte(format), frames)
	}
	for _, format := range wamp.Formats {
		seed(format, wamptest.Hello("realm1", format), &wamp.Message{Type: wamp.Call, Request: 1, URI: "com.x"}, &wamp.Message{Type: wamp.Goodbye, URI: "x"})
		seed(format, wamptest.Hello("nowhere", format))
		seed(format, wamptest.Hello("locked", format), &wamp.Message{Type: wamp.Authenticate, Text: "sesame"}, &wamp.Message{Type: wamp.Call, Request: 1, URI: "com.x"})
		seed(format, wamptest.Hello("locked", format), &wamp.Message{Type: wamp.Authenticate, Text: "open"})
		seed(format, wamptest.Hello("realm1", format), &wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: 1, URI: "com.x"})
	}
	f.Fuzz(func(t *testing.T, format byte, frames []byte) {
		conn := wamptest.NewConn(wamp.Formats[int(format)%len(wamp.Formats)])
		for n := 0; len(frames) >= 2 && n < 1000; n++ {
			size := min(int(binary.BigEndian.Uint16(frames)), len(frames)-2)
			conn.Feed(frames[2 : 2+size])
			frames = frames[2+size:]
		}
		conn.Hangup()
		l := newFakeRouter()
		run(t.Context(), conn, l)
		joined, asked, aborted := 0, 0, false
		for _, m := range conn.Sent() {
			if aborted {
				t.Fatalf("%v after ABORT", m.Type)
			}
			switch m.Type {
			case wamp.Welcome:
				joined++
			case wamp.Challenge:
				asked++
			case wamp.Abort:
				aborted = true
			}
		}
		if asked > joined+1 || l.handled > 0 && joined == 0 {
			t.Fatalf("sent %d challenges and handled %d messages for %d sessions, want at most one extra challenge and no message outside a session",
				asked, l.handled, joined)
		}
		if joined != l.left || !conn.Closed() {
			t.Fatalf("joined %d times, left %d times, closed %v, want equal counts and a closed connection", joined, l.left, conn.Closed())
		}
	})
}

// For a client that must not get a GOODBYE, GoAway closes the connection during or after the handshake. No later message is handled.
func TestGoAwayWithoutGoodbye(t *testing.T) {
	for realm, sent := range map[string]wamp.MessageType{"locked": wamp.Challenge, "realm1": wamp.Welcome} {
		synctest.Test(t, func(t *testing.T) {
			l, conn := newFakeRouter(), wamptest.NewConnOf(wamp.JSON, transport.Info{Protocol: transport.WebSocket, Header: http.Header{}})
			s := session.New(t.Context(), session.Config{Agent: "test"}, conn)
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				s.Run(l)
			}()
			conn.FeedMessage(wamptest.Hello(realm, wamp.JSON))
			synctest.Wait()
			s.GoAway()
			conn.FeedMessage(&wamp.Message{Type: wamp.Call, Request: 1, URI: "com.x"})
			conn.Hangup()
			<-ended
			if got := conn.Sent(); len(got) != 1 || got[0].Type != sent || conn.CloseCode() != transport.CloseGoingAway || l.handled != 0 {
				t.Errorf("%s: sent %v, closed with %d, %d messages handled, want only %v, CloseGoingAway and 0", realm, got, conn.CloseCode(), l.handled, sent)
			}
		})
	}
}

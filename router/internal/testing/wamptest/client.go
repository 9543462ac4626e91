// Package wamptest is a small, strict, message-level WAMP client for tests. It can also send messages that violate the protocol.
package wamptest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Timeout is how long a test waits for an expected message.
const Timeout = time.Minute

// closeWithin is how long the client reads after GOODBYE if the router does not close the connection.
const closeWithin = 100 * time.Millisecond

// Client is one session. Its methods may be called from any goroutine; those that wait fail the
// test when nothing comes within Timeout.
type Client struct {
	t    testing.TB
	conn transport.Conn
	ID   wamp.ID
	// Welcome is WELCOME.Details.
	Welcome map[string]any
	// finishes is true if HELLO names the project's Go client as agent. Routers still send answers to that client after GOODBYE.
	finishes bool

	mu       sync.Mutex
	next     wamp.ID
	replies  map[wamp.ID]func(*Message)
	handlers map[wamp.ID]func(*Message) // INVOCATION handlers, by registration ID
	events   map[wamp.ID]func(*Message) // EVENT handlers, by subscription ID
	progress map[wamp.ID]func(*Message) // handlers of progressive results, by request ID
	aside    map[wamp.MessageType]func(*Message)
	end      *Message // the router's ABORT or GOODBYE, once it has arrived
	done     chan struct{}
}

// Message is a decoded message that owns its bytes, so it stays valid after the next read.
type Message struct {
	wamp.Message
	Args   []any
	Kwargs map[string]any
}

// Err is the ERROR that answered a request.
type Err struct {
	URI  string
	Args []any
}

func (e *Err) Error() string { return fmt.Sprintf("%s %v", e.URI, e.Args) }

// URI returns the WAMP error URI of err, the text of any other error, or "" for nil.
func URI(err error) string {
	if e, ok := errors.AsType[*Err](err); ok {
		return e.URI
	}
	if err != nil {
		return err.Error()
	}
	return ""
}

// Dial opens a connection without sending HELLO. The connection is closed at the end of the test.
func Dial(t testing.TB, url string, f wamp.Format) transport.Conn {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), Timeout)
	defer cancel()
	conn, err := transport.Dial(ctx, url, f)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		conn.Abort()
		<-conn.Done()
	})
	return conn
}

// Join connects and joins a realm.
func Join(t testing.TB, url, realm string, f wamp.Format) *Client {
	t.Helper()
	c, err := TryJoin(t, url, realm, f)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// TryJoin is like Join but returns an error if the router answers with ABORT.
func TryJoin(t testing.TB, url, realm string, f wamp.Format) (*Client, error) {
	t.Helper()
	return Enter(t, Dial(t, url, f), Hello(realm, f), nil)
}

// Enter sends HELLO on a connection and returns the session. It calls authenticate, if not nil, to answer a CHALLENGE.
func Enter(t testing.TB, conn transport.Conn, hello *wamp.Message, authenticate func(challenge *Message) *wamp.Message) (*Client, error) {
	t.Helper()
	if err := conn.Send(hello); err != nil {
		t.Fatal(err)
	}
	first := Read(t, conn)
	if first.Type == wamp.Challenge && authenticate != nil {
		if err := conn.Send(authenticate(first)); err != nil {
			t.Fatal(err)
		}
		first = Read(t, conn)
	}
	if first.Type != wamp.Welcome {
		return nil, &Err{URI: first.URI, Args: []any{Details(first)["message"]}}
	}
	c := &Client{
		t: t, conn: conn, ID: first.ID, Welcome: Details(first),
		replies: map[wamp.ID]func(*Message){}, handlers: map[wamp.ID]func(*Message){},
		events: map[wamp.ID]func(*Message){}, progress: map[wamp.ID]func(*Message){},
		aside: map[wamp.MessageType]func(*Message){}, done: make(chan struct{}),
	}
	agent, _ := hello.Dict.Str("agent")
	c.finishes = agent == "wamp-operator-go"
	go c.read()
	t.Cleanup(func() {
		conn.Abort()
		<-c.done
	})
	return c, nil
}

// Details decodes the dictionary of a message.
func Details(m *Message) map[string]any {
	details, err := m.Dict.Decode()
	if err != nil {
		return map[string]any{"error": err.Error()}
	}
	return details
}

// Read reads one message from a connection. The connection must not belong to a Client, which has its own reader.
func Read(t testing.TB, conn transport.Conn) *Message {
	t.Helper()
	stuck := time.AfterFunc(Timeout, conn.Abort)
	defer stuck.Stop()
	m, err := read(conn)
	if err != nil {
		t.Fatalf("reading a message: %v", err)
	}
	return m
}

func read(conn transport.Conn) (*Message, error) {
	frame, err := conn.ReadMessage()
	if err != nil {
		return nil, err
	}
	m := &Message{}
	if err := wamp.Decode(conn.Format(), append([]byte{}, frame...), &m.Message); err != nil {
		return nil, err
	}
	if !m.Payload.Empty() && m.Payload.Format != conn.Format() {
		return nil, fmt.Errorf("strict readers do not take %s", frame)
	}
	m.Args, m.Kwargs, err = m.Payload.Decode()
	return m, err
}

func (c *Client) read() {
	defer close(c.done)
	defer c.closeIfEnded()
	for {
		m, err := read(c.conn)
		if err != nil {
			return
		}
		c.dispatch(m)
	}
}

// closeIfEnded closes the connection of a session that has got ABORT or GOODBYE.
func (c *Client) closeIfEnded() {
	c.mu.Lock()
	ended := c.end != nil
	c.mu.Unlock()
	if ended {
		c.conn.Close()
	}
}

func (c *Client) dispatch(m *Message) {
	c.mu.Lock()
	if c.end != nil && !c.finishes {
		c.mu.Unlock()
		c.t.Errorf("received %v %s after the router's %v, want no more messages", m.Type, m.URI, c.end.Type)
		return
	}
	var handle func(*Message)
	switch m.Type {
	case wamp.Invocation:
		handle = c.handlers[m.ID]
	case wamp.Event:
		handle = c.events[m.ID]
	case wamp.Goodbye, wamp.Abort:
		c.end = m
		c.mu.Unlock()
		if m.Type == wamp.Goodbye {
			_ = c.conn.Send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseGoodbyeAndOut})
		}
		time.AfterFunc(closeWithin, c.conn.Close)
		return
	case wamp.Interrupt:
		if handle = c.aside[m.Type]; handle == nil {
			handle = func(*Message) {} // a callee may ignore INTERRUPT
		}
	default:
		if (m.Type == wamp.Unregistered || m.Type == wamp.Unsubscribed) && m.Request == 0 {
			handle = c.aside[m.Type]
			break
		}
		if m.Type == wamp.Result && Details(m)["progress"] == true {
			handle = c.progress[m.Request]
			break
		}
		reply := c.replies[m.Request]
		delete(c.replies, m.Request)
		delete(c.progress, m.Request)
		if reply == nil {
			c.t.Errorf("received %v for request %d, which is not open", m.Type, m.Request)
		} else {
			reply(m)
		}
		c.mu.Unlock()
		return
	}
	c.mu.Unlock()
	if handle == nil {
		c.t.Errorf("received %v for the ID %d, for which this client has no handler", m.Type, m.ID)
		return
	}
	handle(m)
}

// Start sends a request and returns a channel that receives the answer.
func (c *Client) Start(m *wamp.Message) <-chan *Message { return c.start(m, nil) }

// start is like Start, but also passes a successful answer to the callback then, before the client handles the next
// message.
func (c *Client) start(m *wamp.Message, then func(*Message)) <-chan *Message {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.startLocked(m, then)
}

func (c *Client) startLocked(m *wamp.Message, then func(*Message)) <-chan *Message {
	answer := make(chan *Message, 1)
	c.next++
	m.Request = c.next
	c.replies[m.Request] = func(got *Message) {
		if then != nil && got.Type != wamp.Error {
			then(got)
		}
		answer <- got
	}
	if c.conn.Send(m) != nil {
		close(answer)
		delete(c.replies, m.Request)
	}
	return answer
}

// StartOptions calls a procedure with options. The client's reader goroutine calls progress for each progressive result.
// StartOptions returns the request ID, for Cancel and More, and a channel that receives the final answer.
func (c *Client) StartOptions(uri string, options map[string]any, progress func(*Message), args ...any) (wamp.ID, <-chan *Message) {
	m := &wamp.Message{Type: wamp.Call, Dict: c.dict(options), URI: uri, Payload: c.Payload(args...)}
	c.mu.Lock()
	defer c.mu.Unlock()
	answer := c.startLocked(m, nil)
	if progress != nil {
		c.progress[m.Request] = progress
	}
	return m.Request, answer
}

// More sends the next chunk of a progressive call.
func (c *Client) More(request wamp.ID, uri string, last bool, args ...any) {
	_ = c.conn.Send(&wamp.Message{
		Type: wamp.Call, Request: request, Dict: c.dict(map[string]any{"progress": !last}), URI: uri, Payload: c.Payload(args...),
	})
}

// Cancel cancels a call.
func (c *Client) Cancel(request wamp.ID, options map[string]any) {
	_ = c.conn.Send(&wamp.Message{Type: wamp.Cancel, Request: request, Dict: c.dict(options)})
}

// On sets the handler for INTERRUPT, or for the UNREGISTERED or UNSUBSCRIBED of a revocation. The handler runs in the client's
// reader goroutine.
func (c *Client) On(of wamp.MessageType, handle func(*Message)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.aside[of] = handle
}

// Await waits for the answer of a request.
func (c *Client) Await(reply <-chan *Message) (*Message, error) {
	c.t.Helper()
	select {
	case m, ok := <-reply:
		return answer(m, ok)
	case <-c.done:
		select { // The answer may have arrived just before the session ended.
		case m, ok := <-reply:
			return answer(m, ok)
		default:
		}
		return nil, errors.New("the session ended")
	case <-time.After(Timeout):
		c.t.Errorf("no answer within %v", Timeout)
		return nil, errors.New("no answer")
	}
}

func answer(m *Message, ok bool) (*Message, error) {
	if !ok {
		return nil, errors.New("the connection is closed")
	}
	if m.Type == wamp.Error {
		return nil, &Err{URI: m.URI, Args: m.Args}
	}
	return m, nil
}

func (c *Client) dict(m map[string]any) wamp.Dict { return wamp.MustDict(c.conn.Format(), m) }

// Payload encodes arguments.
func (c *Client) Payload(args ...any) wamp.Payload {
	if args == nil {
		args = []any{}
	}
	return wamp.MustPayload(c.conn.Format(), args, nil)
}

// Register registers a procedure. The handler runs in the client's reader goroutine, so it gets invocations in order. It answers
// with Yield or Fail.
func (c *Client) Register(uri string, options map[string]any, handle func(*Message)) (wamp.ID, error) {
	c.t.Helper()
	got, err := c.Await(c.StartRegister(uri, options, handle))
	if err != nil {
		return 0, err
	}
	return got.ID, nil
}

// StartRegister is Register without waiting for the answer.
func (c *Client) StartRegister(uri string, options map[string]any, handle func(*Message)) <-chan *Message {
	m := &wamp.Message{Type: wamp.Register, Dict: c.dict(options), URI: uri}
	return c.start(m, func(got *Message) { c.handlers[got.ID] = handle })
}

// Subscribe subscribes to a topic.
func (c *Client) Subscribe(topic string, handle func(*Message)) (wamp.ID, error) {
	c.t.Helper()
	m := &wamp.Message{Type: wamp.Subscribe, URI: topic}
	got, err := c.Await(c.start(m, func(got *Message) { c.events[got.ID] = handle }))
	if err != nil {
		return 0, err
	}
	return got.ID, nil
}

// Unregister sends UNREGISTER and waits for the answer.
func (c *Client) Unregister(id wamp.ID) error {
	c.t.Helper()
	_, err := c.Await(c.Start(&wamp.Message{Type: wamp.Unregister, ID: id}))
	return err
}

// Unsubscribe sends UNSUBSCRIBE and waits for the answer.
func (c *Client) Unsubscribe(id wamp.ID) error {
	c.t.Helper()
	_, err := c.Await(c.Start(&wamp.Message{Type: wamp.Unsubscribe, ID: id}))
	return err
}

// Call calls a procedure and waits for the result.
func (c *Client) Call(uri string, args ...any) (*Message, error) {
	c.t.Helper()
	return c.Await(c.StartCall(uri, args...))
}

// StartCall calls a procedure and returns a channel that receives the answer.
func (c *Client) StartCall(uri string, args ...any) <-chan *Message {
	return c.Start(&wamp.Message{Type: wamp.Call, URI: uri, Payload: c.Payload(args...)})
}

// Publish publishes and waits for the acknowledgement.
func (c *Client) Publish(topic string, options map[string]any, args ...any) (wamp.ID, error) {
	c.t.Helper()
	all := map[string]any{"acknowledge": true}
	maps.Copy(all, options)
	m, err := c.Await(c.Start(&wamp.Message{Type: wamp.Publish, Dict: c.dict(all), URI: topic, Payload: c.Payload(args...)}))
	if err != nil {
		return 0, err
	}
	return m.ID, nil
}

// Yield answers an invocation.
func (c *Client) Yield(invocation *Message, args ...any) {
	_ = c.conn.Send(&wamp.Message{Type: wamp.Yield, Request: invocation.Request, Payload: c.Payload(args...)})
}

// YieldOptions answers an invocation with the given YIELD options, such as progress.
func (c *Client) YieldOptions(invocation *Message, options map[string]any, args ...any) {
	_ = c.conn.Send(&wamp.Message{Type: wamp.Yield, Request: invocation.Request, Dict: c.dict(options), Payload: c.Payload(args...)})
}

// Fail answers an invocation with an error.
func (c *Client) Fail(invocation *Message, uri string, args ...any) {
	_ = c.conn.Send(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: invocation.Request, URI: uri, Payload: c.Payload(args...)})
}

// Send sends a message as it is, without assigning a request ID or expecting an answer.
func (c *Client) Send(m *wamp.Message) error { return c.conn.Send(m) }

// Kill drops the connection without sending GOODBYE.
func (c *Client) Kill() {
	c.conn.Abort()
	<-c.done
}

// End waits for the session to end and returns the router's ABORT or GOODBYE, or nil if the router sent neither.
func (c *Client) End() *Message {
	c.t.Helper()
	select {
	case <-c.done:
	case <-time.After(Timeout):
		c.t.Fatalf("the session did not end within %v", Timeout)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.end
}

// Done returns a channel that is closed when the session has ended.
func (c *Client) Done() <-chan struct{} { return c.done }

// Tell publishes an event without asking for an acknowledgment.
func (c *Client) Tell(topic string, args ...any) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.next++
	return c.conn.Send(&wamp.Message{Type: wamp.Publish, Request: c.next, URI: topic, Payload: c.Payload(args...)})
}

// Receive returns the next message from a channel, and fails the test after Timeout.
func Receive(t testing.TB, from <-chan *Message) *Message {
	t.Helper()
	select {
	case m := <-from:
		return m
	case <-time.After(Timeout):
		t.Fatalf("no message arrived within %v", Timeout)
		return nil
	}
}

package client

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/internal/collections"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// goodbyeTimeout is how long the client keeps a connection open after either side has sent GOODBYE.
const goodbyeTimeout = 2 * time.Second

// receiver receives the outcome of a request. The reader goroutine calls onAnswer for each progressive result, and then once
// with either the final answer m, or the reason err why none will come. m is valid only during the call. onAnswer returns
// false if it has blocked for so long that another goroutine has taken over reading the connection.
type receiver interface {
	onAnswer(s *session, request wamp.ID, m *wamp.Message, err error) bool
}

// session is one WAMP session on one connection, with its open requests and invocations. A Client opens a new session at
// each reconnect.
type session struct {
	Session
	c            *Client
	addressIndex int // index of Address in Config.Addresses
	conn         transport.Conn
	silence      *silenceWatch // nil if Config.SilenceTimeout does not apply
	// abilities holds the features and limits that the router announced in WELCOME.
	abilities wampext.Abilities
	// supportsLeave is true if the router offers the procedure wamp.service.leave.
	supportsLeave bool
	format        wamp.Format
	watchdog      *slowHandlerWatchdog
	callbackGroup handlerGroup // records whether the callbacks of Client.Go have been slow
	m             wamp.Message

	// ctx ends when the router sends GOODBYE, the client has moved to another router, or the session ends.
	ctx       context.Context
	cancelCtx context.CancelFunc
	ended     chan struct{} // closed when the connection is closed and all requests have ended
	// restored is closed when each registration and subscription of earlier sessions has been requested and answered.
	restored chan struct{}
	// resending is true while this session resends the previous session's unexecuted calls. resendsDone is closed when all
	// are sent.
	resending   atomic.Bool
	resendsDone chan struct{}
	// gate, if not nil, delays the resent calls until this session is set up. It is assigned before the session becomes
	// current.
	gate *resendGate
	// subscribed is closed when the router has answered the SUBSCRIBE of each subscription that is older than the session. It is
	// nil if all of those were sent before the session became current, and is assigned by then.
	subscribed chan struct{}
	// wasCurrent is true once the session has become current. Client.orderMu guards it.
	wasCurrent bool
	// lastSubscribe is the latest SUBSCRIBE that was sent, or nil once it is answered.
	lastSubscribe atomic.Pointer[bindRequest]
	// loggedGap is true once the log states that a topic without a history may have lost events before this session.
	loggedGap atomic.Bool

	mu                 sync.Mutex
	lastRequest        wamp.ID
	openRequests       table[receiver]
	runningInvocations table[*Invocation]
	// procedures and topics map the router's registration and subscription ids to the client's objects that share each id.
	// No list is empty. Registrations are sorted oldest first, and the newest handles the invocations.
	procedures map[wamp.ID][]*Registration
	topics     map[wamp.ID][]*Subscription
	// unregistering maps an id to the last Registration that used it, which keeps handling invocations until UNREGISTERED
	// arrives.
	unregistering map[wamp.ID]*Registration
	// unsubscribing maps an id to its last Subscription, if a stop has ended that. It gets events until UNSUBSCRIBED arrives.
	unsubscribing map[wamp.ID]*Subscription
	pendingBinds  map[bindingKey]*pendingBind
	// activity maps the patternKey of a Service's declared procedure to its state. A procedure is absent while it awaits
	// the answer to its REGISTER. unelected is the number of leading procedures without an election.
	activity  map[string]wampext.Activity
	unelected int
	// These peaks let the maps of the same names shrink after a burst.
	proceduresPeak, topicsPeak, unregisteringPeak, pendingBindsPeak collections.MapPeak
	// dynamicRequests counts the unanswered REGISTER, UNREGISTER and SUBSCRIBE requests of dynamic bindings. dynamicAnswered,
	// if not nil, is closed when the count reaches 0.
	dynamicRequests int
	dynamicAnswered chan struct{}
	closing         bool // true once either side has sent GOODBYE, or the session has ended
	// routerStopping is true if the router sent GOODBYE because it is stopping; it still answers the requests that it has
	// begun. mayResend is true once its second GOODBYE confirms that it has done so, and unanswered requests can be sent
	// again.
	routerStopping, mayResend bool
	closed                    bool
	closeReason               error
	idle                      chan struct{} // closed when the last running invocation is answered
	// successor is nil until the router asks the client to move to another router. When the move has ended, it receives the
	// new session, or nil.
	successor chan *session
	// moved is true if the client is switching to another router, and this session accepts no request except the final call
	// of wampext.MoveProcedure.
	moved bool
	// resendQueue lists the unexecuted calls to resend in the next session. Nothing is added once that session has taken the
	// list, which sets resendQueueTaken.
	resendQueue      []*resendEntry
	resendQueueTaken bool
}

// scratch holds the reusable buffers for encoding and sending one message.
type scratch struct {
	m   wamp.Message
	b   []byte
	via backlog.Via
}

// maxPooledBuffer is the capacity in bytes above which a buffer is not reused for small messages.
const maxPooledBuffer = 64 << 10

var scratchPool = sync.Pool{New: func() any { return new(scratch) }}

// largeBuffers holds each *[]byte above maxPooledBuffer. Only large messages take from it, so the garbage collector empties it
// when those cease.
var largeBuffers sync.Pool

// setPayload encodes the arguments of body into s.m.
func (s *scratch) setPayload(f wamp.Format, body *outgoingContent) (err error) {
	if body.hasLargeArgument() {
		if large, ok := largeBuffers.Get().(*[]byte); ok {
			s.b = *large
		}
	}
	s.m.Payload, s.b, err = body.payload(f, s.b)
	return err
}

func (s *scratch) free() {
	s.m = wamp.Message{}
	if cap(s.b) > maxPooledBuffer {
		largeBuffers.Put(new(s.b))
		s.b = nil
	}
	scratchPool.Put(s)
}

// request assigns a request id to b.m, sends it, and returns the id. r receives the answer, and is nil if none is expected.
func (s *session) request(b *scratch, r receiver) (wamp.ID, error) {
	s.mu.Lock()
	id, err := s.requestLocked(b, r)
	s.mu.Unlock()
	b.via.Flush()
	return id, err
}

func (s *session) requestLocked(b *scratch, r receiver) (wamp.ID, error) {
	if s.closing || s.closed || s.moved && b.m.URI != wampext.MoveProcedure {
		return 0, errNotBegun
	}
	s.lastRequest++
	b.m.Request = s.lastRequest
	// Choose which goroutine writes the message. While the reader goroutine is processing input, it writes the message
	// afterwards, so that the calls triggered by several answers share one write. Application code may hold the reader up,
	// so while such code runs, only Client.Go (which callbacks call) leaves messages to the reader. In all other cases the
	// message is written at once if no request is open, and otherwise by the connection's writer, which batches messages.
	_, async := r.(*asyncCall)
	if b.via.Soon = async || !s.watchdog.busy(); s.openRequests.n > 0 {
		b.via.Busy()
	}
	if r != nil {
		s.openRequests.put(s.lastRequest, r)
		s.startSilenceWatch()
	}
	if err := s.conn.SendVia(&b.via, &b.m); err != nil {
		if r != nil {
			s.openRequests.take(s.lastRequest)
		}
		s.lastRequest-- // a gap in the ids is a protocol error (WAMP basic profile, "Protocol Errors")
		return 0, s.handleSendError(err)
	}
	return s.lastRequest, nil
}

// checkURI returns an error for a URI with invalid UTF-8, over which the router would end the session. Only the JSON encoder
// repairs it.
func (s *session) checkURI(uri string) error {
	if s.format != wamp.JSON && !utf8.ValidString(uri) {
		return &Error{URI: wamp.ErrInvalidURI, Args: []any{"the URI is not valid UTF-8"}}
	}
	return nil
}

// checkSize returns an error for a message above Config.MaxMessageSize or the router's limit. A router would close the
// connection because of it, and so fail every other call too.
func (s *session) checkSize(m *wamp.Message) error {
	const envelope = 40 // type, ids and separators
	limit := s.maxMessageSize()
	if n := m.Payload.Size() + len(m.Dict.Raw) + len(m.URI) + envelope; n > limit {
		return fmt.Errorf("%w: %d bytes, limit %d", transport.ErrTooLarge, n, limit)
	}
	return nil
}

func (s *session) maxMessageSize() int {
	if s.abilities.MaxMessageSize > 0 {
		return min(s.c.cfg.MaxMessageSize, s.abilities.MaxMessageSize)
	}
	return s.c.cfg.MaxMessageSize
}

// handleSendError returns the error for a request that could not be sent. If the connection is closed, it makes new requests
// wait for the next session and returns errNotBegun, so that the request is retried there.
func (s *session) handleSendError(err error) error {
	if errors.Is(err, transport.ErrClosed) {
		s.c.clearCurrent(s)
		return errNotBegun
	}
	return err
}

// forget removes an open request, so that its answer is ignored. It returns false if the request has already ended.
func (s *session) forget(id wamp.ID) bool {
	s.mu.Lock()
	_, ok := s.openRequests.take(id)
	s.mu.Unlock()
	return ok
}

// send sends a message that needs no new request id and expects no answer. It ignores errors.
func (s *session) send(m *wamp.Message) { _ = s.conn.Send(m) }

// read reads and dispatches incoming messages, until the connection ends or another goroutine takes over reading.
func (s *session) read() {
	for {
		frame, err := s.conn.ReadMessage()
		if err != nil {
			s.end(err)
			return
		}
		var reads bool
		if err = wamp.Decode(s.format, frame, &s.m); err == nil {
			reads, err = s.handle(&s.m)
		} else {
			reads, err = s.handleUndecoded(&s.m, err)
		}
		if err != nil {
			s.end(err)
			return
		}
		if !reads {
			return
		}
	}
}

// handle dispatches one incoming message. The bool result is false if a handler was so slow that another goroutine has taken
// over reading the connection. An error ends the session.
func (s *session) handle(m *wamp.Message) (reads bool, err error) {
	switch m.Type {
	case wamp.Result, wamp.Error, wamp.Published, wamp.Registered, wamp.Subscribed, wamp.Unsubscribed, wamp.Unregistered:
		return s.handleAnswer(m), nil
	case wamp.Invocation:
		return s.handleInvocation(m), nil
	case wamp.Event:
		s.handleEvent(m)
	case wamp.Interrupt:
		s.mu.Lock()
		i, ok := s.runningInvocations.get(m.Request)
		s.mu.Unlock()
		if ok {
			i.ctx.cancel(context.Canceled)
		}
	case wamp.Goodbye:
		return true, s.handleGoodbye(m)
	case wamp.Abort:
		return false, newError(m)
	default:
		return false, fmt.Errorf("the router sent a %s in an open session", m.Type)
	}
	return true, nil
}

// isProgressive reports whether m is a progressive RESULT, which further results follow.
func isProgressive(m *wamp.Message) bool {
	if m.Type != wamp.Result || len(m.Dict.Raw) < len("progress") {
		return false
	}
	more, _ := m.Dict.Bool("progress")
	return more
}

func (s *session) handleAnswer(m *wamp.Message) bool {
	if m.Request == 0 {
		s.handleRevocation(m)
		return true
	}
	more := isProgressive(m)
	s.mu.Lock()
	r, ok := s.openRequests.get(m.Request)
	if ok && !more {
		s.openRequests.take(m.Request)
	}
	lastAnswer := s.closing && s.openRequests.n == 0 && s.routerStopping
	s.mu.Unlock()
	if lastAnswer {
		s.replyGoodbye()
	}
	if !ok { // the request was canceled
		return true
	}
	return r.onAnswer(s, m.Request, m, nil)
}

// handleGoodbye handles a GOODBYE from the router. If it follows an earlier GOODBYE of either side, the returned error ends
// the session. Otherwise the client reconnects at once, and replies with GOODBYE; a stopping router gets that reply only
// after it has answered the open requests.
func (s *session) handleGoodbye(m *wamp.Message) error {
	why := goodbyeError(m)
	s.c.clearCurrent(s)
	s.mu.Lock()
	already := s.closing
	s.closing = true
	if already {
		s.mayResend = s.routerStopping && m.URI == wamp.CloseGoodbyeAndOut
	} else {
		// After GOODBYE, this project's routers begin no new request, answer those that they have begun, and then send a
		// second GOODBYE.
		s.routerStopping = s.isOwnRouter() && m.URI == wamp.CloseSystemShutdown
		s.closeReason = why
	}
	waits := s.openRequests.n > 0
	s.mu.Unlock()
	if already {
		return why
	}
	s.cancelCtx()
	time.AfterFunc(goodbyeTimeout, s.conn.Close)
	if !waits || !s.routerStopping {
		s.replyGoodbye()
	}
	return nil
}

func goodbyeError(m *wamp.Message) error {
	e := &Error{URI: strings.Clone(m.URI)}
	if text, _ := m.Dict.Str("message"); text != "" {
		e.Args = []any{strings.Clone(text)}
	}
	return e
}

// replyGoodbye answers the router's GOODBYE.
func (s *session) replyGoodbye() {
	s.send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseGoodbyeAndOut})
}

// beginClose sends GOODBYE, or closes the connection if a GOODBYE was already sent. The session ends when the router
// replies, or after goodbyeTimeout.
func (s *session) beginClose() {
	s.mu.Lock()
	already := s.closing || s.closed
	s.closing = true
	s.mu.Unlock()
	if already {
		s.conn.Close()
		return
	}
	s.send(&wamp.Message{Type: wamp.Goodbye, URI: wamp.CloseRealm})
	time.AfterFunc(goodbyeTimeout, s.conn.Close)
}

// end closes the connection, fails the open requests, and cancels the running invocations. err is the reason, unless a
// GOODBYE has given one.
func (s *session) end(err error) {
	s.c.clearCurrent(s)
	s.conn.Close()
	s.mu.Lock()
	again := s.closing && s.mayResend
	s.closing, s.closed = true, true
	if s.closeReason == nil {
		s.closeReason = err
	}
	open := s.openRequests
	s.openRequests = table[receiver]{}
	serving := s.runningInvocations.takeAll()
	s.mu.Unlock()
	lost := ErrLost
	switch {
	case s.c.ctx.Err() != nil:
		lost = ErrClosed
	case again:
		lost = errNotBegun
	}
	for _, i := range serving {
		i.ctx.cancel(context.Canceled)
	}
	for id, r := range open.entries {
		r.onAnswer(s, id, nil, lost)
	}
	s.cancelCtx()
	s.c.mu.Lock()
	delete(s.c.sessions, s)
	s.c.mu.Unlock()
	close(s.ended)
}

// isOwnRouter reports whether the session's router is one of this project.
func (s *session) isOwnRouter() bool { return strings.HasPrefix(s.agent, "wamp-router/") }

// isRouterStopping reports whether the router has sent GOODBYE because it is shutting down.
func (s *session) isRouterStopping() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.routerStopping
}

// reason returns why the session ended.
func (s *session) reason() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.closeReason
}

// awaitIdle blocks until all running invocations are answered, or the session or ctx ends.
func (s *session) awaitIdle(ctx context.Context) error {
	s.mu.Lock()
	if s.runningInvocations.n == 0 {
		s.mu.Unlock()
		return nil
	}
	if s.idle == nil {
		s.idle = make(chan struct{})
	}
	idle := s.idle
	s.mu.Unlock()
	select {
	case <-idle:
		return nil
	case <-s.ended:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

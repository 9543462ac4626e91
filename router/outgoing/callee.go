package outgoing

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/base/loglimit"
	"github.com/wamp-operator/wamp-operator/router/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxOpenCalls is the concurrency of a callee, unless its procedure declares a lower one.
	maxOpenCalls = 256
	// maxRegisterPause is the longest pause after a refused registration.
	maxRegisterPause = 5 * time.Second
)

// callee serves one procedure on this replica, with a goroutine for each call.
type callee struct {
	cfg      *ServicesConfig
	key      cluster.ProcedureKey
	spec     atomic.Pointer[serviceSpec]
	node     *cluster.Node
	session  wamp.ID
	dealer   *dealer.Client
	log      *slog.Logger
	lines    loglimit.Limit
	requests requestCounts

	ctx          context.Context // ends when calls are aborted
	wanted       context.Context // ends with retire
	retire       context.CancelFunc
	unregistered chan wamp.Payload // why the registration was refused or revoked
	calls        sync.WaitGroup
	cancels      sync.Map // wamp.ID of an invocation: context.CancelFunc

	// reader is held for the methods of dealer that belong to the reader of a connection.
	reader sync.Mutex
	conn   conn
	// awaitDeferred waits for the messages that the session still converts for receive.
	awaitDeferred func()
}

func newCallee(ctx context.Context, cfg *ServicesConfig, key cluster.ProcedureKey, spec *serviceSpec) *callee {
	c := &callee{cfg: cfg, key: key, ctx: ctx, unregistered: make(chan wamp.Payload, 1), log: cfg.Logger.With("realm", key.Realm, "procedure", key.URI)}
	c.spec.Store(spec)
	c.wanted, c.retire = context.WithCancel(ctx)
	c.conn.receive = c.receive
	realm := cfg.Realm(key.Realm)
	s := session.NewRequest(ctx, cfg.Sessions, &c.conn)
	c.awaitDeferred = s.AwaitDeferred
	s.Announce(session.CalleeCanceling | session.CalleeRevocation)
	s.Admitted(key.Realm, auth.Identity{Role: &auth.Role{}}, realm.Access)
	c.node, c.session, c.dealer = realm.Node, s.ID, realm.Dealer.Join(s)
	return c
}

// run keeps the procedure registered until the callee is retired, and then lets its open calls end.
func (c *callee) run() {
	for pauses := newBackoff(maxRegisterPause); c.wanted.Err() == nil; {
		c.dealer.RegisterInternal(c.key.Match, c.key.URI, c.spec.Load().invoke, maxOpenCalls)
		select {
		case <-c.wanted.Done():
		case why := <-c.unregistered:
			args, _, _ := why.Decode()
			c.log.Warn("HTTP service is not registered, retrying", "error", args)
			pause(c.wanted, pauses.NextBackOff(), nil)
		}
	}
	c.dealer.Quiesce()
	c.node.UnregisterAll(c.session)
	await(c.ctx, func() bool {
		_, open := c.dealer.OpenCalls()
		return open == 0
	})
	c.node.CloseSession(c.session)
	c.reader.Lock()
	c.dealer.Leave()
	c.reader.Unlock()
	c.awaitDeferred() // no call may begin during or after Wait
	c.calls.Wait()
}

// receive handles a message of the dealer, which may hold its lock. It never blocks.
func (c *callee) receive(m *wamp.Message) error {
	switch m.Type {
	case wamp.Invocation:
		return c.invoke(m)
	case wamp.Interrupt:
		if cancel, ok := c.cancels.Load(m.Request); ok {
			cancel.(context.CancelFunc)()
		}
	case wamp.Error:
		c.registerAgain(m.Payload.Clone())
	case wamp.Unregistered:
		c.registerAgain(textPayload("the registration was revoked"))
	}
	return nil
}

func (c *callee) registerAgain(why wamp.Payload) {
	select {
	case c.unregistered <- why:
	default:
	}
}

// invoke starts a call. The dealer answers the caller if it returns an error.
func (c *callee) invoke(m *wamp.Message) error {
	call := message{c.key.URI, m.Dict, m.Payload}
	if called, ok := m.Dict.Str("procedure"); ok {
		call.uri = called
	}
	size := 2 * call.size() // the copy and the body of the request
	if c.cfg.Memory.Take(size) != nil {
		return &cluster.Error{URI: wamp.ErrUnavailable, Message: "the router has no memory for the request (limits.memory)"}
	}
	call = call.clone()
	id := m.Request
	ctx, cancel := context.WithCancel(c.ctx)
	c.cancels.Store(id, cancel)
	c.calls.Go(func() {
		defer c.cfg.Memory.Give(size)
		defer c.cancels.Delete(id)
		defer cancel()
		c.reply(id, c.call(ctx, &call))
	})
	return nil
}

// reply passes an answer to the dealer.
func (c *callee) reply(invocation wamp.ID, a answer) {
	if c.ctx.Err() != nil {
		return // Leave reports the call as lost, so that an idempotent one is sent again
	}
	c.reader.Lock()
	defer c.reader.Unlock()
	if a.error == "" {
		c.dealer.Yield(&wamp.Message{Type: wamp.Yield, Request: invocation, Payload: a.payload})
	} else {
		c.dealer.FailInvocation(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: invocation, URI: a.error, Payload: a.payload}, a.mayHaveRun)
	}
	c.conn.via.Flush()
	c.dealer.Forget()
}

package outgoing

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loglimit"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/dealer"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// maxOpenCalls is the most concurrent calls that one router sends to a procedure's HTTP service, unless the procedure
	// declares a lower limit.
	maxOpenCalls = 256
	// maxRegisterBackoff is the longest backoff before a refused registration is retried.
	maxRegisterBackoff = 5 * time.Second
)

// callee is a built-in callee that forwards the calls of one procedure to an HTTP service, with a goroutine for each call.
type callee struct {
	cfg      *ServicesConfig
	key      registry.ProcedureKey
	spec     atomic.Pointer[serviceSpec]
	node     *cluster.Node
	session  wamp.ID
	dealer   *dealer.Client
	log      *slog.Logger
	logLimit loglimit.Limit
	requests requestCounts

	ctx             context.Context // canceled to abort the open calls
	registrationCtx context.Context // canceled to unregister the procedure
	unregister      context.CancelFunc
	unregistered    chan wamp.Payload // receives the reason why the registration was refused or revoked
	calls           sync.WaitGroup
	cancels         sync.Map // maps an invocation's wamp.ID to its context.CancelFunc

	// dealerMu serializes the calls of those dealer.Client methods that normally only a connection's reader goroutine calls.
	dealerMu sync.Mutex
	conn     conn
}

func newCallee(ctx context.Context, cfg *ServicesConfig, key registry.ProcedureKey, spec *serviceSpec) *callee {
	c := &callee{cfg: cfg, key: key, ctx: ctx, unregistered: make(chan wamp.Payload, 1), log: cfg.Logger.With("realm", key.Realm, "procedure", key.URI)}
	c.spec.Store(spec)
	c.registrationCtx, c.unregister = context.WithCancel(ctx)
	c.conn.receive = c.receive
	realm := cfg.Realm(key.Realm)
	s := session.NewRequest(ctx, cfg.Sessions, &c.conn)
	s.Announce(session.CalleeCanceling | session.CalleeRevocation)
	s.Admitted(key.Realm, auth.Identity{Role: &auth.Role{}}, realm.Access)
	c.node, c.session, c.dealer = realm.Node, s.ID, realm.Dealer.Join(s)
	return c
}

// run keeps the procedure registered until c.unregister is called, and then waits for the open calls to end.
func (c *callee) run() {
	for pauses := newBackoff(maxRegisterBackoff); c.registrationCtx.Err() == nil; {
		c.dealer.RegisterInternal(c.key.Match, c.key.URI, c.spec.Load().invoke, maxOpenCalls)
		select {
		case <-c.registrationCtx.Done():
		case why := <-c.unregistered:
			args, _, _ := why.Decode()
			c.log.Warn("HTTP service is not registered, retrying", "error", args)
			pause(c.registrationCtx, pauses.NextBackOff(), nil)
		}
	}
	c.dealer.Quiesce()
	c.node.UnregisterAll(c.session)
	await(c.ctx, func() bool {
		_, open := c.dealer.OpenCalls()
		return open == 0
	})
	c.node.CloseSession(c.session)
	c.dealerMu.Lock()
	c.dealer.Leave()
	c.dealerMu.Unlock()
	c.calls.Wait()
}

// receive handles a message from the dealer. It never blocks, because the dealer may be holding its lock.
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

// invoke starts the HTTP request for an INVOCATION in a new goroutine. If invoke returns an error, the dealer sends that
// error to the caller.
func (c *callee) invoke(m *wamp.Message) error {
	call := message{c.key.URI, m.Dict, m.Payload}
	if called, ok := m.Dict.Str("procedure"); ok {
		call.uri = called
	}
	size := 2 * call.size() // for the copy of the call, and for the HTTP request's body
	if c.cfg.Memory.Take(size) != nil {
		return &registry.Error{URI: wamp.ErrUnavailable, Message: "the router has no memory for the request (limits.memory)"}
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

// reply passes the result or error of an invocation to the dealer.
func (c *callee) reply(invocation wamp.ID, a answer) {
	if c.ctx.Err() != nil {
		return // when the callee's session ends, the dealer reports the call as lost, so an idempotent call is retried
	}
	c.dealerMu.Lock()
	defer c.dealerMu.Unlock()
	if a.error == "" {
		c.dealer.Yield(&wamp.Message{Type: wamp.Yield, Request: invocation, Payload: a.payload})
	} else {
		c.dealer.FailInvocation(&wamp.Message{Type: wamp.Error, Of: wamp.Invocation, Request: invocation, URI: a.error, Payload: a.payload}, a.mayHaveRun)
	}
	c.conn.via.Flush()
	c.dealer.Forget()
}

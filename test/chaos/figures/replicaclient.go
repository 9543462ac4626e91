package figures

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// replicaClient is a client of one replica, which reconnects after a lost connection.
type replicaClient struct {
	*client.Client
	replica string
	handler client.Handler // handles all procedures that the client registers
	conn    atomic.Pointer[net.Conn]
}

// join connects a client to replica i. handler may be nil if the client only calls.
func (c *cluster) join(i int, handler client.Handler) (*replicaClient, error) {
	r := c.Replicas[i]
	p := &replicaClient{replica: r.Name, handler: handler}
	ctx, cancel := context.WithTimeout(c.ctx, answerTimeout)
	defer cancel()
	var err error
	p.Client, err = client.Dial(ctx, client.Config{
		Addresses: []string{"tcp://" + r.Address}, Realm: realm,
		NetDial: func(ctx context.Context, network, address string) (net.Conn, error) {
			nc, err := c.Dial(ctx, network, address)
			if err == nil {
				p.conn.Store(&nc)
			}
			return nc, err
		},
	})
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.replicaClients = append(c.replicaClients, p)
	return p, nil
}

// crash closes the connection without a GOODBYE, like a client that crashes. The client does not reconnect.
func (p *replicaClient) crash() {
	_ = (*p.conn.Load()).Close()
	p.Close()
}

// callee joins at a replica and registers a procedure.
func (c *cluster) callee(i int, uri, policy string, handler client.Handler) (*replicaClient, error) {
	p, err := c.join(i, handler)
	if err != nil {
		return nil, err
	}
	return p, c.register(p, uri, policy)
}

func (c *cluster) register(p *replicaClient, uri, policy string) error {
	ctx, cancel := context.WithTimeout(c.ctx, answerTimeout)
	defer cancel()
	if _, err := p.Register(ctx, uri, p.handler, client.Options{"invoke": policy}); err != nil {
		return fmt.Errorf("registering %s at %s: %w", uri, p.replica, err)
	}
	return nil
}

// reply is how a call ended.
type reply struct {
	callee int // number of the callee that returned a RESULT, or 0 after an error
	err    error
	at     time.Time
}

func replied(result *client.Result, err error) reply {
	r := reply{err: err, at: time.Now()}
	if err == nil {
		r.err = result.Decode(&r.callee)
	}
	return r
}

// errorURI returns the URI of a WAMP error, or "" for any other error.
func errorURI(err error) string {
	if e, ok := errors.AsType[*client.Error](err); ok {
		return e.URI
	}
	return ""
}

// call calls a procedure and waits for the answer. It returns an error when none comes.
func (c *cluster) call(p *replicaClient, uri string) (reply, error) {
	ctx, cancel := context.WithTimeout(c.ctx, answerTimeout)
	defer cancel()
	r := replied(p.Call(ctx, uri))
	return r, ctx.Err()
}

// number returns a handler that answers each call with a number.
func number(n int) client.Handler {
	return func(context.Context, *client.Invocation) (any, error) { return n, nil }
}

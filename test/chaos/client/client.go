package client

import (
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// backoffLeast and backoffMost bound the wait between two connection attempts. The wait doubles each time, and half of it is random.
	backoffLeast = 20 * time.Millisecond
	backoffMost  = 500 * time.Millisecond
	dialPatience = time.Second
)

// Router is one replica to connect to.
type Router struct{ Name, Address string }

// Config holds a client's connection settings and callbacks.
type Config struct {
	// Routers are tried in this order, wrapping around after the last.
	Routers []Router
	// Home makes the client start again at the first router whenever it loses a connection.
	Home  bool
	Dial  func(ctx context.Context, network, address string) (net.Conn, error)
	Realm string
	// Seed is the seed of the backoff's jitter.
	Seed uint64
	// Handler returns the Handler of each new session. If it is nil, sessions use Silent.
	Handler func() Handler
	// Joined is called for each new session. The previous session may still be waiting for answers after its router's GOODBYE.
	Joined func(s *Session)
	// Ended is called when a session and all its requests have ended. dismissed is true if the router had sent GOODBYE.
	Ended func(s *Session, dismissed bool)
}

// Run keeps a client connected until ctx ends, and then leaves.
func Run(ctx context.Context, cfg Config) {
	random := rand.New(rand.NewPCG(cfg.Seed, 1))
	backoff := backoffLeast
	var leaving sync.WaitGroup
	defer leaving.Wait()
	for at := 0; ctx.Err() == nil; at = (at + 1) % len(cfg.Routers) {
		s := connect(ctx, &cfg, cfg.Routers[at])
		if s != nil {
			backoff = backoffLeast
			if cfg.Home {
				at = len(cfg.Routers) - 1
			}
			if !useSession(ctx, &cfg, s, &leaving) {
				return
			}
		}
		wait := backoff/2 + time.Duration(random.Int64N(int64(backoff/2)+1))
		backoff = min(2*backoff, backoffMost)
		select {
		case <-ctx.Done():
		case <-time.After(wait):
		}
	}
}

func connect(ctx context.Context, cfg *Config, to Router) *Session {
	dialing, cancel := context.WithTimeout(ctx, dialPatience)
	defer cancel()
	nc, err := cfg.Dial(dialing, "tcp", to.Address)
	if err != nil {
		return nil
	}
	var h Handler = Silent{}
	if cfg.Handler != nil {
		h = cfg.Handler()
	}
	s, err := Join(ctx, nc, to.Name, cfg.Realm, h)
	if err != nil {
		return nil
	}
	return s
}

// useSession blocks while a session is in use. It returns true if the client should connect to another router, and false if the client has
// left.
func useSession(ctx context.Context, cfg *Config, s *Session, leaving *sync.WaitGroup) bool {
	if cfg.Joined != nil {
		cfg.Joined(s)
	}
	select {
	case <-ctx.Done():
		s.Leave()
		select {
		case <-s.Ended():
		case <-time.After(time.Second):
			s.Break()
			<-s.Ended()
		}
		notifyEnded(cfg, s, false)
		return false
	case <-s.Dismissed():
		leaving.Go(func() {
			<-s.Ended()
			notifyEnded(cfg, s, true)
		})
	case <-s.Ended():
		notifyEnded(cfg, s, false)
	}
	return true
}

func notifyEnded(cfg *Config, s *Session, dismissed bool) {
	if cfg.Ended != nil {
		cfg.Ended(s, dismissed)
	}
}

// Silent is a Handler for clients that only call.
type Silent struct{}

// Invoked implements Handler.
func (Silent) Invoked(s *Session, invocation wamp.ID, _ []byte) {
	s.Fail(invocation, wamp.ErrNoSuchProcedure)
}

// Received implements Handler.
func (Silent) Received(*Session, wamp.ID, []byte) {}

// Revoked implements Handler.
func (Silent) Revoked(*Session, wamp.ID) {}

package load

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"runtime"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/loop"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// IdleSpec describes a load of idle sessions.
type IdleSpec struct {
	Protocol wire.Protocol
	Address  string
	Sessions int
	Hold     time.Duration
	Server   int // process ID
	// Certificate is the server's certificate in PEM, or nil without TLS.
	Certificate []byte
}

// IdleReport holds the server's cost for the idle sessions.
type IdleReport struct {
	Sessions int
	Joining  time.Duration
	Before   int64 // the server's resident memory before the sessions join, in bytes
	After    int64
	Busy     float64 // the server's CPU use with the idle sessions, as a fraction of one processor
}

// settle is how long the server may take to clear up after the sessions joined.
const settle = 5 * time.Second

// Idle joins sessions and holds them. They answer pings, and do nothing else.
func Idle(spec IdleSpec) (*IdleReport, error) {
	runtime.LockOSThread()
	l, err := loop.New()
	if err != nil {
		return nil, err
	}
	g := &generator{spec: Spec{Protocol: spec.Protocol}, loop: l}
	r := &IdleReport{Sessions: spec.Sessions}
	if r.Before, err = process.Memory(spec.Server); err != nil {
		return nil, err
	}
	began := time.Now()
	for i := range spec.Sessions {
		if err := g.joinIdle(i, spec); err != nil {
			return nil, fmt.Errorf("session %d: %w", i, err)
		}
		if i%100 == 0 { // answer pings to the sessions that have already joined
			if err := l.Step(0); err != nil {
				return nil, err
			}
		}
	}
	r.Joining = time.Since(began)
	if err := g.runFor(settle); err != nil {
		return nil, err
	}
	before, since := process.CPU(spec.Server), time.Now()
	if err := g.runFor(spec.Hold); err != nil {
		return nil, err
	}
	r.Busy = (process.CPU(spec.Server) - before).Seconds() / time.Since(since).Seconds()
	r.After, err = process.Memory(spec.Server)
	return r, err
}

// joinIdle opens a session that lasts as long as the process. The generator's loop has no TLS, so
// router/client holds the sessions that use TLS.
func (g *generator) joinIdle(i int, spec IdleSpec) error {
	if spec.Certificate != nil {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM(spec.Certificate)
		_, err := client.Dial(context.Background(), client.Config{
			Addresses: []string{"wss://" + spec.Address + "/ws"}, Realm: wire.Realm, TLS: &tls.Config{RootCAs: roots},
		})
		return err
	}
	conn, err := g.dial(i, spec.Address)
	if err == nil {
		_, err = g.add(conn, g.callee(conn.Codec))
	}
	return err
}

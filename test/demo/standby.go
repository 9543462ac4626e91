package demo

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	billingSample = "config/samples/failover"
	charge        = "com.example.charge"
	refund        = "com.example.refund"
	chargeTime    = 300 * time.Millisecond
)

// Standbys shows a switchover and a silent callee on three replicas in this process. It needs no Kubernetes
// and no root.
func (d *Demo) Standbys(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, previewReady+takeoverTimeout)
	defer cancel()
	d.Step("A switchover of a WampService, on three routers in this process with " + billingSample)
	replicas, err := router.StartDev(router.DevConfig{
		Replicas: 3, Listen: "127.0.0.1:0", Documents: []string{filepath.Join(d.Cluster.Repo, billingSample)},
		Version: "demo", Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		return fmt.Errorf("starting three routers: %w", err)
	}
	defer replicas.Close()
	if err := replicas.Ready(ctx); err != nil {
		return err
	}
	var all [3]*instance
	for i, name := range []string{"billing-0", "billing-1", "caller"} {
		if all[i], err = joinBilling(ctx, replicas.Routers[i], name); err != nil {
			return err
		}
		defer all[i].Close()
	}
	first, second, caller := all[0], all[1], all[2]
	for _, callee := range all[:2] {
		for _, procedure := range []string{charge, refund} {
			if _, err := callee.Register(ctx, procedure, callee.answer); err != nil {
				return err
			}
		}
	}
	if err := d.switchover(ctx, caller, first, second); err != nil {
		return err
	}

	d.Step("The active callee goes silent")
	d.Say("%s sends nothing any more, as if it were frozen. Its connection stays open, and it gets a call.", second.name)
	second.silent.Store(true)
	began := time.Now()
	if err := caller.expect(ctx, charge, first); err != nil {
		return err
	}
	d.Good("%s answered that call after %d ms (unresponsiveAfter: 2s, and %v of work)", first.name, time.Since(began).Milliseconds(), chargeTime)
	return nil
}

// switchover changes the active callee while it executes a call.
func (d *Demo) switchover(ctx context.Context, caller, from, to *instance) error {
	d.Say("%s is active and works on a call that takes %v. %s is its standby.", from.name, chargeTime, to.name)
	open := make(chan error, 1)
	go func() { open <- caller.expect(ctx, charge, from) }()
	select {
	case <-from.called:
	case <-ctx.Done():
		return <-open
	}
	d.Command("wamp switchover " + charge + " --realm billing --to " + to.name)
	began := time.Now()
	if _, err := caller.Call(ctx, "wamp.registration.switchover", charge, client.Kwargs{"to": to.name}); err != nil {
		return fmt.Errorf("switching over: %w", err)
	}
	took := time.Since(began)
	if err := <-open; err != nil {
		return err
	}
	for _, procedure := range []string{charge, refund} {
		if err := caller.expect(ctx, procedure, to); err != nil {
			return err
		}
	}
	d.Good("%s finished its call and is the standby; %s was active after %d ms and answers both procedures", from.name, to.name, took.Milliseconds())
	return nil
}

// instance is a named client whose outgoing traffic can be dropped, to simulate a lost callee.
type instance struct {
	*client.Client
	name   string
	called chan struct{}
	silent atomic.Bool
}

func joinBilling(ctx context.Context, at *router.Router, name string) (i *instance, err error) {
	i = &instance{name: name, called: make(chan struct{}, 1)}
	i.Client, err = client.Dial(ctx, client.Config{
		Addresses: []string{"ws://" + at.Address() + "/ws?instance=" + name}, Realm: "billing",
		NetDial: func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := new(net.Dialer).DialContext(ctx, network, address)
			if err != nil {
				return nil, err
			}
			return silenceable{conn, &i.silent}, nil
		},
	})
	return i, err
}

func (i *instance) answer(context.Context, *client.Invocation) (any, error) {
	select {
	case i.called <- struct{}{}:
	default:
	}
	time.Sleep(chargeTime)
	return i.name, nil
}

// expect makes a call, and returns an error unless the callee answers it.
func (i *instance) expect(ctx context.Context, procedure string, callee *instance) error {
	result, err := i.Call(ctx, procedure)
	if err != nil {
		return fmt.Errorf("calling %s: %w", procedure, err)
	}
	var name string
	if err := result.Decode(&name); err != nil || name == callee.name {
		return err
	}
	return fmt.Errorf("%s answered in place of %s", name, callee.name)
}

// silenceable is a connection that discards writes while silent is set.
type silenceable struct {
	net.Conn
	silent *atomic.Bool
}

func (s silenceable) Write(b []byte) (int, error) {
	if s.silent.Load() {
		return len(b), nil
	}
	return s.Conn.Write(b)
}

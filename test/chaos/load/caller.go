package load

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// maxBackoff is the maximum backoff between a caller's connection attempts.
const maxBackoff = 500 * time.Millisecond

// caller is an ordinary client that makes the calls of many lanes over one connection.
type caller struct {
	*client.Client
	w       *World
	lanes   []*lane
	latest  atomic.Pointer[string] // name of the replica that the caller was last connected to
	stopped atomic.Bool
}

// connect connects to the first of some routers that admits the client.
func (c *caller) connect(ctx context.Context, routers []Router) (err error) {
	cfg := client.Config{Realm: Realm, NetDial: c.w.Dial, MaxBackoff: maxBackoff, RedialAfter: 500 * time.Millisecond}
	for _, r := range routers {
		cfg.Addresses = append(cfg.Addresses, "tcp://"+r.Address)
	}
	c.Client, err = client.Dial(ctx, cfg)
	return err
}

// replica returns the name of the caller's router. While the caller is disconnected, it returns the last one.
func (c *caller) replica() string {
	if c.Client == nil {
		return ""
	}
	address := c.Session().Address
	for _, r := range c.w.Routers {
		if "tcp://"+r.Address == address {
			c.latest.Store(&r.Name)
			return r.Name
		}
	}
	if name := c.latest.Load(); name != nil {
		return *name
	}
	return ""
}

// LanesConfig configures StartLanes. A lane is one roundrobin procedure whose only caller makes one call at a time.
type LanesConfig struct {
	// Lanes is the number of lanes. Callees is the number of callees of each lane, each at a different client.
	Lanes, Callees int
	// CalleeClients is how many clients the callees share: at least Callees.
	CalleeClients int
	// Rate is the target for the total number of calls per second. 0 means unlimited.
	Rate int
	// Idempotent is true if the procedures are declared as idempotent.
	Idempotent bool
	// If Services is true, the callees also act as callers, and call BackendURI.
	Services bool
}

// Lanes holds the running callers and callees that StartLanes has connected.
type Lanes struct {
	w       *World
	callers []*caller
	callees []*callee
	leave   context.CancelFunc
	checked chan struct{}
}

// StartLanes connects the callees and registers them one client after the other, and then lets the callers
// begin: a caller at each replica. It returns when all callees are registered.
func (w *World) StartLanes(ctx context.Context, cfg LanesConfig) (*Lanes, error) {
	running, leave := context.WithCancel(context.Background())
	ls := &Lanes{w: w, leave: leave, checked: make(chan struct{})}
	for range w.Routers {
		ls.callers = append(ls.callers, &caller{w: w})
	}
	for range cfg.CalleeClients {
		ls.callees = append(ls.callees, &callee{w: w, number: w.newClient(), service: cfg.Services})
	}
	var pace time.Duration
	if cfg.Rate > 0 {
		pace = time.Second * time.Duration(cfg.Lanes) / time.Duration(cfg.Rate)
	}
	for i := range cfg.Lanes {
		c := ls.callers[i%len(ls.callers)]
		l := &lane{w: w, id: i, uri: LaneURI(i), caller: c, idempotent: cfg.Idempotent, pace: pace}
		c.lanes = append(c.lanes, l)
		w.lanes = append(w.lanes, l)
		for j := range cfg.Callees {
			callee := ls.callees[(i+j)%cfg.CalleeClients]
			callee.lanes = append(callee.lanes, l)
		}
	}
	go ls.check(running)
	for i, c := range ls.callees {
		ready := make(chan struct{})
		c.start(running, i, ready)
		select {
		case <-ready:
		case <-ctx.Done():
			ls.Leave()
			return nil, ctx.Err()
		}
	}
	for i, c := range ls.callers {
		if err := c.connect(ctx, w.from(i, uint64(w.newClient()))); err != nil {
			ls.Leave()
			return nil, err
		}
		for _, l := range c.lanes {
			go l.next()
		}
	}
	return ls, nil
}

// checkEvery is the interval of the check for overdue calls.
const checkEvery = 500 * time.Millisecond

func (ls *Lanes) check(ctx context.Context) {
	defer close(ls.checked)
	look := time.NewTicker(checkEvery)
	defer look.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-look.C:
		}
		for _, l := range ls.w.lanes {
			l.check(ls.w.now())
		}
	}
}

// Stop stops making calls, and waits until the calls in flight have ended or timed out.
func (ls *Lanes) Stop() {
	for _, c := range ls.callers {
		c.stopped.Store(true)
	}
	for end := time.Now().Add(bound + 2*checkEvery); ls.open() && time.Now().Before(end); {
		time.Sleep(time.Millisecond)
	}
}

// open reports whether a call is in flight.
func (ls *Lanes) open() bool {
	for _, l := range ls.w.lanes {
		if l.isOpen() {
			return true
		}
	}
	return false
}

// Leave disconnects all clients.
func (ls *Lanes) Leave() {
	ls.leave()
	for _, c := range ls.callers {
		c.stopped.Store(true)
		if c.Client != nil {
			ls.w.running.Go(c.Close)
		}
	}
	<-ls.checked
}

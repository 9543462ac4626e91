// Package load is the load generator: callers and callees in one thread of one process, apart
// from the servers.
package load

import (
	"errors"
	"fmt"
	"runtime"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loadgen"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/loop"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// Spec describes the load.
type Spec struct {
	Protocol wire.Protocol
	Policy   string
	// CallerAddress and CalleeAddress are the servers to which callers and callees connect. They may be equal.
	CallerAddress, CalleeAddress string
	Callers, InFlight, Callees   int
	Size                         int  // bytes of a payload
	Records                      int  // number of records in a payload; replaces Size if set
	Chinese                      bool // whether the payload of Size bytes is Chinese text
	// Spread, if set, lists server addresses over which callers and callees are spread evenly.
	Spread []string
	// Events makes the callees subscribers. One publisher sends bursts of InFlight events, and each delivery
	// counts as a call.
	Events bool
	// Rate is how many calls a second each caller makes, whether they are answered or not. If it is 0, each caller
	// keeps InFlight calls in flight.
	Rate int
	// Bulk is the number of further clients that publish as fast as the server reads, to a topic without subscribers.
	Bulk             int
	Warmup, Duration time.Duration
	// Servers are the processes whose CPU time counts.
	Servers []int
}

// Report holds the measurements of a run, without its warm-up.
type Report struct {
	Calls         uint64
	Errors        map[string]uint64
	Seconds       float64
	P50, P99      time.Duration
	P999          time.Duration
	ServerCPU     time.Duration
	ServerWrites  uint64 // number of write system calls
	ServerWakeUps uint64 // counted only for servers without clients
	GeneratorCPU  time.Duration
	GeneratorBusy float64 // the generator's CPU use, as a fraction of one processor
	// ActiveCallees is the number of callees that got a call.
	ActiveCallees int
	// BulkEvents is the number of events that the clients of Spec.Bulk have sent.
	BulkEvents uint64
}

// drain is how long the generator waits for open calls at the end of a run, before it counts them as dropped.
const drain = 2 * time.Second

// propagation is how long servers may take to exchange their registrations.
const propagation = 10 * time.Second

type generator struct {
	spec      Spec
	loop      *loop.Loop
	callers   []*caller
	publisher *publisher // nil unless the load is events
	began     time.Time
	// measuring and sending mark the current phase. Only calls that are answered while measuring is true are counted.
	measuring, sending bool
	calls              uint64
	activeCallees      int
	errors             map[string]uint64
	latency            loadgen.Histogram
}

// Run generates the load of spec.
func Run(spec Spec) (*Report, error) {
	runtime.LockOSThread()
	l, err := loop.New()
	if err != nil {
		return nil, err
	}
	g := &generator{spec: spec, loop: l, began: time.Now(), errors: map[string]uint64{}}
	if err := g.connect(); err != nil {
		return nil, err
	}
	bulk, err := g.startBulk()
	if err != nil {
		return nil, err
	}
	g.sending = true
	if spec.Events {
		g.publisher.burst()
	} else if spec.Rate == 0 {
		for _, c := range g.callers {
			for range spec.InFlight {
				c.call(c.conn, g.now())
			}
		}
	}
	if err := g.loop.FlushAll(); err != nil {
		return nil, err
	}
	if err := g.work(spec.Warmup); err != nil {
		return nil, err
	}
	writes := process.Writes(spec.Servers...)
	bulkEvents := bulk.events.Load()
	before, own, since := process.CPU(spec.Servers...), process.Own(), time.Now()
	g.measuring = true
	if err := g.work(spec.Duration); err != nil {
		return nil, err
	}
	g.measuring = false
	r := &Report{
		Calls: g.calls, Errors: g.errors, Seconds: time.Since(since).Seconds(),
		ServerCPU: process.CPU(spec.Servers...) - before, GeneratorCPU: process.Own() - own,
		P50: g.latency.Quantile(0.5), P99: g.latency.Quantile(0.99), P999: g.latency.Quantile(0.999),
	}
	r.ActiveCallees = g.activeCallees
	r.ServerWrites = process.Writes(spec.Servers...) - writes
	r.GeneratorBusy = r.GeneratorCPU.Seconds() / r.Seconds
	r.BulkEvents = bulk.events.Load() - bulkEvents
	return r, errors.Join(bulk.stop(), g.end())
}

// now is the time in nanoseconds since the generator began.
func (g *generator) now() int64 { return int64(time.Since(g.began)) }

func (g *generator) runFor(d time.Duration) error {
	for end := time.Now().Add(d); ; {
		left := time.Until(end)
		if left <= 0 {
			return nil
		}
		if err := g.loop.Step(min(left+time.Millisecond, 100*time.Millisecond)); err != nil {
			return err
		}
	}
}

// work keeps making calls for the duration d.
func (g *generator) work(d time.Duration) error {
	if g.spec.Rate == 0 {
		return g.runFor(d)
	}
	return g.pace(d)
}

// end waits for the answers that are missing, and counts those that do not come.
func (g *generator) end() error {
	g.sending = false
	missing := func() (n uint64) {
		if g.publisher != nil {
			return uint64(g.publisher.missing)
		}
		for _, c := range g.callers {
			n += uint64(c.open)
		}
		return n
	}
	for end := time.Now().Add(drain); missing() > 0 && time.Now().Before(end); {
		if err := g.loop.Step(10 * time.Millisecond); err != nil {
			return err
		}
	}
	if n := missing(); n > 0 {
		g.errors["no answer"] += n
	}
	return nil
}

func (g *generator) connect() error {
	if g.spec.Events {
		return g.connectForEvents()
	}
	if g.spec.Protocol == wire.JetStream {
		if err := createWorkQueue(g.spec.CalleeAddress, g.spec.Callees); err != nil {
			return err
		}
	}
	for i := range g.spec.Callees {
		conn, err := g.dial(i, g.spec.CalleeAddress)
		if err != nil {
			return err
		}
		if err := conn.Ask(conn.Serve(nil)); err != nil {
			return fmt.Errorf("registering: %w", err)
		}
		if _, err := g.add(conn, g.callee(conn.Codec)); err != nil {
			return err
		}
	}
	for i := range g.spec.Callers {
		conn, err := g.dial(g.spec.Callees+i, g.spec.CallerAddress)
		if err != nil {
			return err
		}
		c := &caller{g: g, codec: conn.Codec}
		if c.conn, err = g.add(conn, c.handle); err != nil {
			return err
		}
		if err := c.probe(); err != nil {
			return err
		}
		g.callers = append(g.callers, c)
	}
	return nil
}

// spreadAddress returns the server address of client n. Callees are numbered before callers. The callers start again at
// the first address, so that their placement does not depend on the number of standbys.
func (s *Spec) spreadAddress(n int) string {
	if n >= s.Callees {
		n -= s.Callees
	}
	return s.Spread[n%len(s.Spread)]
}

func (g *generator) dial(n int, address string) (*wire.Conn, error) {
	protocol, receivers := g.spec.Protocol.Sides()
	if n < g.spec.Callees {
		protocol = receivers
	}
	if len(g.spec.Spread) > 0 {
		address = g.spec.spreadAddress(n)
	}
	codec, err := wire.NewCodec(protocol, n, wire.Payload{Size: g.spec.Size, Records: g.spec.Records, Chinese: g.spec.Chinese}, g.spec.Policy)
	if err != nil {
		return nil, err
	}
	return wire.Dial(address, protocol, codec)
}

func (g *generator) add(conn *wire.Conn, h loop.Handler) (*loop.Conn, error) {
	fd, early, err := conn.Detach()
	if err != nil {
		return nil, err
	}
	c, err := g.loop.Add(fd, early, h)
	if tunnel := conn.Tunnel(); err == nil && tunnel != nil {
		c.Tunnel = tunnel
	}
	return c, err
}

// each calls f for each complete message in b, and returns the number of bytes consumed.
func each(codec wire.Codec, b []byte, f func(m *wire.Message) error) (used int, err error) {
	for {
		m, n, err := codec.Parse(b[used:])
		if n == 0 || err != nil {
			return used, err
		}
		if err := f(&m); err != nil {
			return used, err
		}
		used += n
	}
}

var errRefused = errors.New("no call was answered")

// Package memnet is a network in memory, for tests that run in virtual time.
package memnet

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/wamp-operator/wamp-operator/router/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/cluster/membership"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/fabric"
)

const (
	GossipPort = 7946
	LinksPort  = 7947
	// RoutersName is resolved to every address that has, or had, a replica, as the name of a
	// headless Service is that publishes addresses which are not ready.
	RoutersName = "routers"
)

// Net is a network in memory for whole nodes: hosts with an IP address each, connections
// like those of TCP, and packets. All that waits in it waits on channels and timers, so that in
// a bubble of testing/synctest its time is virtual.
//
// Delays, losses and so on come from the seed; but which goroutine asks first is decided by the
// scheduler, so a world goes the same way twice only roughly.
type Net struct {
	mu    sync.Mutex
	rng   *rand.Rand
	hosts map[string]*Host // by IP: the one that has it now
	names []string         // IPs that RoutersName resolves to
	// cut directions, and since when.
	cuts  map[direction]time.Time
	flows map[*flow]struct{}
	sent  map[direction]int
	paths map[direction]Path

	// delay is the shortest time that anything takes; jitter is added, evenly distributed.
	delay, jitter time.Duration
	// loss and twice are the parts of gossip's packets that get lost, or arrive twice; late is the
	// part that takes up to a second, and so arrives behind others.
	loss, twice, late float64
	packets, lost     int
	// Balance, if set, gives the address of a host in place of one that stands for several. It is called
	// with the lock.
	Balance func(from *Host, address string) (string, error)
}

// direction is a direction between two hosts.
type direction struct{ from, to string }

// Host is a machine with one process on it. A restart is another host, perhaps at the same
// IP: connections of the earlier one do not reach it.
type Host struct {
	net *Net
	ip  string
	// gone: the process is not there any more, and the machine answers for it with a reset.
	// dark: neither is the machine, and nothing answers. paused: the process does not run.
	gone, dark, paused bool
	ports              map[int]*listener
	udp                *transport
	parked             []func() // packets that came during a pause
	nextPort           int
}

// New returns a network whose delays and losses come from the seed.
func New(seed uint64) *Net {
	rng := rand.New(rand.NewPCG(seed, 0xb0bb1e))
	return &Net{
		rng: rng, hosts: map[string]*Host{}, cuts: map[direction]time.Time{}, flows: map[*flow]struct{}{},
		paths: map[direction]Path{},
		sent:  map[direction]int{}, delay: 100*time.Microsecond + time.Duration(rng.Int64N(int64(time.Millisecond))), jitter: 500 * time.Microsecond,
	}
}

// Host adds a host, or starts the machine at this IP again.
func (n *Net) Host(ip string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	h := &Host{net: n, ip: ip, ports: map[int]*listener{}, nextPort: 40000}
	n.hosts[ip] = h
	if !slices.Contains(n.names, ip) {
		n.names = append(n.names, ip)
	}
	return h
}

// Withdraw takes an address out of the name.
func (n *Net) Withdraw(ip string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names = slices.DeleteFunc(n.names, func(s string) bool { return s == ip })
}

// Cut lets nothing through in one direction any more. Connections stay: what is sent on them
// waits, as TCP sends again what is not acknowledged. Packets are lost.
func (n *Net) Cut(from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if _, ok := n.cuts[direction{from, to}]; !ok {
		n.cuts[direction{from, to}] = time.Now()
	}
}

// Split cuts groups of hosts off from one another.
func (n *Net) Split(groups ...[]string) {
	for i, a := range groups {
		for _, b := range slices.Concat(groups[i+1:]...) {
			for _, a := range a {
				n.Cut(a, b)
				n.Cut(b, a)
			}
		}
	}
}

// Heal mends everything. TCP notices when it sends again: the longer the cut, the longer that may
// take, here up to two seconds.
func (n *Net) Heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.healPaths()
	for way, since := range n.cuts {
		delete(n.cuts, way)
		most := min(time.Since(since), 2*time.Second)
		for f := range n.flows {
			if f.from.ip == way.from && f.to.ip == way.to {
				f.hold(time.Now().Add(n.upTo(most)))
			}
			if f.from.ip == way.to && f.to.ip == way.from {
				f.credit()
			}
		}
	}
}

// SetDelay sets the shortest time that anything takes, and the most that is added to it.
func (n *Net) SetDelay(delay, jitter time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delay, n.jitter = delay, jitter
}

// Sent returns how many bytes were written to connections from one IP address to another.
func (n *Net) Sent(from, to string) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.sent[direction{from, to}]
}

// Weather sets which parts of gossip's packets get lost, arrive twice, and come late.
func (n *Net) Weather(loss, twice, late float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loss, n.twice, n.late = loss, twice, late
}

// Pause stops what a process hears: what is sent to it waits in the machine, and what it sends
// itself does not leave. Its goroutines go on, in a bubble nothing else can be had; a process that
// is really stopped is for tests with processes.
func (h *Host) Pause() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.paused = true
}

// Resume ends a pause.
func (h *Host) Resume() {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	h.paused = false
	for f := range h.net.flows {
		if f.from == h || f.to == h {
			f.hold(time.Now())
			f.credit()
		}
	}
	for _, p := range h.parked {
		p()
	}
	h.parked = nil
}

// Kill ends a process. Of a dark machine nothing more is heard; else the machine resets the
// connections.
func (h *Host) Kill(dark bool) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	h.gone, h.dark = true, dark
	for f := range n.flows {
		if f.from == h && !dark {
			f.reset(h, f.to)
		}
		wake(f.readable)
		wake(f.room)
	}
}

// passes tells whether what is sent now arrives.
func (n *Net) passes(from, to *Host) bool {
	_, cut := n.cuts[direction{from.ip, to.ip}]
	return !cut && !from.dark && !to.dark && !from.paused && !to.paused
}

// transit draws the time that something takes.
func (n *Net) transit() time.Duration { return n.delay + n.upTo(n.jitter) }

func (n *Net) upTo(most time.Duration) time.Duration {
	if most <= 0 {
		return 0
	}
	return time.Duration(n.rng.Int64N(int64(most)))
}

// Lock takes the lock of the network, for state that Balance reads. Unlock releases it.
func (n *Net) Lock()   { n.mu.Lock() }
func (n *Net) Unlock() { n.mu.Unlock() }

// IntN returns a random number below most. The lock must be held.
func (n *Net) IntN(most int) int { return n.rng.IntN(most) }

// Chance reports true with probability p. The lock must be held.
func (n *Net) Chance(p float64) bool { return p > 0 && n.rng.Float64() < p }

// A host is the fabric of the node on it.
var _ fabric.Network = (*Host)(nil)

func (h *Host) Listen(address string) (net.Listener, error) {
	_, port, err := membership.SplitAddress(address)
	if err != nil {
		return nil, err
	}
	return h.listenAt(port)
}

func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, link.HandshakeWait)
	defer cancel()
	return h.connect(ctx, address)
}

func (h *Host) Resolve(ctx context.Context, name string) ([]string, error) {
	h.net.mu.Lock()
	wait := 2 * h.net.transit()
	names := slices.Clone(h.net.names)
	h.net.mu.Unlock()
	if net.ParseIP(name) != nil {
		return []string{name}, nil
	}
	select {
	case <-time.After(wait):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if name != RoutersName {
		return nil, fmt.Errorf("no such host: %s", name)
	}
	return names, nil
}

func (h *Host) Transport(_ string, port int, _ *log.Logger) (memberlist.Transport, error) {
	l, err := h.listenAt(port)
	if err != nil {
		return nil, err
	}
	return newTransport(h, l), nil
}

func (h *Host) address(port int) net.Addr {
	return &net.TCPAddr{IP: net.ParseIP(h.ip), Port: port}
}

// at gives the host that has an address now.
func (n *Net) at(address string) (h *Host, port int) {
	ip, p, err := net.SplitHostPort(address)
	if err != nil {
		return nil, 0
	}
	port, _ = strconv.Atoi(p)
	return n.hosts[ip], port
}

// IP returns the address of the host.
func (h *Host) IP() string { return h.ip }

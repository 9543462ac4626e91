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

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip"
)

const (
	GossipPort = 7946
	LinksPort  = 7947
	// RoutersName resolves to every address that has or had a replica, like the name of a headless Service with publishNotReadyAddresses.
	RoutersName = "routers"
)

// Net is an in-memory network for whole cluster nodes. It has hosts with one IP address each, TCP-like connections, and packets. It
// blocks only on channels and timers, so its time is virtual in a bubble of testing/synctest.
//
// Delays and losses come from the seed. The Go scheduler decides which goroutine draws first, so two runs with one seed are similar
// but not identical.
type Net struct {
	mu    sync.Mutex
	rng   *rand.Rand
	hosts map[string]*Host // the current host of each IP address
	names []string         // IPs that RoutersName resolves to
	// cuts holds the time at which each blocked direction was cut.
	cuts  map[direction]time.Time
	flows map[*flow]struct{}
	sent  map[direction]int
	paths map[direction]Path

	// delay is the minimum latency. A uniformly distributed time of up to jitter is added to it.
	delay, jitter time.Duration
	// loss and twice are the fractions of gossip packets that are lost or duplicated. late is the fraction that is delayed by up to a
	// second, and so arrives out of order.
	loss, twice, late float64
	packets, lost     int
	// Balance, if set, acts as a load balancer: it maps a dialed address to the address of a host. It is called with the network's
	// lock held.
	Balance func(from *Host, address string) (string, error)
}

// direction is an ordered pair of IP addresses.
type direction struct{ from, to string }

// Host is a machine that runs one process. A restart creates a new Host, possibly with the same IP address. Connections to the
// earlier Host do not reach the new one.
type Host struct {
	net *Net
	ip  string
	// gone means that the process has exited, so the machine answers with resets. dark means that the machine is down too, so nothing
	// answers. paused means that the process is suspended.
	gone, dark, paused bool
	showsAcks          bool // see ShowAcknowledgements
	ports              map[int]*listener
	udp                *transport
	parked             []func() // deliveries of the packets that arrived during a pause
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

// Host adds a host with the given IP address. It replaces an earlier host with that address, as a reboot does.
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

// Withdraw removes an IP address from those that RoutersName resolves to.
func (n *Net) Withdraw(ip string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names = slices.DeleteFunc(n.names, func(s string) bool { return s == ip })
}

// Cut blocks one direction until Heal. Packets are lost. Connections stay open and their data is delayed, because TCP retransmits it.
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

// Heal removes all cuts and path faults. Connections resume at their next retransmission, after a random delay of up to the duration
// of the cut or two seconds, whichever is shorter.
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

// SetDelay sets the minimum latency and the maximum random time that is added to it.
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

// Weather sets the fractions of gossip packets that are lost, duplicated and delayed.
func (n *Net) Weather(loss, twice, late float64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.loss, n.twice, n.late = loss, twice, late
}

// Pause stops the traffic of a host until Resume. Incoming data is buffered, and outgoing data does not leave. The host's goroutines
// keep running, because a synctest bubble cannot suspend them. A test that needs SIGSTOP must use real processes.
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

// Kill ends the process of a host. If dark is true, the host goes silent. If not, it closes its idle connections, and resets
// those with data on the way.
func (h *Host) Kill(dark bool) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	h.gone, h.dark = true, dark
	for f := range n.flows {
		switch {
		case f.from != h || dark:
		case len(f.segments)+len(f.back.segments) == 0:
			f.writeEnd = true
			f.push(nil)
		default:
			f.reset(h, f.to)
		}
		wake(f.readable)
		wake(f.room)
	}
}

// passes reports whether data sent from one host to the other can currently arrive.
func (n *Net) passes(from, to *Host) bool {
	_, cut := n.cuts[direction{from.ip, to.ip}]
	return !cut && !from.dark && !to.dark && !from.paused && !to.paused
}

// transit returns a random latency for one packet or segment.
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

// A Host provides the network for the cluster node that runs on it.

func (h *Host) Listen(address string) (net.Listener, error) {
	_, port, err := gossip.SplitAddress(address)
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

// at returns the current host at an address, or nil, and the port of the address.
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

package gossip

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
)

const (
	// rejoinEvery is how often a replica that serves tries addresses that are not members. A healed
	// split is only detected this way, since memberlist does not probe dead members.
	rejoinEvery = 2 * time.Second
	// joinPause is the shortest pause between attempts to join other replicas while this replica does not serve yet. After
	// founding.JoinWait, JoinNamed makes one attempt per second.
	joinPause = 200 * time.Millisecond
	// maxParallelJoins is the largest number of addresses that are tried at the same time. With
	// several, dead addresses delay the others only briefly.
	maxParallelJoins = 8
	// initialJoinAttempts is the number of parallel connections first made to each load-balanced address in Peers.Join. With three
	// replicas behind the address, the probability of missing one of them is 0.2 %, and of missing two 2e-8.
	initialJoinAttempts = 16
	// incompatibleTTL is how long the search remembers that a load-balanced address led to a replica with an incompatible
	// version. It must outlast the next attempts, which may reach other replicas.
	incompatibleTTL = 5 * time.Second
)

// search finds other replicas by the names in Network.Join and by the addresses in Peers.Join.
type search struct {
	names  []string
	rivals rivals

	mu             sync.Mutex
	peers          founding.Peers
	findings       founding.Findings
	incompatibleAt time.Time // when Peers.Join last led to an incompatible replica
	// serving is true if this replica serves clients. Otherwise notServingReason says why it does not.
	serving          bool
	notServingReason string
	lookup           Lookup
	changed          chan struct{} // signaled when the field peers or serving changes
}

// Lookup is the result of the last DNS lookup of the other replicas' host names.
type Lookup struct {
	// Error is the reason why a host name could not be resolved. It is empty if all names were resolved.
	Error string
	// Unreached lists the resolved IP addresses at which no replica answers.
	Unreached []string
}

func newSearch(c *Config) *search {
	s := &search{
		names: c.Join, peers: c.Peers, notServingReason: "looking for the other routers", changed: make(chan struct{}, 1),
	}
	s.findings.JoinTried = len(s.peers.Join) == 0
	return s
}

// SetPeers updates the expected number and the load-balanced addresses of the replicas, and wakes the goroutine that tries
// those addresses.
func (s *search) SetPeers(p founding.Peers) {
	s.mu.Lock()
	if !slices.Equal(p.Join, s.peers.Join) {
		s.findings.JoinTried = len(p.Join) == 0
	}
	s.peers = p
	s.mu.Unlock()
	s.wake()
}

func (s *search) wake() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// Findings returns the current results of the search for the other replicas.
func (s *search) Findings() founding.Findings {
	s.mu.Lock()
	defer s.mu.Unlock()
	state := s.findings
	state.Foreign = state.Foreign || !s.incompatibleAt.IsZero() && time.Since(s.incompatibleAt) < incompatibleTTL
	state.Peers = s.peers
	state.AddressConflict = s.rivals.conflict()
	return state
}

// SetWaiting records why this replica does not serve yet. An empty string means that it serves.
func (s *search) SetWaiting(why string) {
	s.mu.Lock()
	s.notServingReason, s.serving = why, why == ""
	s.mu.Unlock()
	if why == "" {
		s.wake()
	}
}

// Waiting returns why this replica does not serve yet, or "".
func (s *search) Waiting() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.notServingReason
}

// LastLookup returns the result of the last DNS lookup of the names in Config.Join.
func (s *search) LastLookup() Lookup {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lookup
}

// Serving reports whether this replica serves.
func (s *search) Serving() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.serving
}

// JoinNamed repeatedly resolves the names in Config.Join and tries to join their addresses, until ctx ends.
func (g *Gossip) JoinNamed(ctx context.Context) {
	start, s := time.Now(), g.Search
	log := reachabilityLog{logger: g.logger}
	for {
		began := time.Now()
		found, lookup := g.joinNames(ctx)
		if ctx.Err() != nil {
			return
		}
		log.note(time.Now(), found.Err)
		s.mu.Lock()
		s.findings.Tried, s.findings.Foreign, s.findings.Err = true, found.Foreign, found.Err
		s.lookup = lookup
		s.mu.Unlock()
		// Subtract the attempt's duration from the pause, so that a hanging attempt does not delay the detection of a healed
		// split.
		wait := joinPause
		switch {
		case s.Serving():
			wait = max(wait, rejoinEvery-time.Since(began))
		case time.Since(start) > founding.JoinWait:
			wait = max(wait, time.Second-time.Since(began))
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
	}
}

// joinNames resolves the names in Config.Join, and tries to join each address that is not a member yet.
func (g *Gossip) joinNames(ctx context.Context) (found founding.Findings, lookup Lookup) {
	var addresses []string
	var errs []error
	for _, name := range g.Search.names {
		addrs, err := g.resolve(ctx, name)
		if err != nil {
			errs = append(errs, err)
			lookup.Error = founding.OneLine(errors.Unwrap(err))
		}
		for _, addr := range addrs {
			if !g.hasMemberAt(addr) && !slices.Contains(addresses, addr) {
				addresses = append(addresses, addr)
			}
		}
	}
	failed := make([]error, len(addresses))
	permits := make(chan struct{}, maxParallelJoins)
	var all sync.WaitGroup
	for i, addr := range addresses {
		permits <- struct{}{}
		if g.hasMemberAt(addr) { // gossip has found this member meanwhile
			<-permits
			continue
		}
		all.Go(func() {
			defer func() { <-permits }()
			_, failed[i] = g.list.Join([]string{addr})
		})
	}
	all.Wait()
	for i, err := range failed {
		if err == nil {
			continue
		}
		why := founding.OneLine(err)
		if text, ok := g.parseIncompatible(why); ok {
			found.Foreign = true
			why = text
		} else if host, _, err := net.SplitHostPort(addresses[i]); err == nil {
			lookup.Unreached = append(lookup.Unreached, host)
		}
		errs = append(errs, fmt.Errorf("joining %s: %s", addresses[i], explainClosedConnection(why)))
	}
	found.Err = errors.Join(errs...)
	return found, lookup
}

// explainClosedConnection adds the likely causes to the text of a failed join if the other side closed the connection without
// an answer. memberlist does that for another cluster's name, and passes on only the text of its errors.
func explainClosedConnection(why string) string {
	for _, closed := range []string{"EOF", "connection reset by peer", "broken pipe"} {
		if strings.HasSuffix(strings.TrimSpace(why), closed) {
			return why + " (the router there may have another cluster.name, or this is not its port for gossip)"
		}
	}
	return why
}

// hasMemberAt reports whether an address is the gossip address of a member.
func (g *Gossip) hasMemberAt(addr string) bool {
	g.mu.Lock() // memberlist modifies the nodes that its Members method returns
	defer g.mu.Unlock()
	for _, at := range g.addresses {
		if at == addr {
			return true
		}
	}
	return false
}

// JoinShared tries the addresses in Peers.Join repeatedly until ctx ends. Any replica may be behind
// them, so it is useful to try the same address again. Attempts do not wait for each other.
func (g *Gossip) JoinShared(ctx context.Context) {
	s, began := g.Search, time.Now()
	var tries sync.WaitGroup
	defer tries.Wait()
	permits := make(chan struct{}, initialJoinAttempts)
	for {
		s.mu.Lock()
		join, first := s.peers.Join, !s.findings.JoinTried
		attempts := s.attemptsPerRound()
		s.mu.Unlock()
		if len(join) == 0 {
			select {
			case <-ctx.Done():
				return
			case <-s.changed:
			}
			continue
		}
		if first {
			var all sync.WaitGroup
			for range initialJoinAttempts {
				for _, addr := range join {
					all.Go(func() { g.joinViaLoadBalancer(addr) })
				}
			}
			all.Wait()
			s.mu.Lock()
			s.findings.JoinTried = s.findings.JoinTried || slices.Equal(join, s.peers.Join)
			s.mu.Unlock()
		} else {
			for _, addr := range slices.Repeat(join, attempts) {
				select {
				case permits <- struct{}{}:
					tries.Go(func() {
						defer func() { <-permits }()
						g.joinViaLoadBalancer(addr)
					})
				default: // too many earlier attempts are still running, so skip addr this time
				}
			}
		}
		wait := joinPause
		switch {
		case s.Serving():
			wait = rejoinEvery
		case time.Since(began) > 6*founding.JoinWait:
			wait = time.Second
		}
		select {
		case <-ctx.Done():
			return
		case <-s.changed:
		case <-time.After(wait):
		}
	}
}

// attemptsPerRound returns how many connections JoinShared makes to each address at a time. As soon as an address works, a
// starting replica makes many, since it may have to collect founding.MinContacts. s.mu must be held.
func (s *search) attemptsPerRound() int {
	if !s.serving && s.findings.Contacts > 0 && s.findings.Contacts < founding.MinContacts {
		return initialJoinAttempts
	}
	return 1
}

// joinViaLoadBalancer makes one attempt to join through a load-balanced address from Peers.Join, and records the result.
func (g *Gossip) joinViaLoadBalancer(addr string) {
	_, err := g.list.Join([]string{addr})
	s := g.Search
	foreign := false
	if err != nil {
		why := founding.OneLine(err)
		var text string
		if text, foreign = g.parseIncompatible(why); foreign {
			why = text
		}
		err = fmt.Errorf("joining any router by %s: %s", addr, explainClosedConnection(why))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.findings.JoinErr = err; err == nil {
		s.findings.Contacts++
	}
	if foreign {
		s.incompatibleAt = time.Now()
	}
}

// resolve looks up name in DNS, and returns host:port addresses. The default port is this member's gossip port.
func (g *Gossip) resolve(ctx context.Context, name string) ([]string, error) {
	host, port, err := net.SplitHostPort(name)
	if err != nil {
		host, port = strings.Trim(name, "[]"), strconv.Itoa(int(g.list.LocalNode().Port))
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	hosts, err := g.network.Resolve(ctx, host)
	if err == nil && len(hosts) == 0 {
		err = &net.DNSError{Name: host, IsNotFound: true}
	}
	if err != nil {
		return nil, fmt.Errorf("looking up the other routers: %w", lookupError(host, err))
	}
	hosts = sameFamily(g.list.LocalNode().Addr, hosts)
	addrs := make([]string, len(hosts))
	for i, h := range hosts {
		addrs[i] = net.JoinHostPort(h, port)
	}
	return addrs, nil
}

// lookupError removes varying parts, such as ports, from a DNS error.
func lookupError(host string, err error) error {
	var dns *net.DNSError
	if !errors.As(err, &dns) {
		return err
	}
	switch {
	case dns.IsNotFound:
		return fmt.Errorf("DNS has no address for %s", host)
	case dns.IsTimeout:
		return fmt.Errorf("DNS does not answer for %s", host)
	}
	return fmt.Errorf("DNS fails for %s: %s", host, dns.Err)
}

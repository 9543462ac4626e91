package login

import (
	"context"
	"hash/maphash"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/transport"
)

// Failed authentications are counted by address and claimed name. After some failures the answer to
// the next one is delayed. Successful authentications are never delayed, because many clients may
// share an address, behind a NAT or a load balancer, and a name. Only while many failures are being
// delayed, all clients with the same address and name wait shortly before they are challenged. That
// slows down parallel guesses as well.

const (
	// undelayedFailures is how many failures are answered at once. The delay of the next one is
	// minLoginDelay, and doubles with each further one up to maxLoginDelay.
	undelayedFailures = 3
	minLoginDelay     = 250 * time.Millisecond
	maxLoginDelay     = 2 * time.Second
	// maxDelayedAnswers is how many answers are delayed before other clients wait, and
	// challengePause how long they wait.
	maxDelayedAnswers = 16
	challengePause    = 200 * time.Millisecond
	// failureTTL is the time after the last failure at which the count starts again.
	failureTTL = 10 * time.Minute
	// maxLoginSources bounds how many pairs of address and name are counted.
	maxLoginSources = 10_000
)

// loginSource identifies clients by address and claimed name. The name is hashed, since it may have
// any length.
type loginSource struct {
	network netip.Prefix // one address of IPv4, a /64 of IPv6
	name    uint64
}

type failureCount struct {
	failures int
	delayed  int // answers that are being delayed
	last     time.Time
}

// failedLogins counts recent failed authentications.
type failedLogins struct {
	seed maphash.Seed

	mu       sync.Mutex
	bySource map[loginSource]*failureCount
	total    uint64 // answers that were delayed
}

func newFailedLogins() *failedLogins {
	return &failedLogins{seed: maphash.MakeSeed(), bySource: map[loginSource]*failureCount{}}
}

// source returns the source of a client, or false on a Unix socket.
func (g *failedLogins) source(peer net.Addr, realm, authID string) (loginSource, bool) {
	network := transport.NetworkOf(peer)
	return loginSource{network, maphash.Comparable(g.seed, [2]string{realm, authID})}, network.IsValid()
}

// pause waits shortly while many failures of the same source are being delayed.
func (g *failedLogins) pause(ctx context.Context, who loginSource) {
	g.mu.Lock()
	count := g.bySource[who]
	crowded := count != nil && count.delayed >= maxDelayedAnswers
	g.mu.Unlock()
	if crowded {
		wait(ctx, challengePause)
	}
}

// add counts a failure and returns how long its answer is to be delayed, at most half of the time
// that is left of ctx. Call delay with the result.
func (g *failedLogins) add(ctx context.Context, who loginSource, now time.Time) time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	count := g.bySource[who]
	if count == nil {
		g.makeRoom(now)
		count = &failureCount{}
		g.bySource[who] = count
	}
	if now.Sub(count.last) > failureTTL {
		count.failures = 0
	}
	count.last = now
	if count.failures++; count.failures <= undelayedFailures {
		return 0
	}
	g.total++
	delay := min(minLoginDelay<<min(count.failures-undelayedFailures-1, 10), maxLoginDelay)
	if end, ok := ctx.Deadline(); ok {
		delay = min(delay, max(0, end.Sub(now)/2))
	}
	return delay
}

// delay blocks for the delay of a failure.
func (g *failedLogins) delay(ctx context.Context, who loginSource, d time.Duration) {
	if d <= 0 {
		return
	}
	g.mu.Lock()
	count := g.bySource[who]
	if count != nil {
		count.delayed++
	}
	g.mu.Unlock()
	wait(ctx, d)
	if count != nil {
		g.mu.Lock()
		count.delayed--
		g.mu.Unlock()
	}
}

// makeRoom removes expired sources when there are many. If that is not enough, it removes the least
// recent one of a sample. Called with mu held.
func (g *failedLogins) makeRoom(now time.Time) {
	if len(g.bySource) < maxLoginSources {
		return
	}
	const some = 64
	var quiet loginSource
	var last time.Time
	seen := 0
	for who, count := range g.bySource {
		if now.Sub(count.last) > failureTTL {
			delete(g.bySource, who)
		} else if last.IsZero() || count.last.Before(last) {
			quiet, last = who, count.last
		}
		if seen++; seen == some {
			break
		}
	}
	if len(g.bySource) >= maxLoginSources {
		delete(g.bySource, quiet)
	}
}

// delayed returns how many answers were delayed.
func (g *failedLogins) delayed() uint64 {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.total
}

func wait(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// Delayed returns how many answers were delayed.
func (g *Gate) Delayed() uint64 { return g.failedLogins.delayed() }

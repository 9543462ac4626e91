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

// Failed authentications are counted by client address and claimed authid. After a few failures, further refusals are
// delayed. Successful authentications are not delayed, because many clients may share an authid and, behind a NAT or a load
// balancer, an address. There is one exception, which slows down parallel guesses: while many refusals are being delayed,
// all clients with the same address and authid wait briefly before they are challenged.

const (
	// undelayedFailures is how many failed log-ins from one source are refused at once. The next refusal is delayed by
	// minLoginDelay, and the delay doubles with each further failure, up to maxLoginDelay.
	undelayedFailures = 3
	minLoginDelay     = 250 * time.Millisecond
	maxLoginDelay     = 2 * time.Second
	// While maxDelayedAnswers refusals for one address and authid are being delayed, each new log-in with that address and
	// authid first waits for challengePause.
	maxDelayedAnswers = 16
	challengePause    = 200 * time.Millisecond
	// failureTTL is the time without a failed log-in after which a source's count of failures is reset.
	failureTTL = 10 * time.Minute
	// maxLoginSources is the most pairs of address and authid whose failed log-ins are tracked.
	maxLoginSources = 10_000
)

// loginSource identifies clients by their address and claimed authid. The authid is hashed, since it may have any length.
type loginSource struct {
	network    netip.Prefix // one address of IPv4, a /64 of IPv6
	authIDHash uint64
}

type failureCount struct {
	failures int
	delayed  int // the number of refusals that are being delayed now
	last     time.Time
}

// failedLogins counts recent failed authentications.
type failedLogins struct {
	seed maphash.Seed

	mu           sync.Mutex
	bySource     map[loginSource]*failureCount
	totalDelayed uint64 // the number of refusals that were delayed so far
}

func newFailedLogins() *failedLogins {
	return &failedLogins{seed: maphash.MakeSeed(), bySource: map[loginSource]*failureCount{}}
}

// source returns the key under which a client's failed log-ins are counted. It returns false for a client on a Unix socket.
func (l *failedLogins) source(peer net.Addr, realm, authID string) (loginSource, bool) {
	network := transport.NetworkOf(peer)
	return loginSource{network, maphash.Comparable(l.seed, [2]string{realm, authID})}, network.IsValid()
}

// pause slows down parallel guesses of a password. It sleeps briefly if many failed log-ins (maxDelayedAnswers) from the
// same address and authid are still waiting for their delayed refusals.
func (l *failedLogins) pause(ctx context.Context, who loginSource) {
	l.mu.Lock()
	count := l.bySource[who]
	crowded := count != nil && count.delayed >= maxDelayedAnswers
	l.mu.Unlock()
	if crowded {
		wait(ctx, challengePause)
	}
}

// add counts a failed log-in, and returns how long to delay the refusal: at most half of the time until the deadline of ctx.
// Pass the result to delay.
func (l *failedLogins) add(ctx context.Context, who loginSource, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	count := l.bySource[who]
	if count == nil {
		l.makeRoom(now)
		count = &failureCount{}
		l.bySource[who] = count
	}
	if now.Sub(count.last) > failureTTL {
		count.failures = 0
	}
	count.last = now
	if count.failures++; count.failures <= undelayedFailures {
		return 0
	}
	l.totalDelayed++
	delay := min(minLoginDelay<<min(count.failures-undelayedFailures-1, 10), maxLoginDelay)
	if end, ok := ctx.Deadline(); ok {
		delay = min(delay, max(0, end.Sub(now)/2))
	}
	return delay
}

// delay holds back the refusal of a failed log-in for d, or until ctx ends. Meanwhile it counts the refusal as pending for
// the given address and authid.
func (l *failedLogins) delay(ctx context.Context, who loginSource, d time.Duration) {
	if d <= 0 {
		return
	}
	l.mu.Lock()
	count := l.bySource[who]
	if count != nil {
		count.delayed++
	}
	l.mu.Unlock()
	wait(ctx, d)
	if count != nil {
		l.mu.Lock()
		count.delayed--
		l.mu.Unlock()
	}
}

// makeRoom frees an entry of bySource if that map is full. It removes the expired sources in a random sample or, if there
// are none, the source in the sample that failed least recently. Called with mu held.
func (l *failedLogins) makeRoom(now time.Time) {
	if len(l.bySource) < maxLoginSources {
		return
	}
	const sampleSize = 64
	var oldest loginSource
	var last time.Time
	seen := 0
	for who, count := range l.bySource {
		if now.Sub(count.last) > failureTTL {
			delete(l.bySource, who)
		} else if last.IsZero() || count.last.Before(last) {
			oldest, last = who, count.last
		}
		if seen++; seen == sampleSize {
			break
		}
	}
	if len(l.bySource) >= maxLoginSources {
		delete(l.bySource, oldest)
	}
}

// delayed returns how many refusals of log-ins were delayed so far.
func (l *failedLogins) delayed() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.totalDelayed
}

func wait(ctx context.Context, d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
}

// DelayedRefusals returns how many refusals of log-ins were delayed so far because of repeated failures.
func (g *Gate) DelayedRefusals() uint64 { return g.failedLogins.delayed() }

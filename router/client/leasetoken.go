package client

import (
	"crypto/rand"
	"sync"
)

// leaseToken lets a new session release the lease that an earlier session of the client has held. Package wampext describes
// the protocol.
type leaseToken struct {
	mu     sync.Mutex
	secret string
	// running counts the jobs under a lease, and latest is the largest term of any. No job runs in ended or an earlier term.
	running       int
	latest, ended uint64
}

// hold records that a lease was granted in term. Call release when its job has returned.
func (t *leaseToken) hold(term uint64) (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running++
	t.latest = max(t.latest, term)
	if term <= t.ended {
		t.ended = max(term, 1) - 1
	}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.running--
		if t.running == 0 {
			t.ended = t.latest
		}
	}
}

// addTo adds the token to the keyword arguments of a lease request.
func (t *leaseToken) addTo(arguments Kwargs) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.secret == "" {
		t.secret = rand.Text()
	}
	arguments["token"] = t.secret
	arguments["ended"] = t.ended
}

package access

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
)

// maxAnswers is how many answers are cached for a session.
const maxAnswers = 1000

// Cache holds the answers for one session. It is safe for concurrent use.
type Cache struct {
	mu      sync.Mutex
	answers map[Request]*Answer
	// drops counts the calls of Drop. It is written with mu held.
	drops atomic.Uint64
}

// Drop outdates all answers for the session, also those that are kept elsewhere or are still to come.
func (c *Cache) Drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.drops.Add(1)
	c.answers = nil
}

// Dropped reports whether Drop has outdated an answer, which may be nil.
func (c *Cache) Dropped(a *Answer) bool { return a != nil && a.drops != c.drops.Load() }

// Fill returns the new answer that ask returns, and stores it if the authorizer allows that.
func (c *Cache) Fill(q *Question, ask func() *Answer) *Answer {
	drops := c.drops.Load()
	a := ask()
	a.drops = drops
	c.Put(q, a)
	return a
}

// Get returns the authorizer's answer unless it has expired, or nil. See also [Authorizers.Current].
func (c *Cache) Get(by auth.Authorizer, r Request) *Answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.answers[r]; a != nil && a.By == by && (a.until.IsZero() || time.Now().Before(a.until)) {
		return a
	}
	return nil
}

// Put stores an answer if the authorizer allows that.
func (c *Cache) Put(q *Question, a *Answer) {
	if !a.cache {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.Dropped(a) {
		return
	}
	if c.answers == nil || len(c.answers) >= maxAnswers {
		c.answers = map[Request]*Answer{}
	}
	c.answers[q.Request] = a
}

package access

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
)

// maxAnswers is how many answers of authorizers are cached for a session.
const maxAnswers = 1000

// Cache holds the authorizers' answers for one session. It is safe for concurrent use.
type Cache struct {
	mu      sync.Mutex
	answers map[Request]*Answer
	// invalidations counts how often Drop has invalidated all of the session's authorizer answers. It is written with mu held.
	invalidations atomic.Uint64
}

// Drop invalidates all authorizer answers for the session, including answers stored outside the cache and answers to calls
// in progress.
func (c *Cache) Drop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.invalidations.Add(1)
	c.answers = nil
}

// Dropped reports whether the session's authorizer answers were invalidated after the answer a was requested. It returns
// false if a is nil.
func (c *Cache) Dropped(a *Answer) bool {
	return a != nil && a.sessionGeneration != c.invalidations.Load()
}

// Fill gets the authorizer's answer to q by calling the function ask, and returns it. It caches the answer if the authorizer
// allows caching.
func (c *Cache) Fill(q *Question, ask func() *Answer) *Answer {
	drops := c.invalidations.Load()
	a := ask()
	a.sessionGeneration = drops
	c.Put(q, a)
	return a
}

// Get returns the given authorizer's cached answer to the request r, or nil if there is none or it has expired. See also
// [Authorizers.Current].
func (c *Cache) Get(by auth.Authorizer, r Request) *Answer {
	c.mu.Lock()
	defer c.mu.Unlock()
	if a := c.answers[r]; a != nil && a.By == by && (a.expires.IsZero() || time.Now().Before(a.expires)) {
		return a
	}
	return nil
}

// Put caches a as the answer to q, if the authorizer allows caching.
func (c *Cache) Put(q *Question, a *Answer) {
	if !a.cacheable {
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

package access

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
)

// maxAnswers is how many answers are cached for a session.
const maxAnswers = 1000

// Cache holds the answers for one session. It is safe for concurrent use.
type Cache struct {
	mu      sync.Mutex
	answers map[Request]*Answer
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
	if c.answers == nil || len(c.answers) >= maxAnswers {
		c.answers = map[Request]*Answer{}
	}
	c.answers[q.Request] = a
}

package dealer

import (
	"maps"
	"sync"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// keyedCounter counts calls by a key.
type keyedCounter[K comparable] struct {
	mu     sync.Mutex
	counts map[K]int
}

func (c *keyedCounter[K]) add(key K, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts == nil {
		c.counts = map[K]int{}
	}
	c.counts[key] += n
	if c.counts[key] == 0 {
		delete(c.counts, key)
	}
}

func (c *keyedCounter[K]) all() map[K]int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.counts)
}

// Blocked returns, by URI, how many calls are waiting for memory. The connections of their callers are not read meanwhile.
func (d *Dealer) Blocked() map[string]int { return d.waitingForMemory.all() }

// Finishing returns how many invocations are open at callees that have unregistered, by registration.
func (d *Dealer) Finishing() map[wamp.ID]int { return d.openAfterUnregister.all() }

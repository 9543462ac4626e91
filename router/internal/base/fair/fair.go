// Package fair provides a lock and a queue that serve groups, such as realms, in round-robin order.
package fair

import "sync"

// Lock is a mutex that serves groups of goroutines in round-robin order. The next goroutine of a group waits for one holder
// from each other group, however many goroutines of those groups wait. Within a group, goroutines get the lock in the order
// of their arrival. The zero value is unlocked.
type Lock struct {
	mu   sync.Mutex
	held bool
	// waiting has a channel for each goroutine that waits. It is empty unless held is set.
	waiting Queues[chan struct{}]
}

// Lock acquires the lock on behalf of group.
func (l *Lock) Lock(group string) {
	l.mu.Lock()
	if !l.held {
		l.held = true
		l.mu.Unlock()
		return
	}
	turn := make(chan struct{})
	l.waiting.Push(group, turn)
	l.mu.Unlock()
	<-turn
}

// Unlock passes the lock to the next group.
func (l *Lock) Unlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if turn, ok := l.waiting.Pop(); ok {
		close(turn)
		return
	}
	l.held = false
}

package collections

import "sync"

// This file provides a lock and a queue that serve groups, such as realms, in round-robin order.

// FairLock is a mutex that serves groups of goroutines in round-robin order. The next goroutine of a group waits for one holder
// from each other group, however many goroutines of those groups wait. Within a group, goroutines get the lock in the order
// of their arrival. The zero value is unlocked.
type FairLock struct {
	mu   sync.Mutex
	held bool
	// waiting has a channel for each goroutine that waits. It is empty unless held is set.
	waiting FairQueues[chan struct{}]
}

// FairLock acquires the lock on behalf of group.
func (l *FairLock) Lock(group string) {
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
func (l *FairLock) Unlock() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if turn, ok := l.waiting.Pop(); ok {
		close(turn)
		return
	}
	l.held = false
}

package budget

import (
	"container/list"
	"sync"
)

// fairPermits is a semaphore at which realms take turns. The first waiter of a realm gets its permit after at most one waiter
// of each other realm, however many those have. Within a realm, waiters get their permits in the order of their arrival.
type fairPermits struct {
	mu sync.Mutex
	// free is the number of permits that are not in use. It is 0 while any goroutine waits.
	free int
	// turns holds a *realmWaiters for each realm that has waiters. The first one gets the next permit.
	turns list.List
	// byRealm has the same elements as turns.
	byRealm map[string]*list.Element
}

// realmWaiters holds the goroutines of one realm that wait for a permit.
type realmWaiters struct {
	realm string
	// waiters is never empty. Each mutex stays locked until its goroutine has a permit. Channels would not work, for the
	// reason given at Permits.
	waiters []*sync.Mutex
}

// acquire waits for a permit.
func (p *fairPermits) acquire(realm string) {
	if granted := p.takeOrEnqueue(realm); granted != nil {
		granted.Lock()
	}
}

// takeOrEnqueue takes a free permit and returns nil. If there is none, it returns a locked mutex, which release unlocks when
// it passes a permit to the caller.
func (p *fairPermits) takeOrEnqueue(realm string) *sync.Mutex {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.free > 0 {
		p.free--
		return nil
	}
	if p.byRealm == nil {
		p.byRealm = map[string]*list.Element{}
	}
	if p.byRealm[realm] == nil {
		p.byRealm[realm] = p.turns.PushBack(&realmWaiters{realm: realm})
	}
	granted := new(sync.Mutex)
	granted.Lock()
	own := p.byRealm[realm].Value.(*realmWaiters)
	own.waiters = append(own.waiters, granted)
	return granted
}

// release returns a permit of realm, and passes it to the next waiter if there is one.
func (p *fairPermits) release(realm string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// The realms that arrived while this permit was in use have already waited for realm once.
	if own := p.byRealm[realm]; own != nil {
		p.turns.MoveToBack(own)
	}
	turn := p.turns.Front()
	if turn == nil {
		p.free++
		return
	}
	next := turn.Value.(*realmWaiters)
	next.waiters[0].Unlock()
	next.waiters = next.waiters[1:]
	if len(next.waiters) > 0 {
		p.turns.MoveToBack(turn)
		return
	}
	p.turns.Remove(turn)
	delete(p.byRealm, next.realm)
}

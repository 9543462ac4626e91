package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
)

// A lost router causes a meta event for each of its registrations, and each event may have thousands of subscribers.
// Publishing them can take many seconds. A callee that becomes active gets no call until its own event is published. So
// realms take turns, and within a realm an event for a new active callee overtakes the others once it has waited too long.

const (
	// realmTimeSlice is how long the events of one realm are published before those of the next.
	realmTimeSlice = time.Millisecond
	// maxActivationDelay is how long the meta event for a new active callee waits behind other meta events before it
	// overtakes them.
	maxActivationDelay = 50 * time.Millisecond
)

// metaQueue passes meta events to one goroutine, without blocking the senders.
type metaQueue struct {
	wake chan struct{} // contains a token if events may be waiting

	mu sync.Mutex
	// byRealm and order hold the queues of the realms with an event that is waiting or being published. order is their
	// round-robin order, with the current realm first.
	byRealm       map[string]*realmEvents
	order         []*realmEvents
	reusableQueue *realmEvents // an emptied realm queue, kept to save an allocation
	lastSequence  uint64       // the sequence number of the item queued last
}

// realmEvents holds the queued meta events and callbacks of one realm.
type realmEvents struct {
	name               string
	otherEvents        fifo[metaItem]
	activeCalleeEvents fifo[activeCalleeEvent]
}

// metaItem is either a meta event, or a callback that runs after the earlier events are published.
type metaItem struct {
	sequence uint64
	event    control.MetaEvent
	callback func()
}

type activeCalleeEvent struct {
	metaItem
	queuedAt time.Time
}

func newMetaQueue() *metaQueue {
	return &metaQueue{wake: make(chan struct{}, 1), byRealm: map[string]*realmEvents{}}
}

func (q *metaQueue) add(events []control.MetaEvent) {
	if len(events) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	var realm *realmEvents
	for i := range events {
		e := &events[i]
		if realm == nil || realm.name != e.Realm {
			realm = q.realm(e.Realm)
		}
		q.lastSequence++
		if e.Kind == control.RegistrationActive {
			realm.activeCalleeEvents.push(activeCalleeEvent{metaItem{sequence: q.lastSequence, event: *e}, time.Now()})
		} else {
			realm.otherEvents.push(metaItem{sequence: q.lastSequence, event: *e})
		}
	}
}

// afterPublished arranges for f to be called once the currently queued events of the selected realms are published. f always
// runs on the goroutine that publishes them.
func (q *metaQueue) afterPublished(selected func(realm string) bool, f func()) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var realms []*realmEvents
	for _, realm := range q.order {
		if selected(realm.name) {
			realms = append(realms, realm)
		}
	}
	if len(realms) == 0 {
		realms = append(realms, q.realm(""))
	}
	left := len(realms) // needs no lock: only the publishing goroutine uses it from here on
	q.lastSequence++
	for _, realm := range realms {
		realm.otherEvents.push(metaItem{sequence: q.lastSequence, callback: func() {
			left--
			if left == 0 {
				f()
			}
		}})
	}
}

// realm returns the queue of the named realm. If there is none, it creates one and wakes the publishing goroutine. The
// caller must hold mu and add an item.
func (q *metaQueue) realm(name string) *realmEvents {
	if realm := q.byRealm[name]; realm != nil {
		return realm
	}
	realm := q.reusableQueue
	q.reusableQueue = nil
	if realm == nil {
		realm = &realmEvents{}
	}
	realm.name = name
	q.byRealm[name] = realm
	q.order = append(q.order, realm)
	select {
	case q.wake <- struct{}{}:
	default:
	}
	return realm
}

// serve calls publish for each event until ctx ends.
func (q *metaQueue) serve(ctx context.Context, publish func(*control.MetaEvent)) {
	var item metaItem
	for {
		select {
		case <-ctx.Done():
			return
		case <-q.wake:
		}
		for turn := time.Now(); ctx.Err() == nil && q.next(&item, &turn); item = (metaItem{}) {
			if item.callback != nil {
				item.callback()
			} else {
				publish(&item.event)
			}
		}
	}
}

// next pops the next event or callback into item, and returns false if there is none. Realms are served in time slices.
// sliceStart is when the current realm's slice began; next updates it when it moves on to another realm.
func (q *metaQueue) next(item *metaItem, sliceStart *time.Time) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for len(q.order) > 0 {
		realm := q.order[0]
		empty := realm.otherEvents.len()+realm.activeCalleeEvents.len() == 0
		if !empty && (len(q.order) == 1 || time.Since(*sliceStart) < realmTimeSlice) {
			*item = realm.pop()
			return true
		}
		q.order = slices.Delete(q.order, 0, 1)
		if empty {
			delete(q.byRealm, realm.name)
			q.reusableQueue = realm
		} else {
			q.order = append(q.order, realm)
		}
		*sliceStart = time.Now()
	}
	return false
}

func (r *realmEvents) pop() metaItem {
	if r.activeCalleeEvents.len() == 0 {
		return r.otherEvents.pop()
	}
	first := r.activeCalleeEvents.first()
	if r.otherEvents.len() > 0 && r.otherEvents.first().sequence < first.sequence && time.Since(first.queuedAt) < maxActivationDelay {
		return r.otherEvents.pop()
	}
	return r.activeCalleeEvents.pop().metaItem
}

// fifo is a queue that reuses its memory. The zero value is empty.
type fifo[T any] struct {
	items []T
	head  int // index of the oldest item that is still queued
}

func (f *fifo[T]) len() int  { return len(f.items) - f.head }
func (f *fifo[T]) first() *T { return &f.items[f.head] }

func (f *fifo[T]) push(item T) {
	if len(f.items) == cap(f.items) && f.head > len(f.items)/2 {
		n := copy(f.items, f.items[f.head:])
		clear(f.items[n:])
		f.items = f.items[:n]
		f.head = 0
	}
	f.items = append(f.items, item)
}

func (f *fifo[T]) pop() T {
	item := f.items[f.head]
	clear(f.items[f.head : f.head+1])
	f.head++
	if f.len() == 0 {
		f.items = f.items[:0]
		f.head = 0
		if cap(f.items) > maxIdleCapacity {
			f.items = nil
		}
	}
	return item
}

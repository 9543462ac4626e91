package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	bubbleRealm = "realm1"
	// bubbleRotated is the procedure whose round-robin order is checked.
	bubbleRotated = "com.rotate"
)

// bubbleLoad generates the client load: callees and callers at every replica, and short-lived registrations.
type bubbleLoad struct {
	b    *bubble
	stop func() // ends the load, and waits for its goroutines
	ctx  context.Context
	wg   sync.WaitGroup

	mu       sync.Mutex
	rng      *rand.Rand
	sessions wamp.ID
	fresh    int
	calls    []*bubbleCall
	rotation judge.Rotation
	// openFaults are the ongoing faults that have been reported to the rotation check.
	openFaults []history.Op
	// duringFault is true while a replica in faulty has a fault or the network is split. faultEpoch counts the changes of that
	// state, so that a call can detect a fault that began or ended while it was open.
	duringFault bool
	faultEpoch  int
	faulty      map[int]bool
	group       map[int]int
	// mustSucceed is true if calls of procedures with several callees must succeed even during faults.
	mustSucceed bool
	done        loadCounts
}

// loadCounts counts the operations of the load.
type loadCounts struct {
	Calls, Failed, Turns, Registrations, Fresh, Singles int
}

func newBubbleLoad(b *bubble) *bubbleLoad {
	ctx, cancel := context.WithCancel(context.Background())
	l := &bubbleLoad{
		b: b, ctx: ctx, rng: rand.New(rand.NewPCG(b.seed, 2)), faulty: map[int]bool{}, group: map[int]int{},
	}
	l.stop = func() {
		cancel()
		l.wg.Wait()
	}
	return l
}

// beginFault records a fault of these replicas. Calls and registrations that involve them may fail until endFaults is called.
func (l *bubbleLoad) beginFault(nodes ...*bubbleNode) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.duringFault = true
	l.faultEpoch++
	for _, n := range nodes {
		l.faulty[n.number] = true
		l.allowSkipping(n)
	}
}

// split records that the groups cannot reach one another.
func (l *bubbleLoad) split(groups ...[]*bubbleNode) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.duringFault = true
	l.faultEpoch++
	for i, g := range groups {
		for _, n := range g {
			l.group[n.number] = i
			if i > 0 {
				l.allowSkipping(n)
			}
		}
	}
}

// heal records the end of a split. The groups merge their rotations, so any callee may be skipped until endFaults is called.
func (l *bubbleLoad) heal() {
	live := l.b.live()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, n := range live {
		l.allowSkipping(n)
	}
	l.faultEpoch++
}

// endFaults records that all faults are over, so the guarantees apply without exception again.
func (l *bubbleLoad) endFaults() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.duringFault = false
	for _, op := range l.openFaults {
		op.End = l.now()
		l.rotation.Add(op)
	}
	l.openFaults = nil
	l.faultEpoch++
	clear(l.faulty)
	clear(l.group)
}

// requireSuccess requires all later calls of procedures with several callees to succeed, even during faults.
func (l *bubbleLoad) requireSuccess() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mustSucceed = true
}

func (l *bubbleLoad) randomBelow(n int) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rng.IntN(n)
}

// every calls do at random intervals around d, until the load or the node ends. n may be nil.
func (l *bubbleLoad) every(d time.Duration, n *bubbleNode, do func()) {
	l.wg.Go(func() {
		for {
			select {
			case <-time.After(d/2 + time.Duration(l.randomBelow(int(d)))):
			case <-l.ctx.Done():
				return
			}
			if n != nil && n.router.ended() {
				return
			}
			do()
		}
	})
}

// begin starts the cluster-wide load: the round-robin caller, new procedures, and contests for single registrations.
func (l *bubbleLoad) begin() {
	l.every(5*time.Millisecond, nil, l.callRotation)
	l.every(200*time.Millisecond, nil, l.newProcedure)
	l.every(500*time.Millisecond, nil, l.raceSingleRegistration)
}

// serve starts the clients of a replica once it is ready.
func (l *bubbleLoad) serve(n *bubbleNode) {
	l.wg.Go(func() {
		for !n.Joined() {
			select {
			case <-time.After(10 * time.Millisecond):
			case <-l.ctx.Done():
				return
			}
			if n.router.ended() {
				return
			}
		}
		for uri, invoke := range map[string]registry.Policy{
			bubbleRotated: registry.RoundRobin, "com.first": registry.First, "com.last": registry.Last, "com.random": registry.Random,
			fmt.Sprintf("com.own%d", n.number): registry.First,
		} {
			l.wg.Go(func() { l.keepRegistered(n, uri, invoke) })
		}
		l.every(20*time.Millisecond, n, func() { l.callRandomProcedure(n) })
	})
}

// killClients ends the clients of a replica abruptly. For an orderly shutdown, see leave.
func (l *bubbleLoad) killClients(n *bubbleNode) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n.router.end()
	for _, c := range n.router.callees() {
		l.rotation.Add(history.Op{Kind: history.Unregister, Callee: int64(c.session), Start: l.now(), End: l.now()})
	}
}

func (l *bubbleLoad) leave(n *bubbleNode) {
	n.router.close()
	n.router.open.Wait()
	for _, c := range n.router.callees() {
		c.close()
		n.CloseSession(c.session)
	}
	for n.router.busy() {
		time.Sleep(time.Millisecond)
	}
	time.Sleep(20 * time.Millisecond) // Give the replica time to send the last answers.
}

// keepRegistered registers a callee, and retries after each refusal.
func (l *bubbleLoad) keepRegistered(n *bubbleNode, uri string, invoke registry.Policy) {
	for l.ctx.Err() == nil && !n.router.ended() {
		if _, err := l.register(n, uri, invoke); err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// register registers a procedure for a new session. It returns an error if the cluster refuses or does not answer.
func (l *bubbleLoad) register(n *bubbleNode, uri string, invoke registry.Policy) (*bubbleCallee, error) {
	l.mu.Lock()
	l.sessions++
	c := &bubbleCallee{router: n.router, session: l.sessions}
	l.mu.Unlock()
	n.router.add(c)
	done := make(chan error, 2)
	start := l.now()
	n.Realm(bubbleRealm).Register(Registration{URI: uri, Invoke: invoke, Session: c.session, Callee: c}, func(_ wamp.ID, err error) {
		done <- err
	})
	select {
	case err := <-done:
		l.mu.Lock()
		l.done.Registrations++
		if err == nil && uri == bubbleRotated && !n.router.ended() {
			l.rotation.Add(history.Op{Kind: history.Register, Callee: int64(c.session), Replica: n.self.Replica, Start: start, End: l.now()})
		}
		l.mu.Unlock()
		if err != nil {
			c.close()
		}
		return c, err
	case <-n.router.over:
	case <-time.After(control.OwnerTimeout + 10*time.Second):
		l.b.failf("%s: registering %s got no answer", n.self.Replica, uri)
	}
	return c, errors.New("no answer")
}

// unregister ends a session.
func (l *bubbleLoad) unregister(c *bubbleCallee, n *bubbleNode) {
	c.close()
	if !n.router.ended() {
		n.CloseSession(c.session)
	}
}

// newProcedure registers a new procedure, and calls it from every replica as soon as the registration is confirmed.
func (l *bubbleLoad) newProcedure() {
	n := l.randomServingNode()
	if n == nil {
		return
	}
	l.mu.Lock()
	l.fresh++
	uri, invoke := fmt.Sprintf("com.fresh%d", l.fresh), registry.Policy(l.rng.IntN(5))
	l.mu.Unlock()
	c, err := l.register(n, uri, invoke)
	if err != nil {
		if l.healthyPair(n, n) && !l.hasFault() {
			l.b.failf("%s: a new procedure was refused: %v", n.self.Replica, err)
		}
		return
	}
	var all sync.WaitGroup
	for _, m := range l.b.live() {
		all.Go(func() {
			if !m.router.enter() {
				return
			}
			defer m.router.open.Done()
			before := l.healthyPair(m, n)
			call := l.call(m, uri)
			got, ok := call.wait()
			switch {
			case !ok || !before || !l.healthyPair(m, n) || got == strconv.Itoa(int(c.session)):
			case invoke == registry.RoundRobin && got == wamp.ErrCanceled && call.duringFault(l):
				// This error is allowed, because the fault may have hit the replica that owns the rotation.
			default:
				l.b.failf("%s (%s) was confirmed at %s; a call from %s was answered with %s; its list there is %v, here %v",
					uri, invoke, n.self.Replica, m.self.Replica, got, m.list(uri), n.list(uri))
			}
			l.mu.Lock()
			l.done.Fresh++
			l.mu.Unlock()
		})
	}
	all.Wait()
	if l.randomBelow(10) > 0 {
		l.unregister(c, n)
	}
}

// raceSingleRegistration registers the same single procedure at all replicas at once, and checks that it is not granted twice.
func (l *bubbleLoad) raceSingleRegistration() {
	l.mu.Lock()
	l.fresh++
	uri, startEpoch, duringFault := fmt.Sprintf("com.single%d", l.fresh), l.faultEpoch, l.duringFault
	l.mu.Unlock()
	var mu sync.Mutex
	var all sync.WaitGroup
	var at []*bubbleNode
	var won []*bubbleCallee
	for _, n := range l.b.live() {
		if !n.Joined() || !n.router.serving() {
			continue
		}
		all.Go(func() {
			if c, err := l.register(n, uri, registry.Single); err == nil {
				mu.Lock()
				at, won = append(at, n), append(won, c)
				mu.Unlock()
			}
		})
	}
	all.Wait()
	l.mu.Lock()
	faultFree := !duringFault && !l.duringFault && l.faultEpoch == startEpoch
	l.done.Singles++
	l.mu.Unlock()
	if faultFree && len(won) != 1 {
		l.b.failf("%s was granted %d times, want once", uri, len(won))
	}
	for i := range at {
		for j := range i {
			if l.healthyPair(at[i], at[j]) {
				l.b.failf("%s was granted at %s and at %s", uri, at[i].self.Replica, at[j].self.Replica)
			}
		}
		defer l.unregister(won[i], at[i])
	}
}

// randomServingNode returns a random serving replica, or nil if it finds none.
func (l *bubbleLoad) randomServingNode() *bubbleNode {
	live := l.b.live()
	for range 20 {
		if n := live[l.randomBelow(len(live))]; n.Joined() && n.router.serving() {
			return n
		}
	}
	return nil
}

func (l *bubbleLoad) hasFault() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.duringFault
}

// healthyPair reports whether two replicas reach each other and neither has a fault.
func (l *bubbleLoad) healthyPair(a, b *bubbleNode) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.faulty[a.number] && !l.faulty[b.number] && l.group[a.number] == l.group[b.number] && !a.router.ended() && !b.router.ended()
}

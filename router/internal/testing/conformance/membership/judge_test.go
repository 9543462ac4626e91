package membership_test

import (
	"errors"
	"fmt"
	"sync"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// beginFault records a fault of these routers. Calls and registrations that involve them may fail until endFaults is called.
func (l *load) beginFault(routers ...int) { l.addFault(l.faulty, routers) }

// split records that these routers and the others cannot reach one another.
func (l *load) split(routers ...int) { l.addFault(l.apart, routers) }

// heal records the end of a split. The sides merge their rotations, so any callee may be skipped until endFaults is called.
func (l *load) heal() {
	routers := l.c.Running()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.allowSkipping(routers)
}

func (l *load) addFault(set map[int]bool, routers []int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faultChanges++
	for _, router := range routers {
		set[router] = true
	}
	l.allowSkipping(routers)
}

// allowSkipping allows the rotation to skip the callees of these routers until endFaults is called. l.mu must be held.
func (l *load) allowSkipping(routers []int) {
	for _, router := range routers {
		op := history.Op{Kind: history.Trouble, Replica: name(router), Start: l.now(), End: history.Never}
		l.troubles = append(l.troubles, op)
		l.rotation.Add(op)
	}
}

// endFaults records that all faults are over, so the guarantees apply without exception again.
func (l *load) endFaults() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, op := range l.troubles {
		op.End = l.now()
		l.rotation.Add(op)
	}
	l.troubles = nil
	l.faultChanges++
	clear(l.faulty)
	clear(l.apart)
}

// requireSuccess requires all later calls of procedures with several callees to succeed, even during faults.
func (l *load) requireSuccess() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mustSucceed = true
}

// watchFaults returns a function that reports whether there has been a fault at any time since this call.
func (l *load) watchFaults() (hadFault func() bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	changes := l.faultChanges
	return func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.faultChanges != changes || len(l.faulty)+len(l.apart) > 0
	}
}

// healthyPair reports whether the routers of two clients reach each other and neither has a fault.
func (l *load) healthyPair(a, b *clients) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	healthy := func(at *clients) bool { return !l.faulty[at.router] && !isClosed(at.callee.Done()) }
	return healthy(a) && healthy(b) && l.apart[a.router] == l.apart[b.router]
}

// callExpectingResult makes a call, and checks that it fails only without a callee or because of a fault.
func (l *load) callExpectingResult(at *clients, uri string) (callee int64, err error) {
	callees := len(l.list(uri).callees)
	hadFault := l.watchFaults()
	callee, err = l.call(at, uri)
	l.mu.Lock()
	mustSucceed := l.mustSucceed && callees > 1
	l.mu.Unlock()
	if err != nil && !errors.Is(err, errNoAnswer) && (mustSucceed || callees > 0 && !hadFault()) {
		l.c.failf("%s called %s, which has %d callees, and got %v, want a result", name(at.router), uri, callees, err)
	}
	return callee, err
}

// callRandomProcedure calls a lasting procedure, and checks that the callee answers which its policy selects.
func (l *load) callRandomProcedure(at *clients) {
	running := l.c.Running()
	uri := [...]string{"com.first", "com.last", "com.random", ownProcedure(running[l.randomBelow(len(running))])}[l.randomBelow(4)]
	before := l.list(uri)
	hadFault := l.watchFaults()
	got, err := l.callExpectingResult(at, uri)
	if err != nil || hadFault() || uri == "com.random" || before.pending > 0 || l.list(uri).changes != before.changes {
		return
	}
	var want int64
	switch {
	case len(before.callees) == 0:
	case uri == "com.last":
		want = before.callees[len(before.callees)-1].number
	default:
		want = before.callees[0].number
	}
	if got != want {
		l.c.failf("%s called %s: callee %d answered, want %d", name(at.router), uri, got, want)
	}
}

// callRotation makes the next call of the rotated procedure, and records it for judgeRotation. During a split, all these calls
// are made on one side.
func (l *load) callRotation() {
	at := l.randomClients()
	l.mu.Lock()
	skips := at == nil || l.apart[at.router]
	l.mu.Unlock()
	if skips {
		return
	}
	op := history.Op{Kind: history.Call, Start: l.now()}
	op.Callee, _ = l.callExpectingResult(at, rotated)
	l.mu.Lock()
	defer l.mu.Unlock()
	op.End = l.now()
	l.rotation.Add(op)
}

// judgeRotation checks that the rotation was exact. The load must have stopped.
func (l *load) judgeRotation() {
	l.rotation.Finish()
	faults := l.rotation.Faults()
	for _, fault := range faults.First {
		l.c.failf("the round-robin order was violated: %v", fault)
	}
	l.c.t.Logf("%d routers, seed %d: %d turns of the rotation", l.c.Size(), l.c.seed, faults.Answered)
}

// callNewProcedure registers a new procedure, and calls it from every router as soon as the registration is confirmed.
func (l *load) callNewProcedure() {
	home := l.randomClients()
	if home == nil {
		return
	}
	uri := fmt.Sprint("com.fresh", l.nextSerial())
	invoke := [...]string{"single", "roundrobin", "random", "first", "last"}[l.randomBelow(5)]
	hadFault := l.watchFaults()
	registered, err := l.register(home, uri, invoke)
	if err != nil {
		if !hadFault() {
			l.c.failf("%s: a new procedure was refused: %v", name(home.router), err)
		}
		return
	}
	var all sync.WaitGroup
	for _, at := range l.serving() {
		all.Go(func() {
			wasHealthy := l.healthyPair(at, home)
			hadFault := l.watchFaults()
			got, err := l.call(at, uri)
			switch {
			case got == registered.number, errors.Is(err, errNoAnswer), !wasHealthy, !l.healthyPair(at, home):
			case invoke == "roundrobin" && wamptest.URI(err) == wamp.ErrCanceled && hadFault():
				// This error is allowed, because the fault may have hit the router that owns the rotation.
			default:
				l.c.failf("%s (%s) was confirmed at %s; a call from %s got %d, %v, want %d",
					uri, invoke, name(home.router), name(at.router), got, err, registered.number)
			}
		})
	}
	all.Wait()
	if l.randomBelow(10) > 0 {
		l.unregister(registered)
	}
}

// raceSingleRegistration registers the same single procedure at all routers at once, and checks that it is not granted twice.
func (l *load) raceSingleRegistration() {
	uri := fmt.Sprint("com.single", l.nextSerial())
	hadFault := l.watchFaults()
	var mu sync.Mutex
	var winners []callee
	var all sync.WaitGroup
	serving := l.serving()
	for _, at := range serving {
		all.Go(func() {
			registered, err := l.register(at, uri, "single")
			if err == nil {
				mu.Lock()
				defer mu.Unlock()
				winners = append(winners, registered)
			}
		})
	}
	all.Wait()
	if !hadFault() && len(serving) > 0 && len(winners) != 1 {
		l.c.failf("%s was granted %d times, want once", uri, len(winners))
	}
	for i, winner := range winners {
		for _, other := range winners[:i] {
			if l.healthyPair(winner.at, other.at) {
				l.c.failf("%s was granted at %s and at %s", uri, name(winner.at.router), name(other.at.router))
			}
		}
	}
	for _, winner := range winners {
		l.unregister(winner)
	}
}

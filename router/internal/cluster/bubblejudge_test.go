package cluster

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// callRandomProcedure calls a random procedure from a replica, and checks that the right callee answers.
func (l *bubbleLoad) callRandomProcedure(n *bubbleNode) {
	if !n.router.enter() {
		return
	}
	defer n.router.open.Done()
	live := l.b.live()
	other := live[l.randomBelow(len(live))]
	uri := [...]string{"com.first", "com.last", "com.random", fmt.Sprintf("com.own%d", other.number)}[l.randomBelow(4)]
	before := n.list(uri)
	call := l.call(n, uri)
	got, ok := call.wait()
	if !ok {
		return
	}
	l.mu.Lock()
	if call.failed {
		l.done.Failed++
	}
	mustSucceed := l.mustSucceed && len(before) > 1
	l.mu.Unlock()
	duringFault := call.duringFault(l)
	if call.failed && (mustSucceed || !duringFault && len(before) > 0) {
		l.b.failf("%s called %s, which has %d callees, and got %s, want a result", n.self.Replica, uri, len(before), got)
	}
	if call.failed || duringFault || uri == "com.random" {
		return
	}
	// If the callee list changed during the call, either version of it may have been used.
	after := n.list(uri)
	if slices.Equal(before, after) && chosen(uri, before) != got {
		l.b.failf("%s called %s: session %s answered, want the callee that the policy selects from %v", n.self.Replica, uri, got, before)
	}
}

func chosen(uri string, list []registry.CalleeInfo) string {
	if len(list) == 0 {
		return wamp.ErrNoSuchProcedure
	}
	at := 0
	if uri == "com.last" {
		at = len(list) - 1
	}
	return strconv.Itoa(int(list[at].Session))
}

func (n *bubbleNode) list(uri string) []registry.CalleeInfo {
	p, _ := n.Procedure(registry.ProcedureKey{Realm: bubbleRealm, URI: uri})
	return p.Callees
}

// callRotation makes the next call of the only caller of com.rotate, and records it for the rotation check.
func (l *bubbleLoad) callRotation() {
	n := l.randomServingNode()
	if n == nil || !l.firstGroup(n) || !n.router.enter() {
		return
	}
	defer n.router.open.Done()
	callees := len(n.list(bubbleRotated))
	op := history.Op{Kind: history.Call, Start: l.now()}
	call := l.call(n, bubbleRotated)
	got, ok := call.wait()
	duringFault := call.duringFault(l)
	l.mu.Lock()
	defer l.mu.Unlock()
	if ok && !call.failed {
		op.Callee, _ = strconv.ParseInt(got, 10, 64)
	} else {
		l.done.Failed++
		if ok && callees > 0 && (!duringFault || l.mustSucceed && callees > 1) {
			l.b.failf("%s called %s, which has %d callees, and got %s, want a result", n.self.Replica, bubbleRotated, callees, got)
		}
	}
	op.End = l.now()
	l.rotation.Add(op)
}

// now returns the current time in the unit of history.Op.
func (l *bubbleLoad) now() int64 { return int64(time.Since(l.b.start)) }

// firstGroup reports whether a replica is on the same side of a split as the caller of com.rotate.
func (l *bubbleLoad) firstGroup(n *bubbleNode) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.group[n.number] == 0
}

// allowSkipping allows the rotation to skip the callees of a replica until endFaults is called. The caller must hold l.mu.
func (l *bubbleLoad) allowSkipping(n *bubbleNode) {
	op := history.Op{Kind: history.Trouble, Replica: n.self.Replica, Start: l.now(), End: history.Never}
	l.openFaults = append(l.openFaults, op)
	l.rotation.Add(op)
}

// unanswered counts the open calls at replicas that still run.
func (l *bubbleLoad) unanswered() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.calls {
		if c.Open() && !c.at.router.ended() {
			n++
		}
	}
	return n
}

// judge checks that each call got exactly one answer, and that the rotation was exact. Call it after the calls have had time to end.
func (l *bubbleLoad) judge() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.calls {
		c.mu.Lock()
		if c.answers != 1 && (c.answers != 0 || !c.at.router.ended()) {
			l.b.failf("%s called %s and got %d answers, want 1", c.at.self.Replica, c.uri, c.answers)
		}
		c.mu.Unlock()
	}
	l.rotation.Finish()
	faults := l.rotation.Faults()
	for _, fault := range faults.First {
		l.b.failf("the round-robin order was violated: %v", fault)
	}
	l.done.Turns = int(faults.Answered)
	l.b.t.Logf("%d nodes, seed %d, %v: %+v", len(l.b.nodes), l.b.seed, time.Since(l.b.start).Round(time.Millisecond), l.done)
}

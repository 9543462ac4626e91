package simulation

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/flaw"
)

// simFaults holds the mean interval of each kind of fault. Zero disables the fault. Each seed enables only some kinds, because one
// fault can hide the effects of another.
type simFaults struct {
	crash, silent, join, storm, leave, rolling time.Duration
	sever, pause, slow, oneWay, split, flap    time.Duration
	longStep                                   time.Duration
	// silence is set only by the test in silence_test.go.
	silence time.Duration
	// starve is set only by the tests in starved_test.go.
	starve time.Duration
	// replace and resetAll are set only by the tests in majorityfaults_test.go.
	replace, resetAll time.Duration
	// The following faults are enabled only by withBrokenNetwork.
	stop, sizeLimit, resets, outage, delay, narrow time.Duration
}

// randomFaults picks the faults of a seed.
func (w *simCluster) randomFaults() (t simFaults) {
	s := w.net
	for _, f := range []struct {
		mean *time.Duration
		once int // on average, one of this many seeds enables the fault
		is   time.Duration
	}{
		{&t.crash, 2, 2 * time.Second},
		{&t.silent, 4, 4 * time.Second},
		{&t.join, 3, 2 * time.Second},
		{&t.storm, 5, 5 * time.Second},
		{&t.leave, 3, 3 * time.Second},
		{&t.rolling, 6, 2 * time.Second},
		{&t.sever, 2, 800 * time.Millisecond},
		{&t.pause, 3, 2 * time.Second},
		{&t.slow, 4, 2 * time.Second},
		{&t.oneWay, 4, 2 * time.Second},
		{&t.split, 3, 3 * time.Second},
		{&t.flap, 6, 3 * time.Second},
		{&t.longStep, 4, 2 * time.Second},
	} {
		if s.oneIn(f.once) {
			*f.mean = f.is
		}
	}
	if w.net.quorum > 0 { // a cluster in Majority mode has a fixed size
		t.join, t.storm = 0, 0
	}
	return t
}

// scheduleFaults schedules the faults of t until end.
func (w *simCluster) scheduleFaults(t simFaults, end time.Time) {
	for _, f := range []struct {
		mean time.Duration
		do   func()
	}{
		{t.crash, func() { w.crashRandomRouter(false) }}, {t.silent, func() { w.crashRandomRouter(true) }},
		{t.join, func() { w.addRouters(1) }}, {t.storm, func() { w.addRouters(2 + w.net.random.IntN(3)) }},
		{t.leave, w.drainRandomRouter}, {t.sever, w.severRandomLink}, {t.pause, w.pauseRandomRouter}, {t.slow, w.slowDownRandomRouter},
		{t.oneWay, w.cutRandomLinkOneWay}, {t.split, w.splitRandomly}, {t.flap, w.flapRandomSplit}, {t.longStep, w.blockRandomStateMachine},
		{t.starve, w.starveRandomRouter}, {t.stop, w.stopRandomConnection}, {t.sizeLimit, w.limitSizeOnRandomLink}, {t.resets, w.resetRandomLinkRepeatedly},
		{t.outage, w.isolateRandomRouter}, {t.delay, w.delayRandomLink}, {t.narrow, w.throttleRandomLink},
		{t.silence, w.silenceRandomCallee}, {t.replace, w.pauseUntilReplaced}, {t.resetAll, w.resetAllLinksOfRandomRouter},
	} {
		if f.mean > 0 {
			w.repeatRandomly(f.mean, end, f.do)
		}
	}
	if t.rolling > 0 {
		w.net.after(w.net.randomDuration(0, t.rolling), func() { w.restartInTurn(end) })
	}
}

// canLoseRouter reports whether enough members are ready for another one to be removed.
func (w *simCluster) canLoseRouter() bool { return len(w.readyRouters()) > max(2, w.size/2) }

func (w *simCluster) crashRandomRouter(silent bool) {
	if !w.canLoseRouter() {
		return
	}
	n := w.randomReadyRouter()
	if n == nil {
		return
	}
	if silent {
		w.stats.SilentCrashes++
	} else {
		w.stats.Crashes++
	}
	w.kill(n, silent)
	if !w.net.oneIn(4) || w.net.quorum > 0 {
		w.restart(n, w.net.randomDuration(50*time.Millisecond, 3*time.Second))
	}
}

// kill ends a member, and with it its sessions.
func (w *simCluster) kill(n *simNode, silent bool) {
	w.net.crash(n, silent)
	n.died = w.net.now
	w.killed(n)
}

func (w *simCluster) endSessions(n *simNode) {
	for _, s := range slices.Clone(w.sessions[n]) {
		s.end()
	}
	w.watchDeath(n)
}

// restart starts a new run of an ended member's replica after a delay.
func (w *simCluster) restart(n *simNode, after time.Duration) {
	w.net.after(after, func() {
		if n.restartedAs == nil {
			w.stats.Restarts++
			n.restartedAs = w.startAs(n)
		}
	})
}

// addRouters starts members of new replicas.
func (w *simCluster) addRouters(n int) {
	for range n {
		if len(w.net.runningMembers()) < w.size+3 {
			w.stats.Joins++
			w.start()
		}
	}
}

// drainRandomRouter drains a member as a rolling restart does.
func (w *simCluster) drainRandomRouter() {
	if n := w.randomIdleRouter(); n != nil && w.canLoseRouter() {
		w.leave(n, func() {
			if w.net.quorum > 0 {
				w.restart(n, w.net.randomDuration(50*time.Millisecond, time.Second))
			}
		})
	}
}

func (w *simCluster) leave(n *simNode, then func()) {
	if n.m.State == control.Draining {
		return
	}
	w.stats.Leaves++
	w.net.note("drain %s", n.id)
	n.step((*control.Machine).Drain)
	w.draining(n)
	deadline := w.net.now.Add(3 * time.Second)
	var wait func()
	wait = func() {
		if !n.m.Drained() && w.net.now.Before(deadline) {
			n.later(10*time.Millisecond, wait)
			return
		}
		n.gentle = true
		w.kill(n, false)
		then()
	}
	n.later(100*time.Millisecond, wait)
}

// restartInTurn restarts the members one after the other.
func (w *simCluster) restartInTurn(end time.Time) {
	w.stats.RollingRestarts++
	todo := w.readyRouters()
	var next func()
	next = func() {
		if len(todo) == 0 || !w.net.now.Before(end) {
			return
		}
		n := todo[0]
		todo = todo[1:]
		if n.dead || n.paused || n.isBusy() || n.m.State != control.Ready {
			next()
			return
		}
		w.leave(n, func() {
			w.net.after(w.net.randomDuration(50*time.Millisecond, 500*time.Millisecond), func() {
				n.restartedAs = w.startAs(n)
				var wait func()
				wait = func() {
					if n.restartedAs.dead || n.restartedAs.m.State == control.Ready {
						next()
					} else if w.net.now.Before(end) {
						w.net.after(20*time.Millisecond, wait)
					}
				}
				wait()
			})
		})
	}
	next()
}

func (w *simCluster) severRandomLink() {
	if a, b := w.randomReadyRouter(), w.randomReadyRouter(); a != nil && a != b && w.net.sever(a, b) {
		w.stats.Severed++
	}
}

// pauseRandomRouter stops a process for a time between 0.1 and 10 s, shorter ones more often.
func (w *simCluster) pauseRandomRouter() {
	n := w.randomIdleRouter()
	if n == nil || n.starved {
		return
	}
	w.stats.Pauses++
	n.pause()
	w.net.after(time.Duration(float64(100*time.Millisecond)*math.Pow(100, w.net.random.Float64())), n.wake)
}

// blockRandomStateMachine keeps the state machine of a member busy for 0.1 to 3 s.
func (w *simCluster) blockRandomStateMachine() {
	if n := w.randomIdleRouter(); n != nil {
		w.stats.LongSteps++
		n.keepBusy(time.Duration(float64(100*time.Millisecond)*math.Pow(30, w.net.random.Float64())), simBusyMode(w.net.random.IntN(3)))
	}
}

func (w *simCluster) slowDownRandomRouter() {
	n := w.randomIdleRouter()
	if n == nil || n.slow > 0 {
		return
	}
	w.stats.Slow++
	n.slow = w.net.randomDuration(time.Millisecond, 200*time.Millisecond)
	n.slowest = max(n.slowest, n.slow)
	w.net.note("%s is slow: %v", n.id, n.slow)
	w.net.after(w.net.randomDuration(300*time.Millisecond, 3*time.Second), func() {
		n.slow = 0
		w.net.recordDisturbance(n)
	})
	// A slow member's heartbeats are late too, so it and its peers may briefly consider each other silent.
	for _, o := range w.readyRouters() {
		if l := o.links[n.id]; l != nil && w.net.oneIn(3) {
			w.reportSlowLinkSilent(l)
			w.reportSlowLinkSilent(l.rev)
		}
	}
}

func (w *simCluster) reportSlowLinkSilent(l *simLink) {
	l.from.later(w.net.randomDuration(0, time.Second), func() {
		if l.from.links[l.to.id] != l || l.masked || l.from.slow+l.to.slow == 0 {
			return
		}
		l.reportSilence()
		l.from.later(w.net.randomDuration(0, 100*time.Millisecond), func() {
			if l.from.links[l.to.id] == l && !l.masked {
				if !l.good.IsZero() { // a link with another fault stays bad
					l.good = w.net.now
					l.rev.good = w.net.now
				}
				l.from.step(func(m *control.Machine) { m.SetLinkSilent(l.to.id, false) })
			}
		})
	})
}

// simCut is a set of directed network paths that drop all packets for a while.
type simCut struct {
	ways []simWay
	part map[*simNode]int // the side of each member, in a split
	of   int              // the number of sides
}

// applyCutFor applies a cut for d, but not beyond the end of the fault phase.
func (w *simCluster) applyCutFor(c *simCut, d time.Duration) {
	for _, way := range c.ways {
		w.net.addPacketDrops(way.from, way.to, 1)
	}
	w.cuts = append(w.cuts, c)
	w.net.updateLinks()
	w.net.declareUnreachableDead()
	w.net.at(minTime(w.net.now.Add(d), w.end), func() {
		w.net.note("the cut is over")
		w.cuts = slices.DeleteFunc(w.cuts, func(o *simCut) bool { return o == c })
		for _, way := range c.ways {
			w.net.addPacketDrops(way.from, way.to, -1)
		}
		w.net.updateLinks()
		if !flaw.Is(flaw.NoRejoin) {
			w.net.rejoin(50*time.Millisecond, 2*time.Second)
		}
	})
}

// assignToSplitSide puts a member that starts during a split on one of its sides.
func (w *simCluster) assignToSplitSide(n *simNode) {
	for _, c := range w.cuts {
		if c.part == nil {
			continue
		}
		c.part[n] = w.net.random.IntN(c.of)
		w.net.note("%s starts in part %d", n.id, c.part[n])
		for _, o := range w.net.runningMembers() {
			if part, ok := c.part[o]; ok && part != c.part[n] {
				for _, way := range []simWay{{n, o}, {o, n}} {
					w.net.addPacketDrops(way.from, way.to, 1)
					c.ways = append(c.ways, way)
				}
			}
		}
	}
}

func minTime(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func (w *simCluster) cutRandomLinkOneWay() {
	a, b := w.randomReadyRouter(), w.randomReadyRouter()
	if a == nil || a == b {
		return
	}
	w.stats.OneWay++
	w.net.note("packets from %s to %s vanish", a.id, b.id)
	w.applyCutFor(&simCut{ways: []simWay{{a, b}}}, w.net.randomDuration(200*time.Millisecond, 5*time.Second))
}

// splitRandomly splits the cluster into two or three parts.
func (w *simCluster) splitRandomly() {
	w.stats.Splits++
	w.applyCutFor(w.randomSplit(2+w.net.random.IntN(2)), w.net.randomDuration(200*time.Millisecond, 6*time.Second))
}

func (w *simCluster) randomSplit(parts int) *simCut {
	live := w.net.runningMembers()
	part := map[*simNode]int{}
	c := &simCut{part: part, of: parts}
	said := ""
	for _, n := range live {
		part[n] = w.net.random.IntN(parts)
		said += fmt.Sprintf(" %s:%d", n.id, part[n])
	}
	w.net.note("split:%s", said)
	for _, a := range live {
		for _, b := range live {
			if part[a] != part[b] {
				c.ways = append(c.ways, simWay{a, b})
			}
		}
	}
	return c
}

// flapRandomSplit splits and heals the network several times in a row.
func (w *simCluster) flapRandomSplit() {
	w.stats.Flaps++
	c := w.randomSplit(2)
	w.flap(c, 3+w.net.random.IntN(6), w.net.randomDuration(50*time.Millisecond, 1500*time.Millisecond))
}

func (w *simCluster) flap(c *simCut, times int, every time.Duration) {
	if times == 0 || !w.net.now.Before(w.end) {
		return
	}
	w.applyCutFor(c, every)
	w.net.after(every+w.net.randomDuration(every/2, every+every/2), func() { w.flap(c, times-1, every) })
}

// endFaults ends slowness, pauses and the loss of list changes. The other faults end by themselves.
func (w *simCluster) endFaults() {
	w.net.note("all is calm")
	for _, n := range w.net.runningMembers() {
		if n.slow != 0 { // skip the other members, since disturbed would delay their heartbeats
			n.slow = 0
			w.net.recordDisturbance(n)
		}
		n.wake()
	}
	if w.net.loses > 0 {
		w.net.loses = 0
		w.net.spreadVersions()
	}
}

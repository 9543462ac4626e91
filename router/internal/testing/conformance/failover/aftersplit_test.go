package failover_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// In a split, the cut-off router makes its own standby active, in a larger term. When the split ends, that instance yields, and the
// instance that stayed active on the other side needs a still larger term.

// splitBriefly cuts a replica off for long enough that it makes its own standby active.
func (f *fenced) splitBriefly(replica int) {
	f.c.Split(replica)
	time.Sleep(3 * time.Second)
	f.c.Heal()
	f.c.Settle()
}

// expectTermAbove checks that an instance serves svc.a in a larger term than the given one.
func (f *fenced) expectTermAbove(name string, old uint64) {
	f.t.Helper()
	term := f.expectServedBy(name, "svc.a")
	if term <= old {
		f.t.Errorf("after %v, %s serves in term %d, want a term above %d", f.elapsed(), name, term, old)
	}
}

func TestShortCallsAndStreamsContinueWhileTheTermChangesAfterASplit(t *testing.T) {
	withFenced(t, "first", routertest.AllSides+routertest.Service("svc", "failover: {finishWithin: 4s}"), func(t *testing.T, f *fenced) {
		f.start(0, "a").offerStream("svc.watch")
		f.start(1, "b").offerStream("svc.watch")
		time.Sleep(2 * time.Second)
		old := f.expectServedBy("a", "svc.a")
		stream := f.openStream(2, "svc.watch")
		stop := f.startLoad()

		f.splitBriefly(1)
		time.Sleep(5 * time.Second)
		f.expectTermAbove("a", old)
		expectWaitAtMost(t, stop(), 500*time.Millisecond)

		time.Sleep(8 * time.Second) // Outlast three times finishWithin, after which other handovers end a stream.
		expectStreamOpen(t, stream)
	})
}

// A long call finishes before the active instance gets its new term after a split. A fenced database would refuse the writes of the
// long call once a call in a larger term has begun.
func TestActiveInstanceGetsANewTermAfterASplitOnlyOnceItsLongCallHasFinished(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	withFenced(t, "first", routertest.AllSides+routertest.Service("svc", ""), func(t *testing.T, f *fenced) {
		job := f.start(0, "a", "svc.a", "svc.b", "svc.long").runJob("svc.a", 0)
		f.start(1, "b", "svc.a", "svc.b", "svc.long")
		time.Sleep(2 * time.Second)
		old := f.expectServedBy("a", "svc.a")
		stop := f.startLoad()
		f.c.Split(1)
		time.Sleep(8 * time.Second) // Wait for the lease of instance a to expire, so that b becomes active.
		long := f.startCall("svc.long", 15*time.Second)
		time.Sleep(time.Second) // A call counts as long once it is a second old.
		f.c.Heal()
		f.c.Settle()

		time.Sleep(5 * time.Second)
		job.expectTerm(old)
		time.Sleep(5 * time.Second)
		long.expectAnswerFrom("a")
		time.Sleep(2 * time.Second)
		f.expectTermAbove("a", old)
		expectWaitAtMost(t, stop(), 500*time.Millisecond)
	})
}

func TestActiveInstanceGetsANewTermAfterASplitEvenIfAnOpenStreamPostponesFailback(t *testing.T) {
	service := routertest.Service("svc", "failover: {prefer: [east], failbackAfter: 1s, finishWithin: 2s}")
	withFenced(t, "first", routertest.AllSides+service, func(t *testing.T, f *fenced) {
		f.start(0, "west").offerStream("svc.watch")
		time.Sleep(time.Second)
		stream := f.openStream(2, "svc.watch")
		time.Sleep(time.Second)
		f.start(2, "east").offerStream("svc.watch")
		f.start(1, "north").offerStream("svc.watch")
		time.Sleep(3 * time.Second)
		old := f.expectServedBy("west", "svc.a")

		f.splitBriefly(1)
		time.Sleep(3 * time.Second)
		f.expectTermAbove("west", old)
		expectStreamOpen(t, stream)
	})
}

// After a split, every preferred instance waits for failbackAfter again. That includes east-1, which was the standby of east-0 on
// the cut-off router for longer than failbackAfter.
func TestFailbackDelayRestartsForAllPreferredInstancesAfterASplit(t *testing.T) {
	withFenced(t, "first", routertest.AllSides+routertest.Service("svc", "failover: {prefer: ['east-*'], failbackAfter: 10s}"), func(_ *testing.T, f *fenced) {
		f.start(1, "west")
		time.Sleep(time.Second)
		f.start(0, "east-0")
		f.start(0, "east-1")
		f.c.Split(0)
		time.Sleep(30 * time.Second)
		f.c.Heal()
		f.c.Settle()

		time.Sleep(5 * time.Second)
		f.expectServedBy("west", "svc.a")
		f.expectAnswerWithin("east-0", 7*time.Second)
	})
}

package broker

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestCrashCausesOneGapNotice(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, f *reader) {
		before, other := f.at, c.readFrom("")
		a.emit(1)
		a.accept("h.t", 2)
		a.setLinks(false, b, c)
		for range 20 { // further membership changes must not postpone the gap notice
			advanceTime(time.Second)
			b.MembersChanged()
			c.MembersChanged()
		}
		f.want("1 gap")
		other.want("1 gap")
		for _, r := range []*replica{c, startReplica(a.t, "d1", 10, b, c)} {
			r.readFrom(before).want("gap 1")
			r.readFrom(f.at).want("")
		}

		// The restart of replica a causes a second gap notice, because a may have accepted more events between its disconnection and
		// its crash.
		startReplica(a.t, "a2", 10, b, c)
		advanceTime(time.Second)
		f.want("gap")
		advanceTime(time.Minute)
		f.want("")
	})
}

func TestCrashIsReportedBeforeItsWitnessesLeave(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, f *reader) {
		a.setLinks(false, b, c)
		d := startReplica(a.t, "d1", 10, b, c)
		b.Leave()
		d.readFrom(f.at).want("gap")
	})
}

func TestLeavingCausesAGapNoticeOnlyIfEventsAreMissing(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, f *reader) {
		a.emit(1)
		a.Leave()
		a.setLinks(false, b, c)
		next := startReplica(a.t, "a2", 10, b, c)
		advanceTime(time.Minute)
		f.want("1")

		c.accept("h.t", 2)
		c.Leave()
		c.setLinks(false, next, b)
		advanceTime(time.Minute)
		f.want("gap")
		if b.MembersChanged(); len(b.peerTracker.peers) != 1 {
			a.t.Errorf("tracked peers = %v, want only the one that has not left", b.peerTracker.peers)
		}
	})
}

func TestShortSplitCausesNoGapNotice(t *testing.T) {
	withReplicas(t, 10, func(a, b, c *replica, f *reader) {
		a.emit(1)
		advanceTime(time.Hour)
		a.setLinks(false, b, c)
		a.emit(2)
		advanceTime(peerAbsenceTimeout - time.Second)
		a.setLinks(true, b, c)
		startReplica(a.t, "d1", 10, a, b, c)
		advanceTime(time.Minute)
		f.want("1 2")
	})
}

// During a long partition, a client's position can lose its entry for an unreachable router, and then appears to include that
// router's event. The client must still get the event or a gap notice.
func TestLongSplitWithManyOrigins(t *testing.T) {
	for _, limit := range []int{100, 1} {
		t.Run(fmt.Sprint("limit ", limit), func(t *testing.T) {
			withReplicas(t, limit, func(a, b, c *replica, _ *reader) {
				a.setLinks(false, b, c)
				advanceTime(time.Minute)
				f := b.readFrom("")
				a.emit(1)
				for i := range 10 {
					b.mesh.Publish(startReplica(a.t, fmt.Sprint(i), 1).accept("h.other", 2))
				}
				b.setLinks(true, c)
				advanceTime(time.Hour)
				f.SendPosition(wamp.Exact, "h.t")
				f.read()
				moved := a.readFrom(f.at)
				moved.want("")
				a.accept("h.other", 3)
				a.setLinks(true, b)
				if moved.read(); len(moved.got) == 0 {
					a.t.Error("the client got neither the event nor a gap notice")
				}
			})
		})
	}
}

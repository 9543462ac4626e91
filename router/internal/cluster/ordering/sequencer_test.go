package ordering

import (
	"maps"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/idle"
)

// stoppedClock never runs a timer.
type stoppedClock struct{}

func (stoppedClock) Now() time.Time { return time.Time{} }

func (stoppedClock) AfterFunc(time.Duration, func()) {}

// An order marker wakes only the calls that wait for it. A paused owner delays thousands of calls, and a router that checked all of
// them for each marker would never catch up.
func TestMarkWakesOnlyTheCallsThatLackIt(t *testing.T) {
	const here, paused, other = 1, 2, 3
	self := &registry.Member{Hash: here}
	k := NewSequencer(self, &registry.Table{}, stoppedClock{}, new(atomic.Uint64))
	for _, hash := range []uint64{paused, other} {
		m := &registry.Member{Hash: hash}
		m.Connected.Store(true)
		k.table.Members.Store(hash, m)
	}
	var released []uint64
	deliver := func(number uint64, marks ...wire.OrderMarkerID) {
		var behind wire.OrderMarkers
		for _, m := range marks {
			behind = behind.With(m)
		}
		err := k.Deliver(self, behind, number, func(bool) (func(), error) {
			return func() { released = append(released, number) }, nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	arrives := func(through, number uint64, want ...uint64) {
		t.Helper()
		released = nil
		k.OnMarker(k.table.Member(through), wire.OrderMarker{Number: number, Origin: here})
		if !slices.Equal(released, want) {
			t.Errorf("order marker %d releases %v, want %v", number, released, want)
		}
	}
	through := func(owner, number uint64) wire.OrderMarkerID {
		return wire.OrderMarkerID{To: owner, Forwarded: true, Number: number}
	}
	deliver(14, through(paused, 9))
	// Clear the markers that this call awaits. If the sequencer checks the call too early, it then releases the call
	// and the test fails.
	k.delayed[route{here, paused}][0].awaitedMarkers = ""
	deliver(13, through(paused, 5))
	deliver(12, through(other, 4), through(paused, 5))
	deliver(11, through(other, 4))
	arrives(other, 4, 11)
	arrives(paused, 5, 12, 13)
	arrives(paused, 9, 14)
}

// countingLink counts the frames that are sent on it.
type countingLink struct {
	idle.Link
	frames int
}

func (*countingLink) Version() int { return member.CurrentProtocol }

func (l *countingLink) Send(*wire.Frame) bool {
	l.frames++
	return true
}

// If an order marker overtakes its call, the marker is sent again after the call. That happens when a queue sends
// another call of the session after the session's reader has called BeginSend, but before it has sent its frame.
func TestMarkAheadOfItsCallIsRepeated(t *testing.T) {
	k := NewSequencer(&registry.Member{Hash: 1}, &registry.Table{}, stoppedClock{}, new(atomic.Uint64))
	marks := &countingLink{}
	var link registry.Link = marks
	owner := &registry.Member{Hash: 2}
	owner.Link.Store(&link)
	var s Session
	k.BeginSend(&s, owner, 0)
	k.RecordLocalCall(&s)
	s.FinishSend()
	k.RecordLocalCall(&s)
	k.RecordLocalCall(&s)
	if marks.frames != 2 {
		t.Errorf("%d order markers were sent, want one ahead of the call and one behind it", marks.frames)
	}
}

func TestMarkersOfARemovedRouterAreForgotten(t *testing.T) {
	const here, removed, other = 1, 2, 3
	table := &registry.Table{}
	for _, hash := range []uint64{here, removed, other} {
		table.Members.Store(hash, &registry.Member{Hash: hash})
	}
	seq := NewSequencer(table.Member(here), table, stoppedClock{}, new(atomic.Uint64))
	seq.OnMarker(table.Member(other), wire.OrderMarker{Number: 4, Origin: here})
	seq.OnMarker(table.Member(other), wire.OrderMarker{Number: 5, Origin: removed})
	seq.OnMarker(table.Member(removed), wire.OrderMarker{Number: 6, Origin: other})

	table.Members.Delete(uint64(removed))
	seq.ForgetRemovedRouters()

	if want := (map[route]uint64{{here, other}: 4}); !maps.Equal(seq.latestMarkers, want) {
		t.Errorf("the markers are %v, want %v", seq.latestMarkers, want)
	}
}

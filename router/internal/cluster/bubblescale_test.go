package cluster

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// A large cluster forms, and removes ten members that fail at the same time.
func TestBubbleManyMembers(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	members := testrun.ByLevel(22, 22, 60)
	inBubble(t, 5, func(b *bubble) {
		for len(b.nodes) < members {
			b.add()
		}
		start := time.Now()
		b.awaitSettled(30 * time.Second)
		t.Logf("%d members are one cluster after %v", members, time.Since(start))
		b.load.begin()
		time.Sleep(time.Second)
		live := b.live()
		lost := live[len(live)-10:]
		b.load.beginFault(lost...)
		for _, n := range lost {
			b.kill(n, true)
		}
		took := b.awaitSettled(5 * time.Second)
		t.Logf("ten that fell silent at once are gone after %v", took)
		b.load.endFaults()
		time.Sleep(time.Second)
		b.awaitSettled(time.Second)
	})
}

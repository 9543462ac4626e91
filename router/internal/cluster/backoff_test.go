package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// The pause of a backoff grows, up to maxPause, while the goroutine wakes up late. It shrinks to the minimum when
// wake-ups are on time again.
func TestBackoffFollowsTheProcessors(t *testing.T) {
	t.Parallel()
	var p backoff
	for range 4 {
		p.adapt(3 * time.Millisecond)
	}
	if p.next != 24*time.Millisecond {
		t.Errorf("pause after four late wake-ups = %v, want 24ms", p.next)
	}
	for range 4 {
		p.adapt(time.Second)
	}
	if p.next != maxPause {
		t.Errorf("the pause is %v, want %v at most", p.next, maxPause)
	}
	for range 40 {
		p.adapt(overloadedSchedulingDelay)
	}
	if p.next >= minPause {
		t.Errorf("pause after 40 timely wake-ups = %v, want less than %v", p.next, minPause)
	}
}

// On an idle replica, each pause takes minPause. A pause ends at once when the node's context is canceled.
func TestBackoffOfAnIdleReplica(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var p backoff
		began := time.Now()
		for range 10 {
			p.pause(t.Context())
		}
		if took := time.Since(began); took != 10*minPause {
			t.Errorf("ten pauses took %v, want %v", took, 10*minPause)
		}
		ended, end := context.WithCancel(t.Context())
		end()
		p.next = maxPause
		began = time.Now()
		p.pause(ended)
		if took := time.Since(began); took != 0 {
			t.Errorf("a pause with a canceled context took %v, want 0", took)
		}
	})
}

package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// The pause grows while the goroutine wakes up late, stays below maxPause, and shrinks to the minimum when wake-ups are on time again.
func TestBackoffFollowsTheProcessors(t *testing.T) {
	t.Parallel()
	var p backoff
	for range 4 {
		p.adapt(3 * time.Millisecond)
	}
	if p.next != 24*time.Millisecond {
		t.Errorf("after four late ends the pause is %v", p.next)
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
		t.Errorf("the pause is still %v", p.next)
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
			t.Errorf("ten pauses took %v", took)
		}
		ended, end := context.WithCancel(t.Context())
		end()
		p.next = maxPause
		began = time.Now()
		p.pause(ended)
		if took := time.Since(began); took != 0 {
			t.Errorf("the pause went on for %v after the end", took)
		}
	})
}

package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// Pauses grow while the goroutine wakes up late, stay bounded, and shrink to the shortest when it does not.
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

// Without other work a pause is the shortest, and it ends with the node.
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

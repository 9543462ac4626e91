package collections

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

func TestGroupsTakeTurnsAtALock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lock FairLock
		var order []string
		var all sync.WaitGroup
		lock.Lock("a")
		for _, name := range []string{"a1", "a2", "a3", "b1", "b2", "c1"} {
			all.Go(func() {
				lock.Lock(name[:1])
				defer lock.Unlock()
				order = append(order, name)
			})
			synctest.Wait()
		}
		lock.Unlock()
		all.Wait()
		if want := []string{"a1", "b1", "c1", "a2", "b2", "a3"}; !slices.Equal(order, want) {
			t.Errorf("the lock was held by %v, want %v", order, want)
		}
		lock.Lock("d") // synctest reports a deadlock if the lock is still held
	})
}

func TestRemovedItemsLeaveTheRotation(t *testing.T) {
	var q FairQueues[string]
	for _, item := range []string{"a1", "a2x", "a3", "a4x", "b1x", "c1"} {
		q.Push(item[:1], item)
	}
	removed := q.Remove(func(item string) bool { return strings.HasSuffix(item, "x") })
	if want := []string{"a2x", "a4x", "b1x"}; !slices.Equal(removed, want) {
		t.Errorf("removed %v, want %v", removed, want)
	}
	var left []string
	for !q.Empty() {
		item, _ := q.Pop()
		left = append(left, item)
	}
	if want := []string{"a1", "c1", "a3"}; !slices.Equal(left, want) {
		t.Errorf("left %v, want %v", left, want)
	}
}

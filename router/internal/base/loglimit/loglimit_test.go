package loglimit

import (
	"testing"
	"time"
)

func TestLimit(t *testing.T) {
	var l Limit
	now := time.Now()
	for i := range 3 * PerSecond {
		if ok, leftOut := l.Take(now); ok != (i < PerSecond) || leftOut != 0 {
			t.Fatalf("line %d: %v, %d left out", i, ok, leftOut)
		}
	}
	for _, want := range []int{2 * PerSecond, 0} {
		if ok, leftOut := l.Take(now.Add(time.Second)); !ok || leftOut != want {
			t.Errorf("a second later: %v, %d left out, want %d", ok, leftOut, want)
		}
	}
}

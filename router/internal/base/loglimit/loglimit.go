// Package loglimit limits the rate of log lines that clients can cause.
package loglimit

import (
	"sync"
	"time"
)

// PerSecond is how many lines a [Limit] allows in one second.
const PerSecond = 10

// Limit limits the rate of one kind of log line. The zero value is ready to use. It is safe for
// concurrent use.
type Limit struct {
	mu      sync.Mutex
	second  time.Time // start of the current second
	lines   int
	leftOut int
}

// Take reports whether a line may be logged at now, and how many were left out since the last one.
func (l *Limit) Take(now time.Time) (ok bool, leftOut int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.second) >= time.Second {
		l.second, l.lines = now, 0
	}
	if l.lines >= PerSecond {
		l.leftOut++
		return false, 0
	}
	l.lines++
	leftOut, l.leftOut = l.leftOut, 0
	return true, leftOut
}

// Package loglimit limits the rate of log lines that clients can cause.
package loglimit

import (
	"context"
	"log/slog"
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

// Log writes a line unless the rate limit is reached. It calls attributes only for a line that it writes, so a flood costs
// little. If lines were suppressed, the next written line gives their number in the attribute leftOut. A nil logger writes
// nothing.
func (l *Limit) Log(log *slog.Logger, level slog.Level, message string, attributes func() []any) {
	ok, leftOut := l.take(time.Now())
	if !ok || log == nil {
		return
	}
	all := attributes()
	if leftOut > 0 {
		all = append(all, "leftOut", leftOut)
	}
	log.Log(context.Background(), level, message, all...)
}

// Warn writes a warning unless the limit is reached. Each of its lines has the attribute leftOut, also if that is 0.
func (l *Limit) Warn(log *slog.Logger, message string, attributes ...any) {
	if ok, leftOut := l.take(time.Now()); ok {
		log.Warn(message, append(attributes, "leftOut", leftOut)...)
	}
}

// take reports whether a line may be logged at now, and how many were left out since the last one.
func (l *Limit) take(now time.Time) (ok bool, leftOut int) {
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

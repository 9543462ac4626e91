package client

import (
	"log/slog"
	"sync"
	"time"
)

const (
	// refusalInterval is the least time between two lines about the refused arguments of one procedure.
	refusalInterval = 10 * time.Second
	// maxRefusalText is the most characters of an error in such a line. The error can quote the caller's value.
	maxRefusalText = 300
)

// refusalLog logs the arguments that one procedure refuses, at a rate that callers cannot raise.
type refusalLog struct {
	mu   sync.Mutex
	next time.Time
	// omitted counts the refusals since the last line.
	omitted int
}

func (l *refusalLog) write(uri string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if now.Before(l.next) {
		l.omitted++
		return
	}
	text := []rune(err.Error())
	slog.Warn("WAMP handler refused its arguments", "uri", uri, "error", string(text[:min(len(text), maxRefusalText)]), "omitted", l.omitted)
	l.next = now.Add(refusalInterval)
	l.omitted = 0
}

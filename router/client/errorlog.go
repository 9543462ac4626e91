package client

import (
	"log/slog"
	"sync"
	"time"
)

const (
	// errorLogInterval is the minimum time between two lines of an errorLog.
	errorLogInterval = 10 * time.Second
	// maxErrorText is the number of characters to which a logged error is truncated. The error can quote a caller's value of any
	// length.
	maxErrorText = 300
)

// errorLog logs errors of one kind. It is rate-limited, so that callers or an outage cannot flood the log.
type errorLog struct {
	mu   sync.Mutex
	next time.Time
	// omitted counts the errors that were suppressed since the last log line.
	omitted int
}

func (l *errorLog) write(message, uri string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if now.Before(l.next) {
		l.omitted++
		return
	}
	text := []rune(err.Error())
	slog.Warn(message, "uri", uri, "error", string(text[:min(len(text), maxErrorText)]), "omitted", l.omitted)
	l.next = now.Add(errorLogInterval)
	l.omitted = 0
}

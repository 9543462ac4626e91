package client

import (
	"log/slog"
	"sync"
	"time"
)

const (
	// refusalInterval is the minimum time between two log lines about invalid arguments for one procedure.
	refusalInterval = 10 * time.Second
	// maxRefusalText is the number of characters to which a logged argument error is truncated. The error can quote a
	// caller's value of any length.
	maxRefusalText = 300
)

// refusalLog logs the calls of one procedure whose arguments do not decode. It is rate-limited, so that callers cannot flood
// the log.
type refusalLog struct {
	mu   sync.Mutex
	next time.Time
	// omitted counts the errors that were suppressed since the last log line.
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

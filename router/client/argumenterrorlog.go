package client

import (
	"log/slog"
	"sync"
	"time"
)

const (
	// argumentErrorLogInterval is the minimum time between two log lines about invalid arguments for one procedure.
	argumentErrorLogInterval = 10 * time.Second
	// maxArgumentErrorText is the number of characters to which a logged argument error is truncated. The error can quote a
	// caller's value of any length.
	maxArgumentErrorText = 300
)

// argumentErrorLog logs the calls of one procedure whose arguments do not decode. It is rate-limited, so that callers cannot flood
// the log.
type argumentErrorLog struct {
	mu   sync.Mutex
	next time.Time
	// omitted counts the errors that were suppressed since the last log line.
	omitted int
}

func (l *argumentErrorLog) write(uri string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	if now.Before(l.next) {
		l.omitted++
		return
	}
	text := []rune(err.Error())
	slog.Warn("WAMP handler refused its arguments", "uri", uri, "error", string(text[:min(len(text), maxArgumentErrorText)]), "omitted", l.omitted)
	l.next = now.Add(argumentErrorLogInterval)
	l.omitted = 0
}

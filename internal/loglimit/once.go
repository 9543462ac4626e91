package loglimit

import (
	"strings"
	"sync"
	"time"
)

// maxRemembered is how many logged pairs of message and name a [Once] remembers.
const maxRemembered = 256

// Once lets a message be logged only once for each name that clients supply, such as the name of an option. The zero value
// is ready to use. It is safe for concurrent use.
type Once struct {
	mu     sync.Mutex
	logged map[line]bool
	limit  Limit
}

type line struct{ message, name string }

// First reports whether the message should be logged now, because it has not been logged for name yet. If the log rate
// exceeds a [Limit], it returns false and leaves the message to be logged at its next occurrence. The set of logged messages
// is cleared when it is full, so that a client that keeps sending new names cannot suppress the messages about other names.
func (o *Once) First(message, name string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.logged[line{message, name}] {
		return false
	}
	if ok, _ := o.limit.take(time.Now()); !ok {
		return false
	}
	if o.logged == nil || len(o.logged) == maxRemembered {
		o.logged = map[line]bool{}
	}
	o.logged[line{message, strings.Clone(name)}] = true
	return true
}

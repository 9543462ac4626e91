package loglimit

import (
	"strings"
	"sync"
	"time"
)

// maxRemembered is how many lines a [Once] remembers.
const maxRemembered = 256

// Once remembers the lines that are logged once for each name that a client has used, such as that of an option. The
// zero value is ready to use. It is safe for concurrent use.
type Once struct {
	mu     sync.Mutex
	logged *map[line]bool // a pointer keeps the released types that contain a Once comparable
	limit  Limit
}

type line struct{ message, name string }

// First reports whether a line is to be logged now. A line beyond the rate of a [Limit] is logged when it occurs again.
// A full table begins anew, so that a client with ever new names cannot silence the lines about others.
func (o *Once) First(message, name string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.logged != nil && (*o.logged)[line{message, name}] {
		return false
	}
	if ok, _ := o.limit.take(time.Now()); !ok {
		return false
	}
	if o.logged == nil || len(*o.logged) == maxRemembered {
		o.logged = &map[line]bool{}
	}
	(*o.logged)[line{message, strings.Clone(name)}] = true
	return true
}

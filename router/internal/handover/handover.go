// Package handover defines what the cluster needs from the dealer to change the active callee without overlap.
package handover

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee is a session with registrations.
type Callee interface {
	// Unfinished returns the unanswered invocations of a registration, including those from before an
	// UNREGISTER. It leaves out calls that ended for their callers before the given time.
	Unfinished(registration wamp.ID, ended time.Time) Work
}

// Caller is a call of a session.
type Caller interface {
	// Serving reports whether the session has an open invocation, which may have caused the call.
	Serving() bool
}

// Work describes unanswered invocations of one session.
type Work struct {
	// Oldest and Newest are their smallest and largest ids, or 0.
	Oldest, Newest wamp.ID
	// Calling reports that one of them began before the handover, and that the session waits for a call of its own.
	Calling bool
}

// Done reports whether there are no invocations.
func (w Work) Done() bool { return w.Newest == 0 }

// Add adds the invocations of o.
func (w *Work) Add(o Work) {
	if w.Done() {
		*w = o
	} else if !o.Done() {
		*w = Work{min(w.Oldest, o.Oldest), max(w.Newest, o.Newest), w.Calling || o.Calling}
	}
}

package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee is a local session with registrations. A handover inspects and ends its calls, so that the old and the new active
// callee never run calls at once.
type Callee interface {
	registry.CalleeHandle
	// UnfinishedOf returns the unanswered invocations of all registrations for which selects returns true. It omits an
	// invocation whose caller stopped waiting before the time in ended.
	UnfinishedOf(selects func(match wamp.Match, uri string) bool, ended time.Time) Work
	// Disconnected reports whether the session has ended, and the client did not ask for that with GOODBYE.
	Disconnected() bool
	// EndStreams interrupts the given invocations, and sends their callers an error that contains reason.
	EndStreams(invocations []wamp.ID, reason string)
	// GiveUpStream reports to users that a handover has stopped waiting for a stream. It ends the stream after the given
	// delay, or at once if the delay is not positive. If reelects is true, the session stands for election again, and the
	// stream ends only if the session is a standby by then. A later call for the same stream replaces the deadline.
	GiveUpStream(call longcalls.Call, after time.Duration, reelects bool)
	// SlowProcedures returns the slow procedures whose calls delay a change of the active callee. A procedure is slow if
	// each of its last two calls lasted at least longcalls.MaxQuickDuration, and the longer one at least the given duration.
	SlowProcedures(took time.Duration) []longcalls.Procedure
	// AwaitGap sets whether a registration briefly accepts no calls after a long call has ended. Without that pause, a
	// handover would never find the callee idle while a caller makes one long call after another.
	AwaitGap(awaits bool)
	// NoteDelay reports to users that a call has delayed a handover, or is ended by it.
	NoteDelay(call longcalls.Call)
}

// EndedByPolicy is the reason for ending a call whose duringHandover is End.
const EndedByPolicy = "the call was ended by a handover, as duringHandover: End declares: make it again"

// Rules tells the election of the active callee which procedures are optional, and which roles may register them. It is
// immutable.
type Rules interface {
	// Optional reports whether an instance may become active without having registered the procedure.
	Optional(realm string, match wamp.Match, uri string) bool
	// MayRegister reports whether a role might be allowed to register a procedure. It returns false if the role is forbidden
	// to, regardless of what an authorizer would answer.
	MayRegister(realm, role string, match wamp.Match, uri string) bool
	// Owners returns the roles that have a permission to register with exactly this pattern. Wider permissions are ignored.
	Owners(realm string, match wamp.Match, uri string) []string
}

// Work describes the unanswered invocations of one session that a handover waits for: those whose duringHandover is Wait.
type Work struct {
	// Oldest and Newest are the smallest and the largest id of the unanswered invocations, or 0 if there are none.
	Oldest, Newest wamp.ID
	// Calling is true if an unanswered invocation began before the handover, and the session is itself waiting for the
	// result of a call.
	Calling bool
	// Awaited is true if the session is itself waiting for a call to one of the procedures being handed over. It may be true
	// even if Done returns true.
	Awaited bool
	// Waiting lists the URIs of the session's own open calls to the procedures being handed over, except for calls that were
	// delivered to the session itself.
	Waiting []string
	// HasTerm is true if an unanswered invocation was sent with a term, the number that grows with each change of the active
	// instance.
	HasTerm bool
	// Long lists the open invocations that a handover treats as long: they are at least 250 ms old, or their procedure's
	// recent calls were slow. HasShort is true if there are other invocations.
	Long     []longcalls.Call
	HasShort bool

	// Ending and Overlapping list the invocations whose duringHandover is End and Overlap, respectively. The fields above
	// exclude these invocations.
	Ending, Overlapping []wamp.ID
	// OverlapsLong is true if an invocation that may outlast the handover (duringHandover: Overlap) has been open for at
	// least 250 ms, and so is considered long.
	OverlapsLong bool
	Gap          longcalls.Gap
}

// Streams returns the ids of the invocations in w.Long that have progressive results.
func (w Work) Streams() (ids []wamp.ID) {
	for _, call := range w.Long {
		if call.Stream {
			ids = append(ids, call.ID)
		}
	}
	return ids
}

// Done reports whether no invocation is left for the handover to wait for.
func (w Work) Done() bool { return w.Newest == 0 }

// Add merges the invocations of o into w. If both have invocations, the result keeps only Oldest, Newest, Calling and
// HasTerm.
func (w *Work) Add(o Work) {
	if w.Done() {
		*w = o
	} else if !o.Done() {
		*w = Work{Oldest: min(w.Oldest, o.Oldest), Newest: max(w.Newest, o.Newest), Calling: w.Calling || o.Calling, HasTerm: w.HasTerm || o.HasTerm}
	}
}

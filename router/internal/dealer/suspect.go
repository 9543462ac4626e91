package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A poison call ends the session of each callee that gets it, by crashing the callee or by exceeding the size limit of its
// library. An idempotent call is resent, so it would bring down one callee after another.
//
// When a callee's session ends, its router marks at most one of the open calls as the suspect, in the details of the answer
// that reports the loss. The caller's router counts these marks, and stops resending the call after a few. Calls that were
// merely open at the same time, or lost with a router, are not suspected. This is a heuristic, so it does not override a
// declared maxAttempts.

// disconnectCause is the reason why a call may have ended the session of its callee.
type disconnectCause string

const (
	// causeOversizedCall means that the call may have exceeded the callee's size limit. It applies to the largest recently
	// delivered call, if that reaches largeCall.
	causeOversizedCall disconnectCause = "size"
	// causeCrash means that the call may have crashed the callee. It applies to the oldest open call, if that was
	// delivered just before the session ended.
	causeCrash disconnectCause = "crash"

	disconnectCauseDetail = "_suspect"
)

const (
	// largeCall is the payload size from which a client library may refuse a call. The smallest common limit is 64 KiB.
	largeCall = 32 << 10
	// A call is suspected of having ended its callee's session only if the session ends soon after the delivery: within
	// oversizeDisconnectWindow for a large call, which needs time to arrive, or within crashWindow for a crash.
	oversizeDisconnectWindow = 10 * time.Second
	crashWindow              = time.Second

	// A call is given up once it is suspected of having ended maxSuspectedCrashes callee sessions, or maxOversizeDisconnects if the
	// cause is its size. Two callees that are stopped at the same moment look like two crashes, so a suspected crash gets
	// one more attempt.
	maxOversizeDisconnects = 2
	maxSuspectedCrashes    = 3
	// lastAttemptDelay is the delay before the last attempt of a call that is suspected of crashing its callees. By then,
	// callees that are stopped together have gone, and crashed callees have had time to restart.
	lastAttemptDelay = time.Second
)

// details encodes c as the details of an error answer, from which the caller's router learns that the call may have ended
// its callee's session.
func (c disconnectCause) details() wamp.Dict {
	return wamp.MustDict(wamp.CBOR, map[string]any{disconnectCauseDetail: string(c)})
}

// takeDisconnectCause removes disconnectCauseDetail from the answer for a lost call, and returns its value. It returns "" if the call is
// not suspected of having ended its callee's session.
func takeDisconnectCause(a *calls.Answer) disconnectCause {
	found, ok := a.Details.Str(disconnectCauseDetail)
	if !ok {
		return ""
	}
	s := causeCrash
	if disconnectCause(found) == causeOversizedCall {
		s = causeOversizedCall
	}
	a.Details = wamp.Dict{}
	return s
}

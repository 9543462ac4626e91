package calllog

import (
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Cause is the reason why a call is logged. It is the numeric form of view.Cause, for use as an array index.
type Cause uint8

// The causes; package view describes them.
const (
	RuntimeError Cause = iota
	TimedOut
	GivenUp
	Lost
	NoCallee
	NoMajority
	Refused
	PermissionRemoved
	Denied
	UnknownURI
	ApplicationError
	Slow
	LoginFailed
	HandoverDelayed

	causes = iota
)

var causeNames = [causes]view.Cause{
	RuntimeError:      view.CauseRuntimeError,
	TimedOut:          view.CauseTimedOut,
	GivenUp:           view.CauseGivenUp,
	Lost:              view.CauseLost,
	NoCallee:          view.CauseNoCallee,
	NoMajority:        view.CauseNoMajority,
	Refused:           view.CauseRefused,
	PermissionRemoved: view.CausePermissionRemoved,
	Denied:            view.CauseDenied,
	UnknownURI:        view.CauseUnknownURI,
	ApplicationError:  view.CauseApplicationError,
	Slow:              view.CauseSlow,
	LoginFailed:       view.CauseLoginFailed,
	HandoverDelayed:   view.CauseHandoverDelayed,
}

// Counts are numbers of calls, by Cause.
type Counts [causes]uint64

// Counters count calls by Cause. They are safe for concurrent use.
type Counters [causes]atomic.Uint64

// Load returns the current counts.
func (c *Counters) Load() (counts Counts) {
	for cause := range c {
		counts[cause] = c[cause].Load()
	}
	return counts
}

// Package abilities has what a router announces in WELCOME beyond the features of the WAMP specification.
//
// The names begin with x_, because Autobahn|Python shows a program no other unknown details.
package abilities

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	heartbeatsKey    = "x_heartbeats"
	marksRefusalsKey = "x_marks_refusals"
	timeoutUnitKey   = "x_timeout_unit"

	seconds      = "s"
	milliseconds = "ms"
)

// Abilities are those of a router in one session. The zero value describes a router that announces nothing.
type Abilities struct {
	// Heartbeats reports that a busy router sends a sign of life every second to a client that has pinged.
	Heartbeats bool
	// MarksRefusals reports that the router's refusals have the mark of package refusals, and no other errors do.
	MarksRefusals bool
	// TimeoutInSeconds reports that the unit of the call option timeout is seconds, and not milliseconds.
	TimeoutInSeconds bool
}

// Announce adds the abilities to WELCOME.Details.
func (a Abilities) Announce(details map[string]any) {
	details[heartbeatsKey] = a.Heartbeats
	details[marksRefusalsKey] = a.MarksRefusals
	details[timeoutUnitKey] = milliseconds
	if a.TimeoutInSeconds {
		details[timeoutUnitKey] = seconds
	}
}

// Read returns the abilities in WELCOME.Details.
func Read(details wamp.Dict) Abilities {
	heartbeats, _ := details.Bool(heartbeatsKey)
	marks, _ := details.Bool(marksRefusalsKey)
	unit, _ := details.Str(timeoutUnitKey)
	return Abilities{Heartbeats: heartbeats, MarksRefusals: marks, TimeoutInSeconds: unit == seconds}
}

// Timeout returns the value of the call option timeout for a duration. It is rounded up, because 0 is no timeout.
func (a Abilities) Timeout(d time.Duration) int64 {
	unit := time.Millisecond
	if a.TimeoutInSeconds {
		unit = time.Second
	}
	whole := int64(d / unit)
	if d%unit > 0 {
		whole++
	}
	return whole
}

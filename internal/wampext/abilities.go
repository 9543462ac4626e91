package wampext

import (
	"math"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file encodes and decodes the extensions that a router announces in WELCOME, beyond the features of the WAMP
// specification.
//
// The keys begin with x_, because Autobahn|Python hides all other unknown details from the application.

const (
	heartbeatsKey         = "x_heartbeats"
	marksRefusalsKey      = "x_marks_refusals"
	timeoutUnitKey        = "x_timeout_unit"
	marksTimeoutsKey      = "x_marks_timeouts"
	drainsPublicationsKey = "x_drains_publications"
	maxMessageSizeKey     = "x_max_message_size"
	tokenExpiresInKey     = "x_token_expires_in"
	addressedCallsKey     = "x_addressed_calls"
	resumesKey            = "x_resumes"
	reportsActivityKey    = "x_reports_activity"
	keepsStateKey         = "x_keeps_state"

	seconds      = "s"
	milliseconds = "ms"
)

// Abilities lists the extensions that a router supports in one session. The zero value describes a router that announces
// none.
type Abilities struct {
	// Heartbeats is true if the router, while it is busy, sends a heartbeat every second to a client that has pinged.
	Heartbeats bool
	// MarksRefusals is true if the router adds the keyword argument NotExecutedKey ("not executed") to the errors with which
	// it refuses calls, and to no others.
	MarksRefusals bool
	// TimeoutInSeconds is true if the unit of the call option timeout is seconds, and not milliseconds.
	TimeoutInSeconds bool
	// MarksTimeouts is true if a timeout error carries the keyword argument NotExecutedKey ("not executed") exactly when no
	// callee has received the call.
	MarksTimeouts bool
	// DrainsPublications is true if a stopping router's GOODBYE tells the client which unanswered publications with
	// acknowledge were not executed, as it does for unanswered calls.
	DrainsPublications bool
	// MaxMessageSize is the size in bytes of the largest message that the router accepts, or 0 if that is not known.
	MaxMessageSize int
	// TokenExpiresIn is the time until the session's token expires, or 0 if the session has no renewable token.
	TokenExpiresIn time.Duration
	// AddressedCalls is true if a call can name its callee; see addressed.go.
	AddressedCalls bool
	// Resumes is true if the router knows PositionKey, so that a client may send it in every SUBSCRIBE.
	Resumes bool
	// ReportsActivity is true if a callee can ask whether it is the active instance; see activity.go.
	ReportsActivity bool
	// KeepsState is true if handovers can wait for an instance's load and save; see state.go.
	KeepsState bool
}

// Announce adds the abilities to WELCOME.Details.
func (a Abilities) Announce(details map[string]any) {
	details[heartbeatsKey] = a.Heartbeats
	details[marksRefusalsKey] = a.MarksRefusals
	details[marksTimeoutsKey] = a.MarksTimeouts
	details[drainsPublicationsKey] = a.DrainsPublications
	details[addressedCallsKey] = a.AddressedCalls
	details[resumesKey] = a.Resumes
	details[reportsActivityKey] = a.ReportsActivity
	details[keepsStateKey] = a.KeepsState
	if a.MaxMessageSize > 0 {
		details[maxMessageSizeKey] = a.MaxMessageSize
	}
	if a.TokenExpiresIn > 0 {
		details[tokenExpiresInKey] = max(a.TokenExpiresIn.Milliseconds(), 1)
	}
	details[timeoutUnitKey] = milliseconds
	if a.TimeoutInSeconds {
		details[timeoutUnitKey] = seconds
	}
}

// withdrawalOrder lists the keys of the router's extensions in the order in which they are removed from a WELCOME that is
// too large. Add a new key at the front, so that a client with a small message size limit keeps the keys that earlier
// releases sent.
var withdrawalOrder = []string{
	keepsStateKey, reportsActivityKey, resumesKey, addressedCallsKey, tokenExpiresInKey, marksTimeoutsKey, drainsPublicationsKey, maxMessageSizeKey,
	heartbeatsKey, marksRefusalsKey, timeoutUnitKey,
}

// WithdrawAbilities removes one announced extension from WELCOME.Details to make the message smaller. It returns false if there was
// none to remove.
func WithdrawAbilities(details map[string]any) bool {
	for _, key := range withdrawalOrder {
		if _, announced := details[key]; announced {
			delete(details, key)
			return true
		}
	}
	return false
}

// ReadAbilities returns the abilities in WELCOME.Details.
func ReadAbilities(details wamp.Dict) Abilities {
	heartbeats, _ := details.Bool(heartbeatsKey)
	marks, _ := details.Bool(marksRefusalsKey)
	unit, _ := details.Str(timeoutUnitKey)
	marksTimeouts, _ := details.Bool(marksTimeoutsKey)
	drains, _ := details.Bool(drainsPublicationsKey)
	size, _ := details.Uint(maxMessageSizeKey)
	expiresIn, _ := details.Uint(tokenExpiresInKey)
	addresses, _ := details.Bool(addressedCallsKey)
	resumes, _ := details.Bool(resumesKey)
	reportsActivity, _ := details.Bool(reportsActivityKey)
	keepsState, _ := details.Bool(keepsStateKey)
	return Abilities{
		Heartbeats:         heartbeats,
		MarksRefusals:      marks,
		TimeoutInSeconds:   unit == seconds,
		MarksTimeouts:      marksTimeouts,
		DrainsPublications: drains,
		MaxMessageSize:     int(min(size, math.MaxInt)),
		TokenExpiresIn:     time.Duration(min(expiresIn, uint64(math.MaxInt64/time.Millisecond))) * time.Millisecond,
		AddressedCalls:     addresses,
		Resumes:            resumes,
		ReportsActivity:    reportsActivity,
		KeepsState:         keepsState,
	}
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

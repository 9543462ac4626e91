package dealer

import (
	"math"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

// Limits apply to one session; 0 is no limit.
type Limits struct {
	// CallsInFlight is how many calls of a session may be unanswered. Beyond it, the connection is not read until a call
	// ends. That wait is short (callEndWait), because the answer or CANCEL that would end a call may be among the unread
	// messages.
	CallsInFlight int
	// Registrations is how many procedures a session may register. The total length of their URIs is limited to
	// Registrations times 1 KiB.
	Registrations int
	// CallMemory is how many bytes the stored copies of one session's calls may use. They are also charged to Calls, the
	// budget of all sessions. If Calls is nil, there is no such budget.
	CallMemory int64
	Calls      *budget.Budget
	// Lasting is the share of the router's memory to which the URIs of registrations are charged. If it is nil, there is no
	// such limit.
	Lasting *budget.Share
	// MessageSize is the maximum size of a client's message. A session may always store one call of this size, even above
	// CallMemory.
	MessageSize int64
}

// memoryLimit returns how many bytes a session's calls may use before its next call waits. The use can exceed
// limits.callMemory, since calls that come back from a busy callee are always stored.
func (l *Limits) memoryLimit() int64 {
	if l.CallMemory == 0 {
		return math.MaxInt64
	}
	return max(l.CallMemory, l.MessageSize+copyOverhead)
}

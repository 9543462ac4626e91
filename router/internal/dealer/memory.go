package dealer

import (
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The router keeps a copy of a call while the call waits, and while it may have to be resent. The copy is charged to the
// budget of the caller's session, or of the callee's session if the caller is on another router. Both are parts of the
// router's budget. The first copy of a call waits for memory, which blocks the caller's connection. Further copies do not
// wait, since the first copy may hold the very memory that they would wait for.

const (
	// copyOverhead is the number of bytes charged for a copy of a call, in addition to its content.
	copyOverhead = 256
	// largestMessage is the largest that limits.messageSize can be.
	largestMessage = 16 << 20
	// memoryPoll is how long a call waits for the memory to store a copy of it, before the dealer checks whether the wait is
	// still necessary.
	memoryPoll = 100 * time.Millisecond
	// overBudgetAllowance is how much memory each session's calls may still get when the router's budget for calls is used up.
	overBudgetAllowance = 64 << 10
	// calleeMemoryWait is how long a call waits for the router's memory if its session has open invocations. It is short
	// because the session's answers are not read meanwhile.
	calleeMemoryWait = 20 * time.Millisecond
)

// reservation records the bytes that are charged to a memory budget for a copy of a call.
type reservation struct {
	budget *budget.Budget
	bytes  int
}

// release returns the memory to the budget, once.
func (r *reservation) release() {
	if r.bytes > 0 {
		r.budget.Give(r.bytes)
		r.bytes = 0
	}
}

// arena is a buffer for copies of several byte slices.
type arena []byte

// copy returns a copy of b in the arena, or nil if b is nil. Earlier copies stay valid.
func (a *arena) copy(b []byte) []byte {
	if b == nil {
		return nil
	}
	if cap(*a)-len(*a) < len(b) {
		*a = make([]byte, 0, max(2*cap(*a), len(b)))
	}
	start := len(*a)
	*a = append(*a, b...)
	return (*a)[start:len(*a):len(*a)]
}

func (a *arena) copyPayload(p wamp.Payload) wamp.Payload {
	return wamp.Payload{Format: p.Format, Args: a.copy(p.Args), Kwargs: a.copy(p.Kwargs)}
}

// maxRecycled is the capacity in bytes of the largest buffer for a copy of a call that is returned to a pool.
const maxRecycled = 64 << 10

package dealer

import (
	"context"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// memoryShortage is the state of a session whose calls have hit a memory limit. Only the goroutine that reads the connection uses
// it.
type memoryShortage struct {
	// refusedAt is when a call was last refused for lack of memory. For a short time after that (callEndWait), calls are
	// refused without waiting for memory.
	refusedAt backlog.Moment
	// baseline is the lowest memory use of the session's calls since the router's budget for calls ran out. exhaustedAt is
	// when a call last found that budget exhausted. See mayExceedCallBudget.
	baseline    int64
	exhaustedAt backlog.Moment
}

// ensureMemoryShortage returns the session's record of hitting memory limits, and creates it at the first use.
func (cl *callerSide) ensureMemoryShortage() *memoryShortage {
	if cl.memoryShortage == nil {
		cl.memoryShortage = &memoryShortage{}
	}
	return cl.memoryShortage
}

// Memory returns the budget to which copies of the call are charged. It implements calls.Caller.
func (c *call) Memory() *budget.Budget { return c.client.memory }

// Ready reports whether the session has enough memory for its next CALL to be passed to Call. After a false result, the
// session is woken when that may have changed. Once a session uses Ready, a call that exceeds limits.callMemory is accepted
// without blocking the connection's reader, and later calls wait in the session's inbox until there is memory.
func (cl *callerSide) Ready() bool {
	cl.checksMemoryFirst = true
	used := cl.memory.Used()
	cl.overMemoryLimit = used > cl.dealer.memoryLimit || cl.overMemoryLimit && used > cl.memory.Limit()
	if !cl.overMemoryLimit || cl.parent.hasInvocations() {
		return true
	}
	if !cl.awaitsMemory.Swap(true) {
		go func() {
			// Wake the session after memoryPoll even if no memory is free. It must also resume when it gets an invocation,
			// which WaitRoom does not notice.
			ctx, cancel := context.WithTimeout(cl.session.Context(), memoryPoll)
			defer cancel()
			room := cl.memory.Take(0)
			if room != nil {
				_ = room.WaitRoom(ctx)
			}
			cl.awaitsMemory.Store(false)
			cl.session.Wake()
		}()
	}
	return false
}

// admitMemory waits while the calls of the session take too much memory. It returns false when the
// call is to be refused.
func (cl *callerSide) admitMemory() bool {
	if !cl.skipMemoryWait && !cl.parent.hasInvocations() {
		cl.session.Via().BeforeWait()
		ctx, cancel := context.WithTimeout(cl.session.Context(), callEndWait)
		defer cancel()
		for cl.memory.Used() > cl.dealer.memoryLimit && ctx.Err() == nil {
			sleep(ctx, memoryPoll/10)
		}
		cl.skipMemoryWait = ctx.Err() != nil
	}
	return !cl.memoryExhausted()
}

// memoryExhausted reports whether the calls of the session take so much memory that further ones
// are refused.
func (cl *callerSide) memoryExhausted() bool {
	return cl.memory.Used() > hardLimitFactor*max(cl.memory.Limit(), largestMessage)
}

// waitMemory waits until there may be memory for a copy of cl.call. It returns false if it has refused the call. A session
// with open invocations waits at most briefly: its connection must be read, since its answers may free the memory.
func (cl *callerSide) waitMemory(ctx context.Context, c *call, room *budget.Shortfall) bool {
	hasInvocations := cl.parent.hasInvocations()
	if room.Of(cl.memory) && !cl.memoryExhausted() && (hasInvocations || cl.checksMemoryFirst && !cl.session.Continues()) {
		// The session may exceed its own memory limit, but not the router's.
		size := copyOverhead + cl.call.Payload.Size()
		room = cl.dealer.limits.Calls.Take(size)
		if room == nil {
			cl.dealer.limits.Calls.Give(size)
			cl.call.Must = true
			cl.overMemoryLimit = true
			return true
		}
	}
	if !room.Of(cl.memory) && !room.OfFlow() && cl.mayExceedCallBudget(copyOverhead+cl.call.Payload.Size()) {
		cl.call.Must = true
		return true
	}
	if !hasInvocations {
		pollCtx, cancel := context.WithTimeout(ctx, memoryPoll)
		defer cancel()
		if room.WaitRoom(pollCtx) != nil && cl.session.PeerClosed() {
			// The client has disconnected. Stop waiting for memory, so that this goroutine reads on to the end of the
			// connection. That ends the session's other calls, and frees their memory.
			c.Answer(failure(wamp.ErrCanceled, "the client closed its connection while the call waited for memory"))
			return false
		}
		return true
	}
	s := cl.ensureMemoryShortage()
	if !room.Of(cl.memory) && (s.refusedAt == 0 || time.Duration(backlog.Now()-s.refusedAt) > callEndWait) {
		short, cancel := context.WithTimeout(ctx, calleeMemoryWait)
		defer cancel()
		if room.WaitRoom(short) == nil {
			return true
		}
	}
	s.refusedAt = backlog.Now()
	cl.dealer.counts.refusedMemory.Add(1)
	cl.failWaiting(c, cl.noMemoryText(room)+": "+awaitAnswersAdvice)
	return false
}

// mayExceedCallBudget reports whether a call of size bytes is accepted although the router's budget for calls is used up. Each
// session may use overBudgetAllowance, or one call of any size, from the rest of the router's memory. So only sessions that keep
// calling are slowed down, and the connections of the others are still read.
func (cl *callerSide) mayExceedCallBudget(size int) bool {
	s := cl.ensureMemoryShortage()
	used := cl.memory.Used()
	now := backlog.Now()
	if s.exhaustedAt == 0 || time.Duration(now-s.exhaustedAt) > maxBlockTime || used < s.baseline {
		s.baseline = used
	}
	s.exhaustedAt = now
	return cl.checksMemoryFirst && (used == s.baseline || used+int64(size) <= s.baseline+overBudgetAllowance) && cl.memory.Spare(size)
}

const awaitAnswersAdvice = "wait for answers before calling again"

// noMemoryText returns an error text that names the exhausted memory budget.
func (cl *callerSide) noMemoryText(room *budget.Shortfall) string {
	if room.OfFlow() {
		return "the waiting calls of this caller's flow (queue.fairness) have used up their share of the memory"
	}
	if room.OfCap() {
		return "the memory of this realm (realmLimits of the WampCluster) is used up"
	}
	if !room.Of(cl.memory) {
		return "the router's memory for clients (limits.memory) is used up"
	}
	return cl.sessionMemoryLimitText()
}

func (cl *callerSide) sessionMemoryLimitText() string {
	return fmt.Sprintf("waiting and repeatable calls of this session take %d bytes; limits.callMemory is %d",
		cl.memory.Used(), cl.memory.Limit())
}

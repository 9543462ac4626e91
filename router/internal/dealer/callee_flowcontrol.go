package dealer

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// WAMP has no flow control for a single call. The only way to slow a stream down is to stop reading from its callee, which
// delays all of the callee's messages. So results are buffered until their caller is far behind. Then a callee without other
// work is read at the caller's speed, and a callee with other work at minReadRate. A caller that is slower than that rate
// overflows its connection's buffer, and is disconnected.
//
// A caller that shows no progress is treated as stalled, and its callee is read at minReadRate too. The wait for progress
// also delays any request that the callee has sent behind its results, which the router cannot see. So the wait is long only
// for a callee that has shown no sign of such requests; see mayWaitLonger.
//
// A callee's requests to renew its lease for a background job do not count as other work, but they arrive behind its results
// on the same connection. So the callee is also read at minReadRate while such a request is overdue.

const (
	// minReadRate is the rate, in bytes per second, at which results for a slow caller are read from a callee that has other
	// work.
	minReadRate = 32 << 20
	// throttlePollInterval is the interval at which the router checks whether a callee that is paused for a slow caller has other work.
	throttlePollInterval = 10 * time.Millisecond
	// busyAfterRequest is how long a streaming callee is assumed to have other work after it has sent a request. During that
	// time, a slow caller cannot stop the router from reading the callee's connection.
	busyAfterRequest = 10 * time.Second
	// stallAfter is the minimum time for which the router waits for a caller to read its progressive results before it
	// treats the caller as stalled. Because of TCP buffers, a caller can read for seconds without visible progress.
	stallAfter = 3 * time.Second
	// soleStreamStallAfter replaces stallAfter for a stream that has its callee's connection to itself. TCP buffers and the
	// window between routers show a caller's progress in steps of about 1 MiB, which take 10 s at slowReadRate.
	soleStreamStallAfter = 30 * time.Second
	// slowReadRate is the rate, in bytes per second, at which the caller of such a stream is sure not to be treated as stalled.
	slowReadRate = 100_000
	// callerStalled is a sentinel for invocation.bytesSinceCallerLagged. It means that a wait for the caller to read its
	// results has timed out.
	callerStalled = 1 << 30
)

// streamFlowControl is the flow control state of a callee that sends progressive results. Only the goroutine that reads the connection
// uses it.
type streamFlowControl struct {
	// requests is the number of requests that the callee had sent at its last progressive result.
	requests uint32
	// lastRequestAt is when a progressive result last followed a request of the callee. It is zero if none has.
	lastRequestAt time.Time
	// nextReadAt is when the callee's progressive results so far would have been read at minReadRate. It is used to limit
	// the callee to that rate.
	nextReadAt time.Time
}

// noteRequests records that the callee has work besides streaming, if it has sent requests since its last progressive
// result. Such a callee is throttled less. first is true for a stream's first result; requests before that result are
// ignored.
func (cl *calleeSide) noteRequests(first bool) {
	if cl.flowControl == nil {
		cl.flowControl = &streamFlowControl{}
	}
	p := cl.flowControl
	requests := cl.session.Requests()
	if requests != p.requests && !first {
		p.lastRequestAt = time.Now()
	}
	p.requests = requests
}

// throttleStream blocks the reading of the callee's connection after a progressive result of size bytes, if the caller is far behind.
// ahead is the number of bytes that the stream has sent since the caller fell behind.
func (cl *calleeSide) throttleStream(id wamp.ID, caller calls.Caller, ahead, size int) {
	room := caller.Room()
	if room == nil && ahead == 0 {
		return
	}
	p := cl.flowControl
	began := time.Now()
	timeout := stallAfter + time.Duration(ahead>>20)*slowCallerWait
	for ; room != nil; room = caller.Room() {
		if time.Until(p.nextReadAt) < throttlePollInterval && (ahead == callerStalled || !cl.hasOnlySlowStreams(id)) {
			break
		}
		cl.session.Via().BeforeWait()
		ctx, cancel := context.WithTimeout(cl.session.Context(), throttlePollInterval)
		closed := room.WaitRoom(ctx) != nil && ctx.Err() == nil || cl.session.Context().Err() != nil
		cancel()
		waited := time.Since(began)
		if closed || waited >= timeout && (waited >= longestStall(size) || !cl.mayWaitLonger(id)) {
			ahead = callerStalled
			break
		}
	}
	if room == nil {
		ahead = 0
	} else {
		ahead = min(ahead+size, callerStalled)
		p.nextReadAt = began.Add(max(p.nextReadAt.Sub(began), 0) + time.Duration(size)*time.Second/minReadRate)
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inv := cl.invocations.Get(id)
	if inv != nil {
		inv.bytesSinceCallerLagged = int32(ahead)
	}
}

// longestStall returns how long the router waits at most for the caller of a callee's only stream, after a progressive result of
// size bytes.
func longestStall(size int) time.Duration {
	return soleStreamStallAfter + time.Duration(size)*time.Second/slowReadRate
}

// mayWaitLonger reports whether the router may wait beyond stallAfter for the caller of invocation id. That must be the
// callee's only invocation, the callee must have sent no request during it, and its session and leases must survive the wait.
// So must the call, whose timeout runs at the caller's router.
func (cl *calleeSide) mayWaitLonger(id wamp.ID) bool {
	if !cl.session.MayStayUnread() {
		return false
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inv := cl.invocations.Get(id)
	return inv != nil && cl.invocations.Len() == 1 && time.Since(cl.flowControl.lastRequestAt) > inv.age()
}

// hasOnlySlowStreams reports whether the callee has no work besides invocation id and other streams with slow callers.
func (cl *calleeSide) hasOnlySlowStreams(id wamp.ID) bool {
	if cl.parent.callsOpen.Load() > 0 || time.Since(cl.flowControl.lastRequestAt) < busyAfterRequest {
		return false
	}
	if cl.parent.leaseRequests.Load() == 0 && cl.session.RunningJobs.RenewalOverdue() {
		return false
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	for other, inv := range cl.invocations.All() {
		if other != id && inv.bytesSinceCallerLagged == 0 {
			return false
		}
	}
	inv := cl.invocations.Get(id)
	return inv != nil && inv.caller.Open()
}

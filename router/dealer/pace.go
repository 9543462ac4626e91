package dealer

import (
	"cmp"
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// pacePoll is how often a callee that waits for a slow caller checks whether it has other work.
const pacePoll = 10 * time.Millisecond

// pace slows a stream down to the speed of its caller, after a result of the given size. ahead is what
// the callee has sent since the caller last had room.
//
// WAMP has no flow control for one call, so the only means is not to read the callee. That would delay
// its other calls, unless these have slow callers too. For their sake the stream may run ahead by half
// of limits.messageSize. After a wait in vain there is no other until the caller has room. Then the
// limits of its connection apply, which drop it.
func (cl *Client) pace(id wamp.ID, caller cluster.Caller, ahead, size int) {
	room := caller.Room()
	if room == nil && ahead == 0 {
		return
	}
	most := int(cmp.Or(cl.dealer.limits.MessageSize, largestMessage) / 2)
	last, until := ahead+size >= most, time.Now().Add(callerWait)
	if !last {
		until = until.Add(time.Duration(ahead>>20) * callerWait) // it has more to read
	}
	for ; room != nil && ahead < most && cl.mayPace(id, last); room = caller.Room() {
		cl.session.Via().BeforeWait()
		ctx, cancel := context.WithTimeout(cl.session.Context(), pacePoll)
		closed := room.WaitRoom(ctx) != nil && ctx.Err() == nil
		if cancel(); closed || !time.Now().Before(until) {
			ahead = most
		}
	}
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if inv := cl.invocations.Get(id); inv != nil && room == nil {
		inv.ahead = 0
	} else if inv != nil {
		inv.ahead = int32(min(ahead+size, most))
	}
}

// mayPace reports whether the callee may wait for the caller of an invocation.
func (cl *Client) mayPace(id wamp.ID, despiteOthers bool) bool {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	inv := cl.invocations.Get(id)
	if inv == nil || !inv.caller.Open() || cl.session.Context().Err() != nil {
		return false
	}
	for other, inv := range cl.invocations.All() {
		if other != id && inv.ahead == 0 {
			return despiteOthers
		}
	}
	return despiteOthers || cl.callsOpen.Load() == 0
}

package dealer

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/calls"
)

// chunkBacklog queues the later messages of a progressive call while the call waits for a callee, or until the callee has
// accepted the earlier messages. callExtras.mu guards it.
type chunkBacklog struct {
	chunks []callChunk
	stop   context.CancelFunc
}

// sendChunk sends a later message of a progressive call, or adds it to the call's backlog. It returns a Waiter if there is
// no memory for the backlog entry.
func (c *call) sendChunk(next *calls.Call) calls.Waiter {
	x := c.extras
	x.mu.Lock()
	behind := x.backlog != nil
	x.mu.Unlock()
	if !behind && c.forward(next) == nil {
		return nil
	}
	p := callChunk{next.Payload, next.Flags}
	if next.Must {
		c.Memory().Force(p.size())
	} else {
		room := c.Memory().Take(p.size())
		if room != nil {
			return room
		}
	}
	p.payload = p.payload.Clone()
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.backlog == nil {
		ctx, stop := context.WithCancel(c.client.session.Context())
		x.backlog = &chunkBacklog{stop: stop}
		go c.sendBacklog(ctx)
	}
	x.backlog.chunks = append(x.backlog.chunks, p)
	return nil
}

// sendBacklog sends the queued messages of a progressive call in order. Once the call has ended, it drops them.
func (c *call) sendBacklog(ctx context.Context) {
	for p, ok := c.extras.nextChunk(); ok; p, ok = c.extras.nextChunk() {
		next := calls.Call{Caller: c, Payload: p.payload, Flags: p.flags, Must: true}
		for ctx.Err() == nil && c.deliverable() {
			room := c.forward(&next)
			if room == nil {
				break
			}
			if room.WaitRoom(ctx) != nil {
				sleep(ctx, unknownCalleePollInterval) // a connection has closed, so the call ends soon; do not spin
			}
		}
		c.Memory().Give(p.size())
	}
}

// nextChunk removes and returns the oldest queued message of a progressive call. If there is none, it deletes the queue and
// returns false.
func (e *callExtras) nextChunk() (p callChunk, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	b := e.backlog
	if len(b.chunks) == 0 {
		b.stop()
		e.backlog = nil
		return p, false
	}
	p = b.chunks[0]
	b.chunks[0] = callChunk{}
	b.chunks = b.chunks[1:]
	return p, true
}

package dealer

import (
	"context"

	"github.com/wamp-operator/wamp-operator/router/cluster"
)

// pieceBacklog contains the pieces of a progressive call that wait with their call, or until its
// callee has taken the earlier ones. callExtras.mu guards it.
type pieceBacklog struct {
	pieces []piece
	stop   context.CancelFunc
}

// sendPiece sends a piece, or adds it to the backlog of its call. It returns what to wait for if there
// is no memory for that.
func (c *call) sendPiece(next *cluster.Call) cluster.Waiter {
	x := c.extras
	x.mu.Lock()
	behind := x.backlog != nil
	x.mu.Unlock()
	if !behind && c.forward(next) == nil {
		return nil
	}
	p := piece{next.Payload, next.Flags}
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
		x.backlog = &pieceBacklog{stop: stop}
		go c.sendBacklog(ctx)
	}
	x.backlog.pieces = append(x.backlog.pieces, p)
	return nil
}

// sendBacklog sends the pieces in their order. It drops them when the call has ended.
func (c *call) sendBacklog(ctx context.Context) {
	for p, ok := c.extras.nextPiece(); ok; p, ok = c.extras.nextPiece() {
		next := cluster.Call{Caller: c, Payload: p.payload, Flags: p.flags, Must: true}
		for ctx.Err() == nil && c.deliverable() {
			room := c.forward(&next)
			if room == nil {
				break
			}
			if room.WaitRoom(ctx) != nil {
				sleep(ctx, statePoll) // a connection is closed, which ends the call soon
			}
		}
		c.Memory().Give(p.size())
	}
}

// nextPiece removes the first piece. If there is none, it ends the backlog.
func (m *callExtras) nextPiece() (p piece, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	b := m.backlog
	if len(b.pieces) == 0 {
		b.stop()
		m.backlog = nil
		return p, false
	}
	p = b.pieces[0]
	b.pieces[0] = piece{}
	b.pieces = b.pieces[1:]
	return p, true
}

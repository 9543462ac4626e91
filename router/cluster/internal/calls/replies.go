package calls

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// unsentReplies has the replies that wait for the links to their member.
type unsentReplies struct {
	mu sync.Mutex
	// byMember has the replies in their order. While a member has an entry, one retry is scheduled or runs.
	byMember map[*registry.Member][]unsentReply
}

type unsentReply struct {
	frame *wire.Frame
	since time.Time
}

// reply sends a frame that the caller's router waits for. The links to it may be down for a moment
// although it has not lost the call, if an owner forwarded the call after they broke. Then the
// frame is sent when they are up again.
func (x *Router) reply(to *registry.Member, via *backlog.Via, f wire.Frame) {
	if !peer.Send(to, via, f) {
		x.replyLater(to, f)
	}
}

// replyLater keeps a reply that could not be sent until the links are up again.
func (x *Router) replyLater(to *registry.Member, f wire.Frame) {
	unsent := unsentReply{frame: x.copyFrame(&f), since: x.clock.Now()}
	s := &x.unsent
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byMember == nil {
		s.byMember = map[*registry.Member][]unsentReply{}
	}
	s.byMember[to] = append(s.byMember[to], unsent)
	if len(s.byMember[to]) == 1 {
		x.clock.AfterFunc(RoutePause, func() { x.retryReplies(to) })
	}
}

// retryReplies sends the replies that wait for a member, and drops those that are too old. It stops at the first
// one that has to wait on, so an attempt costs the same however many there are.
func (x *Router) retryReplies(to *registry.Member) {
	next := x.unsent.first(to)
	for more := true; more; {
		wanted := x.clock.Now().Sub(next.since) < RouteWait && x.table.Member(to.Hash) == to
		if !peer.Send(to, nil, *next.frame) && wanted {
			x.clock.AfterFunc(RoutePause, func() { x.retryReplies(to) })
			return
		}
		x.freeFrame(next.frame)
		next, more = x.unsent.dropFirst(to)
	}
}

func (s *unsentReplies) first(to *registry.Member) unsentReply {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byMember[to][0]
}

// dropFirst removes the first reply for a member, and returns the next one. It reports false if there is none.
func (s *unsentReplies) dropFirst(to *registry.Member) (unsentReply, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	replies := s.byMember[to]
	if len(replies) == 1 {
		delete(s.byMember, to)
		return unsentReply{}, false
	}
	replies[0] = unsentReply{}
	s.byMember[to] = replies[1:]
	return replies[1], true
}

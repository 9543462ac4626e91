package calls

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/internal/peer"
	"github.com/wamp-operator/wamp-operator/router/cluster/internal/wire"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/base/backlog"
)

// unsentReplies buffers answers and refusals for routers whose links are down.
type unsentReplies struct {
	mu sync.Mutex
	// byMember maps a router to its unsent replies, oldest first. While a router has an entry, exactly one retry is
	// scheduled or running.
	byMember map[*registry.Member][]unsentReply
}

type unsentReply struct {
	frame *wire.Frame
	since time.Time
}

// reply sends an answer or refusal to the caller's router, or buffers it until the links are up again. That router may still
// expect the reply although the links are down, if a third router forwarded the call after they broke.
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
		x.clock.AfterFunc(RetryInterval, func() { x.retryReplies(to) })
	}
}

// retryReplies sends the buffered replies to a router, and drops the expired ones. It stops at the first reply that must
// keep waiting, so a failed retry takes constant time.
func (x *Router) retryReplies(to *registry.Member) {
	next := x.unsent.first(to)
	for more := true; more; {
		wanted := x.clock.Now().Sub(next.since) < RouteWait && x.table.Member(to.Hash) == to
		if !peer.Send(to, nil, *next.frame) && wanted {
			x.clock.AfterFunc(RetryInterval, func() { x.retryReplies(to) })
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

// dropFirst removes the oldest buffered reply for the given router, and returns the next one. It returns false if there is
// none.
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

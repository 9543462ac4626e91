package calls

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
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
func (rt *Router) reply(to *registry.Member, via *backlog.Via, f wire.Frame) {
	if !wire.Send(to, via, f) {
		rt.replyLater(to, f)
	}
}

// replyLater keeps a reply that could not be sent until the links are up again.
func (rt *Router) replyLater(to *registry.Member, f wire.Frame) {
	unsent := unsentReply{frame: rt.copyFrame(&f), since: rt.clock.Now()}
	s := &rt.unsent
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byMember == nil {
		s.byMember = map[*registry.Member][]unsentReply{}
	}
	s.byMember[to] = append(s.byMember[to], unsent)
	if len(s.byMember[to]) == 1 {
		rt.clock.AfterFunc(RetryInterval, func() { rt.retryReplies(to) })
	}
}

// retryReplies sends the buffered replies to a router, and drops the expired ones. It stops at the first reply that must
// keep waiting, so a failed retry takes constant time.
func (rt *Router) retryReplies(to *registry.Member) {
	next := rt.unsent.first(to)
	for more := true; more; {
		wanted := rt.clock.Now().Sub(next.since) < waiting.RouteWait && rt.table.Member(to.Hash) == to
		if !wire.Send(to, nil, *next.frame) && wanted {
			rt.clock.AfterFunc(RetryInterval, func() { rt.retryReplies(to) })
			return
		}
		rt.freeFrame(next.frame)
		next, more = rt.unsent.dropFirst(to)
	}
}

func (r *unsentReplies) first(to *registry.Member) unsentReply {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.byMember[to][0]
}

// dropFirst removes the oldest buffered reply for the given router, and returns the next one. It returns false if there is
// none.
func (r *unsentReplies) dropFirst(to *registry.Member) (unsentReply, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	replies := r.byMember[to]
	if len(replies) == 1 {
		delete(r.byMember, to)
		return unsentReply{}, false
	}
	replies[0] = unsentReply{}
	r.byMember[to] = replies[1:]
	return replies[1], true
}

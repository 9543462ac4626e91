package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A client notices the crash of its router before the other routers agree that it is gone. If the client registers again at
// once, its own earlier registration conflicts with the new one. So the router that approves a procedure's registrations
// postpones a refusal if the conflicting callee's router is unreachable, or too busy to report which sessions have left. The
// request waits until that router responds or is declared gone.

// postponedRegisterRequest is a registration request that conflicts with a callee at an unresponsive member. It waits until that member
// responds or is declared gone.
type postponedRegisterRequest struct {
	queuedRegisterRequest
	member *Peer
	// probe is the number of the probe message that the conflicting callee's router has yet to answer, or 0 if that router
	// is unreachable.
	probe uint64
}

// postponeRefusal postpones a registration request that is about to be refused, if the conflicting callee's member may be
// lost. It reports whether it did.
func (m *Machine) postponeRefusal(from *Peer, a *registerRequest, probe uint64) bool {
	key := a.Key.Procedure()
	for _, p := range m.Peers {
		if !m.mayBeLost(p, probe) {
			continue
		}
		conflicts := slices.ContainsFunc(m.pendingGrants[key], func(g pendingGrant) bool { return g.to == p.ID })
		if procedure, ok := m.Table.Find(key); ok && !conflicts {
			conflicts = procedure.Callees().Find(func(e *registry.Entry) bool { return e.Member == p.Member }) != nil
		}
		if conflicts {
			if !p.Up.Load() {
				probe = 0
			}
			m.postponedRegisterRequests = append(m.postponedRegisterRequests, postponedRegisterRequest{queuedRegisterRequest{from, a}, p, probe})
			return true
		}
	}
	return false
}

// mayBeLost reports whether it is still open if the router p has failed: p is unreachable or has not answered the message
// numbered probe, but has not been declared gone. With partitionPolicy Majority, that can last as long as other routers
// reach p. So that registration requests do not wait forever, the result is false once the link has been down for
// goneAfterWithoutRelay plus a second.
func (m *Machine) mayBeLost(p *Peer, probe uint64) bool {
	if (p.Up.Load() && p.answeredProbe >= probe) || p.Dropped.Load() {
		return false
	}
	return p.Linked || m.Now.Sub(p.DownSince) < goneAfterWithoutRelay+time.Second
}

// decidePostponedRequests approves or refuses the registration requests that waited for an unresponsive router, once that router has
// responded or is gone. It handles a limited number in each call.
func (m *Machine) decidePostponedRequests() {
	var due []postponedRegisterRequest
	m.postponedRegisterRequests = slices.DeleteFunc(m.postponedRegisterRequests, func(d postponedRegisterRequest) bool {
		if len(due) == 4*m.MaxStepSize || m.mayBeLost(d.member, d.probe) {
			return false
		}
		due = append(due, d)
		return true
	})
	for _, d := range due {
		if d.from == nil || d.from.Linked { // a disconnected router sends its request again when it reconnects
			m.decideRegisterRequest(d.from, d.request, d.probe)
		}
	}
}

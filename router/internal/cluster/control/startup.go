package control

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/founding"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Startup is the state that TryToServe keeps between calls, mainly about the other replicas that are starting.
type Startup struct {
	// AwaitsDeclarations is true if the replica must not serve because the WampProcedures and WampServices are not loaded
	// yet. It would otherwise refuse registrations that they allow, and accept registrations that they forbid.
	AwaitsDeclarations bool

	seenStarting map[member.ID]bool
	// since is when this replica last discovered another starting replica. successfulConnections is how many connections to
	// the routers' load-balanced addresses had succeeded by then.
	since                 time.Time
	successfulConnections int
}

// TryToServe makes this starting router ready if package founding allows it to join or form a cluster, and all other routers
// have sent their sessions, registrations and subscriptions. Otherwise it returns the reason for waiting. The router decides
// and announces that it is ready in one atomic step.
func (m *Machine) TryToServe(start *Startup, findings *founding.Findings) (why string) {
	if m.State != Joining {
		return ""
	}
	if start.AwaitsDeclarations {
		return "the documents are not loaded, so the declarations of procedures are unknown"
	}
	if start.since.IsZero() {
		start.since, start.seenStarting = m.Now, map[member.ID]bool{}
	}
	candidate := founding.Candidate{
		Member: m.Self.ID, Replica: m.Self.Replica, Findings: *findings, Running: m.Now.Sub(m.started),
	}
	for _, p := range m.Peers {
		switch {
		case !p.Linked:
		case !p.greeted:
			return "router " + p.Replica + " has not reported its state yet"
		case m.isServing(p):
			candidate.Serving = true
		case p.state == Joining:
			candidate.Starting = append(candidate.Starting, p.Replica)
			if !start.seenStarting[p.ID] {
				start.seenStarting[p.ID], start.since, start.successfulConnections = true, m.Now, findings.Contacts
			}
		}
	}
	candidate.Unchanged, candidate.Contacts = m.Now.Sub(start.since), findings.Contacts-start.successfulConnections
	ok, why := candidate.MayServe()
	if !ok {
		return why
	}
	if m.awaitsMissingLinks() {
		return "other routers have a link to a router that this one has not reached yet"
	}
	m.readyAllowed = true
	m.EndStep()
	if m.State == Joining {
		m.readyAllowed = false // the next call decides again, since a serving router may be lost before then
		return m.WaitingFor()
	}
	return ""
}

// isServing reports whether the router p belongs to a serving cluster: it is Ready, or it is Draining and still owns
// procedures. A router that is stopped during startup is Draining too, but owns none.
func (m *Machine) isServing(p *Peer) bool {
	if p.state != Draining {
		return p.state == Ready
	}
	for i := range m.Table.Slots {
		if m.Table.Slots[i].Owner.Load() == p.Member {
			return true
		}
	}
	return false
}

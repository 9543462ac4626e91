package control

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RivalRetry is how long a router waits for a revoked registration to disappear before it repeats the revocation.
// Registrations are revoked if they conflict under the policy single.
const RivalRetry = time.Second

// registrationConflicts tracks, by ID, the procedures that were registered with the policy single on both sides of a network partition. The
// router that owns such a procedure keeps one callee (see CalleeList.Survivor) and revokes the others.
type registrationConflicts map[wamp.ID]*registrationConflict

type registrationConflict struct {
	// winnerStamp is the sort key (stamp) of the callee that keeps its registration. The other callees are revoked only
	// after the winner's router has answered a probe message, which shows that its earlier changes have arrived. Otherwise a
	// callee that has already left could displace another.
	winnerStamp uint64
	probe       uint64
	// confirmed is true if the callee that keeps its registration is local, or its router's registrations are known to be
	// current.
	confirmed bool
	retryAt   time.Time // when to try again to resolve the conflict
}

// noteConflictingCallees records p if it has several callees despite the policy single. All replicas do so, because any of them may
// become the owner that resolves the conflict.
func (m *Machine) noteConflictingCallees(p *registry.Procedure) {
	if len(p.Callees().Rivals()) > 0 {
		if m.conflicts == nil {
			m.conflicts = registrationConflicts{}
		}
		if m.conflicts[p.ID] == nil {
			m.conflicts[p.ID] = &registrationConflict{}
		}
	}
}

// RevokeRivals resolves conflicts after a network partition. For each procedure with the policy single that this router
// owns, it revokes all callees but one.
func (m *Machine) RevokeRivals() {
	if len(m.conflicts) == 0 {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(m.conflicts)) {
		p, ok := m.Table.Procedures.Get(id)
		if !ok || len(p.Callees().Rivals()) == 0 {
			delete(m.conflicts, id)
			continue
		}
		if m.Table.ActingEpoch(p.Slot, m.Now) != 0 {
			m.revokeConflictingCallees(p, m.conflicts[id])
		}
	}
}

func (m *Machine) revokeConflictingCallees(p *registry.Procedure, r *registrationConflict) {
	v := p.Callees()
	survivor := v.Survivor()
	if r.winnerStamp != survivor.Stamp {
		*r = registrationConflict{winnerStamp: survivor.Stamp, confirmed: survivor.Member == m.Self}
	}
	if m.Now.Before(r.retryAt) {
		return
	}
	r.retryAt = m.Now.Add(RivalRetry)
	if !r.confirmed {
		if q := m.Peer(survivor.Member.ID); q != nil && q.greeted {
			m.lastProbe++
			r.probe = m.lastProbe
			m.Send(q, &probe{Probe: r.probe})
		}
		return
	}
	for _, e := range v.Rivals() {
		m.logger.Info("revoking a callee: another callee registered the procedure while the cluster was split",
			"procedure", p.Key.URI, "realm", p.Key.Realm, "replica", e.Member.Replica, "session", e.Session)
		m.revoke(p, &e)
	}
}

// revoke makes the router of the callee e revoke its registration of p.
func (m *Machine) revoke(p *registry.Procedure, e *registry.Entry) {
	request := &revokeRequest{Key: p.Record(e).Key, Stamp: e.Stamp}
	if e.Member == m.Self {
		m.onRevoke(request)
	} else if q := m.Peer(e.Member.ID); q != nil {
		m.Send(q, request)
	}
}

// onProbeReply handles the router p's answer to a probe, which shows that all earlier messages from p have arrived.
func (m *Machine) onProbeReply(p *Peer, a *probeReply) {
	m.onVersionProbeReply(p, a.Probe)
	m.onRefreshProbeReply(p, a.Probe)
	if m.ownershipCheck != nil && m.ownershipCheck.links[p] != nil {
		m.ownershipCheck.links[p].lastAnsweredProbe = a.Probe
	}
	for _, r := range m.conflicts {
		if r.probe == a.Probe {
			r.confirmed, r.retryAt = true, time.Time{}
		}
	}
}

// losesConflict reports whether the local registration k is due to be revoked, because it conflicts with another callee under the
// policy single.
func (m *Machine) losesConflict(k registry.RecordKey) bool {
	p, ok := m.Table.Find(k.Procedure())
	return ok && slices.ContainsFunc(p.Callees().Rivals(), func(e registry.Entry) bool {
		return e.Member == m.Self && e.Session == k.Session
	})
}

// onRevoke revokes a local session's registration. If REGISTERED has not been sent yet, the REGISTER fails instead.
func (m *Machine) onRevoke(r *revokeRequest) {
	e, ok := m.OwnRecord(r.Key)
	switch {
	case !ok || e.Stamp != r.Stamp:
	case r.Key.Procedure().IsService():
		m.Failover.election.RevokeService(r.Key.Procedure(), r.Key.Session)
	case !m.withdrawRegistration(r.Key):
		m.Out.Revoked = append(m.Out.Revoked, r.Key)
	}
}

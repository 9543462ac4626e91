package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RivalRetry is how long the owner waits for a revoked callee to leave the list before it revokes
// it again.
const RivalRetry = time.Second

// rivals are the procedures that were registered with policy single on both sides of a split. The
// owner of the slot keeps one callee (see CalleeList.Survivor) and revokes the others.
type rivals map[wamp.ID]*rivalry

type rivalry struct {
	// survivor is the stamp of the callee that stays. Its replica must answer a probe first. Then all
	// earlier changes of its list have arrived, so that a callee that has already left displaces no
	// other.
	survivor uint64
	probe    uint64
	// sure reports that the probe was answered.
	sure  bool
	after time.Time // time of the next attempt
}

// noteRivals records a procedure whose callees exclude each other. All replicas do so, because any
// of them may become the owner that decides.
func (m *Machine) noteRivals(p *registry.Procedure) {
	if len(p.Callees().Rivals()) > 0 && !m.Table.Flaw.Is(registry.FlawNoRevocation) {
		if m.rivals == nil {
			m.rivals = rivals{}
		}
		if m.rivals[p.ID] == nil {
			m.rivals[p.ID] = &rivalry{}
		}
	}
}

// RevokeRivals revokes callees of the procedures that this member owns.
func (m *Machine) RevokeRivals() {
	if len(m.rivals) == 0 {
		return
	}
	ids := make([]wamp.ID, 0, len(m.rivals))
	for id := range m.rivals {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	for _, id := range ids {
		p, ok := m.Table.Procedures.Get(id)
		if !ok || len(p.Callees().Rivals()) == 0 {
			delete(m.rivals, id)
			continue
		}
		if m.Table.ActingEpoch(p.Slot, m.Now) != 0 {
			m.revokeRival(p, m.rivals[id])
		}
	}
}

func (m *Machine) revokeRival(p *registry.Procedure, r *rivalry) {
	v := p.Callees()
	survivor := v.Survivor()
	if r.survivor != survivor.Stamp {
		*r = rivalry{survivor: survivor.Stamp, sure: survivor.Member == m.Self}
	}
	if m.Now.Before(r.after) {
		return
	}
	r.after = m.Now.Add(RivalRetry)
	if !r.sure {
		if q := m.Peer(survivor.Member.ID); q != nil && q.greeted {
			m.lastProbe++
			r.probe = m.lastProbe
			m.Send(q, &probe{Probe: r.probe})
		}
		return
	}
	for _, e := range v.Rivals() {
		k := registry.RecordKey{Realm: p.Key.Realm, URI: p.Key.URI, Match: p.Key.Match, Session: e.Session}
		m.logger.Info("revoking a callee: another callee registered the procedure while the cluster was split",
			"procedure", p.Key.URI, "realm", p.Key.Realm, "replica", e.Member.Replica, "session", e.Session)
		if e.Member == m.Self {
			m.onRevoke(&revoke{Key: k, Stamp: e.Stamp})
		} else if q := m.Peer(e.Member.ID); q != nil {
			m.Send(q, &revoke{Key: k, Stamp: e.Stamp})
		}
	}
}

// onProbed handles the answer to a probe. All that the member sent before it has arrived.
func (m *Machine) onProbed(p *Peer, a *probed) {
	m.onVersionProbed(p, a.Probe)
	m.onRefreshProbed(p, a.Probe)
	if m.ownershipCheck != nil && m.ownershipCheck.links[p] != nil {
		m.ownershipCheck.links[p].answered = a.Probe
	}
	for _, r := range m.rivals {
		if r.probe == a.Probe {
			r.sure, r.after = true, time.Time{}
		}
	}
}

// isRival reports whether another callee excludes a registration of a session here.
func (m *Machine) isRival(k registry.RecordKey) bool {
	p, ok := m.Table.Find(k.Procedure())
	return ok && slices.ContainsFunc(p.Callees().Rivals(), func(e registry.Entry) bool {
		return e.Member == m.Self && e.Session == k.Session
	})
}

// onRevoke revokes a registration of a session here. If it is not confirmed to the session yet, it
// is withdrawn.
func (m *Machine) onRevoke(r *revoke) {
	e, ok := m.OwnRecord(r.Key)
	switch {
	case !ok || e.Stamp != r.Stamp:
	case r.Key.Procedure().IsService():
		m.election.RevokeService(r.Key.Procedure(), r.Key.Session)
	case !m.withdrawRegistration(r.Key):
		m.Out.Revoked = append(m.Out.Revoked, r.Key)
	}
}

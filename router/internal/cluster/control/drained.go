package control

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// With the policy single, a drained instance would keep every other instance from registering, so that no call is answered.
// So once it has finished its handover, it loses its registrations to the first other instance that asks for one. Until then
// it keeps them, so that an undrain also works for a client that does not register again.

// displacingRegistration is a REGISTER that waits for the revocation of a drained callee's registration.
type displacingRegistration struct {
	key    registry.RecordKey
	invoke registry.Policy
	flags  registry.RegistrationFlags
	callee Callee
	done   func(wamp.ID, error)
	// deadline is when the request goes on although the drained callee is still registered.
	deadline time.Time
}

// displacements holds the REGISTERs that displace drained callees.
type displacements struct {
	// waiting is in the order of arrival.
	waiting []*displacingRegistration
	// revoked maps a registration to the time at which its revocation was requested, for RivalRetry. So many REGISTERs cause
	// one request.
	revoked map[registry.RecordKey]time.Time
}

// drainedCalleesBlocking returns the procedure of r if r could register it but for callees that are drained and have handed
// over. Otherwise it returns nil.
func (f *Failover) drainedCalleesBlocking(r *displacingRegistration) *registry.Procedure {
	d := f.m.Table.Declaration(r.key.Procedure())
	if d == nil || d.Traffic == nil || d.Invoke != registry.Single || r.invoke != registry.Single && !d.Override {
		return nil
	}
	p, registered := f.m.Table.Find(r.key.Procedure())
	instance, authID, _ := f.m.Table.InstanceOf(r.key.Session)
	if !registered || d.Traffic.Drains(instance, authID) {
		return nil
	}
	candidates := f.electionOf(p).Callees()
	stays := func(e *registry.Entry) bool {
		candidate := candidates.SameSession(e)
		if candidate == nil { // the instance has left the election, and its registrations are being removed
			return !e.Left()
		}
		s := candidate.Standing()
		return e.Session == r.key.Session || !s.Drained || s.Barred || s.Phase.Holds()
	}
	if p.Callees().Find(stays) != nil {
		return nil
	}
	return p
}

// displaceDrainedCallees revokes the drained callees that keep r from registering. It reports whether r now waits for that.
func (f *Failover) displaceDrainedCallees(r *displacingRegistration) bool {
	p := f.drainedCalleesBlocking(r)
	if p == nil || !f.m.Now.Before(r.deadline) {
		return false
	}
	f.displacements.waiting = append(f.displacements.waiting, r)
	election := f.electionOf(p)
	entries := p.Callees().Entries
	for i := range entries {
		f.revokeDrained(p, &entries[i])
		// The instance loses all procedures of its service, since the service admits no other instance before.
		f.revokeDrained(election, election.Callees().SameSession(&entries[i]))
	}
	return true
}

// revokeDrained asks the router of the drained callee e to revoke its registration of p. e may be nil.
func (f *Failover) revokeDrained(p *registry.Procedure, e *registry.Entry) {
	if e == nil || e.Left() {
		return
	}
	key := p.Record(e).Key
	revoked := f.displacements.revoked
	if _, repeated := revoked[key]; repeated {
		return
	}
	revoked[key] = f.m.Now
	f.m.logger.Info("revoking a drained callee: another instance asks for its registration",
		"procedure", p.Key.URI, "realm", p.Key.Realm, "replica", e.Member.Replica, "session", e.Session)
	f.m.revoke(p, e)
}

// continueDisplacements continues the oldest REGISTERs whose drained callees are gone. It runs after each input, so that
// these REGISTERs come before those that the revoked callee repeats.
func (f *Failover) continueDisplacements() {
	all := &f.displacements
	for len(all.waiting) > 0 && f.drainedCalleesBlocking(all.waiting[0]) == nil {
		r := all.waiting[0]
		all.waiting[0] = nil
		all.waiting = all.waiting[1:]
		f.m.requestRegistration(r.key, r.invoke, r.flags, r.callee, r.done)
	}
}

// retryDisplacements repeats the revocations, which may have been lost, and continues the REGISTERs that need not wait any more.
func (f *Failover) retryDisplacements() {
	all := &f.displacements
	waiting := all.waiting
	all.waiting = nil
	maps.DeleteFunc(all.revoked, func(_ registry.RecordKey, at time.Time) bool { return f.m.Now.Sub(at) >= RivalRetry })
	for _, r := range waiting {
		if !f.displaceDrainedCallees(r) {
			f.m.requestRegistration(r.key, r.invoke, r.flags, r.callee, r.done)
		}
	}
}

// dropDisplacements removes a session's REGISTERs that wait for a drained callee.
func (f *Failover) dropDisplacements(session wamp.ID) {
	all := &f.displacements
	all.waiting = slices.DeleteFunc(all.waiting, func(r *displacingRegistration) bool {
		if r.key.Session == session {
			f.m.failIfSessionEnding(r.callee, r.done)
		}
		return r.key.Session == session
	})
}

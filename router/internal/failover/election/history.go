package election

import (
	"maps"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Each router derives the history of a service from the registrations that it sees; the history is never sent. A router that
// has just started knows only the manifest and the currently active instance, and so finds fewer reasons to replace that
// instance.

const (
	// previousProcedureTTL is how long after an active instance was replaced a standby can take over because it restores
	// procedures that this instance served. It exceeds the longest back-off of a crashing container. After that, a standby
	// with such procedures more likely runs an outdated release than a repaired one.
	previousProcedureTTL = 10 * time.Minute
	// probationTime is how long a standby must have had more procedures than the active instance before it takes over. It is
	// less than the default time for which calls wait for a callee (hold), so that a call of a new procedure is still
	// waiting then.
	probationTime = 5 * time.Second
	// probationFactor is the back-off factor for the time that a standby with additional procedures waits before it takes
	// over. It applies once for each failure of that application release after a take-over, up to maxProbationTime.
	probationFactor  = 4
	maxProbationTime = 15 * time.Minute
	// stableAfter is how long an instance must be active to count as stable. If it fails earlier, instances of its application
	// release wait longer before they take over again.
	stableAfter = 5 * time.Minute
	// failureTTL is how long the router remembers that an instance failed soon after it became active.
	failureTTL = 2 * maxProbationTime
)

// serviceHistory records which procedures the currently and previously active instances of a service have served.
type serviceHistory struct {
	// lastActive is the session of the most recently active instance, and heldSince is when it took over. lastActiveLeft is
	// true if its registration has ended.
	lastActive     wamp.ID
	heldSince      time.Time
	lastActiveLeft bool
	// activeProcedures holds the procedures of the service's most recently active instance. servedVersion is incremented
	// with each change of that set.
	activeProcedures map[Key]struct{}
	servedVersion    uint64
	// inherited is true if an edit has moved procedures into activeProcedures since an instance last became active.
	inherited bool
	// unregistered lists the procedures that the active instance has just unregistered, oldest first. They still count as
	// its procedures for a moment (registrationQuietPeriod), because an instance that stops unregisters its procedures one by one.
	unregistered []unregistration
	// previouslyServed maps each procedure of previously active instances to the time when the last instance that served it was
	// replaced. It is emptied once the active instance serves all expected procedures.
	previouslyServed map[Key]time.Time
	// hasServedAll is true if the active instance has at some time served all procedures of the manifest and of its
	// predecessors. It is cleared when another instance becomes active, and when an edit moves procedures here from another
	// service.
	hasServedAll    bool
	releaseFailures releaseFailures
}

type unregistration struct {
	procedure Key
	at        time.Time
}

// releaseFailures counts the failures of a new release of the application, after one of its instances took over because it
// had more procedures. Instance names change, so the release's instances are recognized by one procedure that the replaced
// instance lacked.
type releaseFailures struct {
	procedure Key
	failures  int
	failedAt  time.Time
}

// hasFailed reports whether an instance of the application release has recently failed soon after it became active.
func (f *releaseFailures) hasFailed(now time.Time) bool {
	return f.failures > 0 && now.Sub(f.failedAt) < failureTTL
}

// probationTime returns how long an instance of the failed release must wait before it takes over again.
func (f *releaseFailures) probationTime() time.Duration {
	wait := probationTime
	for i := 0; i < f.failures && wait < maxProbationTime; i++ {
		wait *= probationFactor
	}
	return min(wait, maxProbationTime)
}

// updateHistory updates the history of a service's active instances when a candidate's entry changes from old to next. Either
// may be nil.
func (m *Machine) updateHistory(el *election, list *registry.CalleeList, old, next *registry.Entry) {
	m.noteActiveRole(el.key)
	if m.isPool(el.key) {
		m.noteJobRunner(el, list.Holder())
	}
	h := &el.history
	if old != nil && old.Session == h.lastActive {
		m.noteActiveInstanceChanged(el, old, next)
	}
	holder := list.Holder()
	if holder != nil && !holder.Left() && (holder.Session != h.lastActive || h.lastActiveLeft) {
		m.noteNewActiveInstance(el, list, holder)
	}
}

// noteActiveInstanceChanged updates a service's history if the change from old to next means that the most recently active instance
// has left or failed.
func (m *Machine) noteActiveInstanceChanged(el *election, old, next *registry.Entry) {
	h := &el.history
	if next == nil || next.Left() {
		m.forgetUnregistered(el)
		h.lastActiveLeft = true
	}
	if next == nil || !old.Standing().Phase.Holds() || old.Left() || isFailing(old) || old.Standing().Failing {
		return
	}
	_, onTrial := h.activeProcedures[h.releaseFailures.procedure]
	if !onTrial || (!next.Standing().Broken && !isFailing(next) && !next.Standing().Failing) {
		return
	}
	if !h.releaseFailures.hasFailed(m.now) {
		h.releaseFailures.failures = 0
	}
	h.releaseFailures.failures++
	h.releaseFailures.failedAt = m.now
	if m.now.Sub(h.heldSince) >= stableAfter {
		h.releaseFailures = releaseFailures{}
	}
}

func isFailing(e *registry.Entry) bool { return e.Unreachable() || e.EjectedUntil != 0 }

// noteNewActiveInstance records holder as the service's most recently active instance, together with its procedures.
func (m *Machine) noteNewActiveInstance(el *election, list *registry.CalleeList, holder *registry.Entry) {
	h := &el.history
	m.forgetUnregistered(el)
	cause := holder.Standing().Cause
	replaced := list.Find(func(e *registry.Entry) bool { return e.Session == h.lastActive && !e.Left() })
	// Remember the previous active instance's procedures, so that a standby that restores them can take over. But not if
	// that instance was replaced while healthy: it and its successor could each lack a procedure of the other, and would
	// keep replacing each other.
	own := m.proceduresByInstance[el.key][holder.Session]
	switch {
	case cause == registry.Registered && replaced != nil:
		h.trackReleaseFailures(own)
	case h.inherited && h.isServedBy(own):
		// The service was renamed. If the holder's own procedures counted as a predecessor's, no standby could restore others.
	default:
		h.rememberServed(m.now)
	}
	h.inherited = false
	h.hasServedAll = h.hasServedAll && cause == registry.Returned
	if h.hasServedAll {
		h.previouslyServed = nil
	}
	h.lastActive = holder.Session
	h.heldSince = m.now
	h.lastActiveLeft = false
	h.unregistered = nil
	h.servedVersion++
	h.activeProcedures = map[Key]struct{}{}
	for _, procedure := range m.proceduresOf(el.key, holder.Session) {
		h.activeProcedures[procedure] = struct{}{}
	}
}

// migrateHistories is called after a configuration change, which may have moved procedures between services. A service's
// history lists the procedures that its active instances have served, so that instances that offer them are preferred. The
// entries of each moved procedure are transferred to the history of its new service.
func (m *Machine) migrateHistories() {
	for _, key := range sortedKeys(m.elections) {
		m.inheritElectedProcedure(key)
		from := &m.elections[key].history
		for procedure := range from.activeProcedures {
			to, held := m.historyOfNewService(procedure, key)
			if to == nil {
				continue
			}
			if held {
				to.addPreviouslyServed(procedure, m.now)
			} else {
				to.inherit(procedure)
			}
			delete(from.activeProcedures, procedure)
			from.servedVersion++
		}
		for procedure, at := range from.previouslyServed {
			if to, _ := m.historyOfNewService(procedure, key); to != nil {
				to.addPreviouslyServed(procedure, at)
				delete(from.previouslyServed, procedure)
			}
		}
	}
}

// inheritElectedProcedure adds a procedure that has an elected callee of its own to the history of the service that an edit has
// moved it to, unless that service has an active instance. An instance that lacks the procedure can still win the service's
// first election, if it has served an undeclared one. The history then lets the former callee restore the procedure.
func (m *Machine) inheritElectedProcedure(procedure Key) {
	callee := electedCalleeOf(m.list(procedure))
	if callee == nil || callee.Standing().Term == 0 {
		return
	}
	to, held := m.historyOfNewService(procedure, procedure)
	if to != nil && !held {
		to.inherit(procedure)
	}
}

// inherit counts a procedure that an edit has moved to this service among those of the most recently active instance.
func (h *serviceHistory) inherit(procedure Key) {
	add(&h.activeProcedures, procedure)
	h.servedVersion++
	h.inherited = true
}

// historyOfNewService finds the service to which an edit has moved procedure; the parameter former is its old election. It
// returns the new service's history of served procedures, and whether that service has an active instance. history is nil if
// no other service contains the procedure.
func (m *Machine) historyOfNewService(procedure, former Key) (history *serviceHistory, held bool) {
	key, s := m.declaredIn(procedure)
	if s == nil || key == former {
		return nil, false
	}
	return &m.election(key).history, m.list(key).Holder() != nil
}

// addPreviouslyServed adds a procedure that a configuration change has moved to this service. at is when its old service
// last served it. If this service's active instance lacks the procedure, a standby that has it may then take over.
func (h *serviceHistory) addPreviouslyServed(procedure Key, at time.Time) {
	put(&h.previouslyServed, procedure, at)
	h.hasServedAll = false
}

// isServedBy reports whether instance has all procedures of the most recently active instance.
func (h *serviceHistory) isServedBy(instance *instanceProcedures) bool {
	for procedure := range h.activeProcedures {
		if !instance.has(procedure) {
			return false
		}
	}
	return true
}

// rememberServed adds the procedures of the most recently active instance to h.previouslyServed. If its successor lacks some
// of them, a standby that has them may then take over.
func (h *serviceHistory) rememberServed(now time.Time) {
	h.expirePreviouslyServed(now)
	for procedure := range h.activeProcedures {
		put(&h.previouslyServed, procedure, now)
	}
}

// expirePreviouslyServed forgets the procedures of instances that were replaced at least previousProcedureTTL ago, so that
// restoring them is no longer a reason for a standby to take over.
func (h *serviceHistory) expirePreviouslyServed(now time.Time) {
	maps.DeleteFunc(h.previouslyServed, func(_ Key, at time.Time) bool { return now.Sub(at) >= previousProcedureTTL })
}

// trackReleaseFailures starts counting the failures of successor's application release, when successor replaces a healthy active
// instance. If that release is already being tracked, its count is kept.
func (h *serviceHistory) trackReleaseFailures(successor *instanceProcedures) {
	_, served := h.activeProcedures[h.releaseFailures.procedure]
	if successor == nil || (successor.has(h.releaseFailures.procedure) && !served) {
		return
	}
	var first Key
	for procedure, entry := range successor.procedures {
		_, served := h.activeProcedures[procedure]
		if entry.required && !served && (first == Key{} || procedure.Compare(first) < 0) {
			first = procedure
		}
	}
	h.releaseFailures = releaseFailures{procedure: first}
}

// noteServed updates a service's history when its active instance registers or unregisters a procedure. It ignores other
// sessions.
func (m *Machine) noteServed(service, procedure Key, session wamp.ID, registered bool) {
	el := m.elections[service]
	if el == nil || el.history.lastActive != session || el.history.lastActiveLeft {
		return
	}
	h := &el.history
	_, served := h.activeProcedures[procedure]
	switch {
	case !registered:
		m.forgetUnregistered(el)
		h.unregistered = append(h.unregistered, unregistration{procedure: procedure, at: m.now})
	case !served:
		h.activeProcedures[procedure] = struct{}{}
		h.servedVersion++
	}
}

// forgetUnregistered removes from the history the procedures that the active instance unregistered at least registrationQuietPeriod
// ago, unless that instance has ended.
func (m *Machine) forgetUnregistered(el *election) {
	h := &el.history
	own := m.proceduresByInstance[el.key][h.lastActive]
	for !h.lastActiveLeft && len(h.unregistered) > 0 && m.now.Sub(h.unregistered[0].at) >= registrationQuietPeriod {
		procedure := h.unregistered[0].procedure
		h.unregistered = h.unregistered[1:]
		if !own.has(procedure) {
			delete(h.activeProcedures, procedure)
			h.servedVersion++
		}
	}
}

// countSharedWithActive returns how many non-optional procedures session has in common with the service's most recently active
// instance. r holds the procedures that session has registered, and caches the result.
func (h *serviceHistory) countSharedWithActive(session wamp.ID, r *instanceProcedures) int {
	if session == h.lastActive && !h.lastActiveLeft {
		return r.required
	}
	if r.servedVersion == h.servedVersion {
		return r.sharedWithActive
	}
	r.servedVersion = h.servedVersion
	r.sharedWithActive = 0
	for procedure, entry := range r.procedures {
		_, served := h.activeProcedures[procedure]
		entry.sharedWithActive = entry.required && served
		r.procedures[procedure] = entry
		if entry.sharedWithActive {
			r.sharedWithActive++
		}
	}
	return r.sharedWithActive
}

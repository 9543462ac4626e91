package report

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxSimilarChanges is how many history entries are recorded when the same change hits many procedures at once. One callee with
// thousands of declared procedures would otherwise displace the whole history.
const maxSimilarChanges = 10

// memberState is the Recorder's last known state of another router.
type memberState struct {
	*registry.Member
	// firstSeen is when the Recorder first saw the router.
	firstSeen time.Time
	// stopped is true once the history has a RouterStopped entry for the router.
	stopped bool
	// callsPassedOn is true once the router has sent its failed and slow calls to another router.
	callsPassedOn bool
}

// compareMembers returns a history entry for each other router that has joined, begun to stop or been lost since the
// previous call.
func (r *Recorder) compareMembers(at time.Time) []incidents.Change {
	var changes []incidents.Change
	add := func(kind incidents.Kind, m *memberState, happened time.Time) {
		changes = append(changes, incidents.Change{At: happened, Kind: kind, Router: m.Replica, ID: string(m.ID)})
		if kind != incidents.RouterJoined {
			r.routerLeft = happened
			r.routerLeaving = at
		}
	}
	if began := r.drainBegan.Load(); began != nil {
		r.routerLeft = *began
		r.routerLeaving = at
	}
	live := r.reporter.realms.LivePeers()
	for _, id := range slices.Sorted(maps.Keys(r.members)) {
		known := r.members[id]
		if !known.stopped && known.Draining.Load() {
			known.stopped = true
			add(incidents.RouterStopped, known, at)
		}
		if known.stopped {
			r.routerLeaving = at
		}
		if slices.ContainsFunc(live, func(m *registry.Member) bool { return m.ID == id }) {
			continue
		}
		delete(r.members, id)
		r.departed[id] = known
		if !known.stopped {
			add(incidents.RouterLost, known, departureTime(known.Member, at))
		}
	}
	for _, m := range live {
		if known := r.members[m.ID]; known != nil {
			known.Member = m
			continue
		}
		r.members[m.ID] = &memberState{Member: m, firstSeen: time.Now()}
		add(incidents.RouterJoined, r.members[m.ID], at)
	}
	return changes
}

// departureTime returns when a router, or an instance at that router, has left. noticed is when it was removed from the
// registry. A lost router and its instances are removed only after a wait, in which they already serve nobody.
func departureTime(router *registry.Member, noticed time.Time) time.Time {
	if lost := router.LostSince.Load(); lost != nil && lost.Before(noticed) {
		return *lost
	}
	return noticed
}

// subjectState is the Recorder's last known state of a service or a declared procedure.
type subjectState struct {
	instances map[wamp.ID]instanceName
	// active is the name of the instance that was active last. It is empty after an outage.
	active string
	// lastTakeOver is the time of the newest take-over that the Recorder has processed, in microseconds since 1970.
	lastTakeOver int64
	// leaseWait is the history entry for the lease that calls currently wait for, or nil.
	leaseWait *incidents.Change
	// lastDeparture is the latest time at which an instance has left.
	lastDeparture time.Time
	// inOutage is true if the service or procedure has lost all its instances.
	inOutage    bool
	outageEnded time.Time
	// outageHasEntry is true if the beginning of the last outage got its own history entry, and was not merged into the entry
	// of another procedure.
	outageHasEntry bool
	// lastDisruption is the time of the last change that can affect callers, which is any change except a joining instance.
	lastDisruption time.Time
	// entry and entryAt are the subject and the time of the history entry that explains this service's or procedure's failed
	// or delayed calls. entry names another procedure if the same change of many procedures was merged into one history
	// entry.
	entry   view.Subject
	entryAt time.Time
}

// noteChange records change as the latest event that can affect the callers of a service or procedure. It ignores joining
// instances. entry is the history entry that represents the change: change itself, or the entry that it was merged into.
func (s *subjectState) noteChange(change, entry *incidents.Change) {
	if change.Kind == incidents.InstanceJoined {
		return
	}
	if change.At.After(s.lastDisruption) {
		s.lastDisruption = change.At
	}
	if change.Kind == incidents.OutageBegan {
		s.outageHasEntry = entry.Subject == change.Subject
	}
	if change.Kind == incidents.OutageEnded && !s.outageHasEntry {
		return // the history has no entry for the beginning of this outage to refer to
	}
	s.entry = entry.Subject
	s.entryAt = entry.At
}

type instanceName struct {
	name, router string
	member       *registry.Member
	// since is the time of the instance's oldest registration.
	since time.Time
}

// compareSubjects compares the services and procedures in pending with their last known state, and returns the differences
// as history entries.
func (r *Recorder) compareSubjects(pending pendingChanges) []incidents.Change {
	subjects := r.changedSubjects(pending)
	callees := r.calleesOf(subjects)
	r.calleesChanged = r.calleesChanged || pending.all || len(subjects) > 0
	var changes []incidents.Change
	for _, subject := range subjects {
		state := r.subjects[subject]
		if state == nil {
			state = &subjectState{}
			r.subjects[subject] = state
		}
		before := state.instances
		changes = append(changes, r.compareInstances(subject, state, callees[subject], pending.since)...)
		r.collectInstanceExits(subject, before, state.instances, callees[subject])
		if subject.Service != "" {
			r.AccessHistory.setServed(subject, len(state.instances) > 0)
		}
		changes = append(changes, r.compareActive(subject, state)...)
		changes = append(changes, r.compareLeaseWait(subject, state, pending.since)...)
	}
	slices.SortStableFunc(changes, func(a, b incidents.Change) int { return orderSubjects(a.Subject, b.Subject) })
	return r.limitSimilarChanges(changes)
}

// changedSubjects returns the services and declared procedures that the pending notifications concern. If all may have
// changed, it also drops the state of those that are no longer declared.
func (r *Recorder) changedSubjects(pending pendingChanges) []view.Subject {
	found := map[view.Subject]bool{}
	add := func(key registry.ProcedureKey) {
		subject, declared := r.reporter.subjectOf(key)
		if declared {
			found[subject] = true
		}
	}
	registered := func(key registry.ProcedureKey) {
		subject, _ := r.reporter.subjectOf(key)
		if subject.Service != "" && !key.IsService() {
			r.AccessHistory.remember(key)
		}
	}
	for key := range pending.keys {
		add(clusterKey(key))
		registered(clusterKey(key))
	}
	if pending.all {
		for key := range r.reporter.realms.Node.DeclaredKeys {
			registered(key)
		}
		for _, key := range r.reporter.realms.Node.ServiceKeys() {
			add(key)
		}
		for realm := range r.reporter.realms.All {
			for figures := range realm.Dealer.Figures {
				add(registry.ProcedureKey{Realm: realm.Name, Match: figures.Match, URI: figures.URI})
			}
		}
		for subject := range r.subjects {
			if !found[subject] {
				delete(r.subjects, subject)
				r.AccessHistory.setServed(subject, false)
			}
		}
	}
	return slices.Collect(maps.Keys(found))
}

func orderSubjects(a, b view.Subject) int {
	return cmp.Or(cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Service, b.Service), cmp.Compare(a.URI, b.URI), cmp.Compare(a.Match, b.Match))
}

func keyOf(subject view.Subject) registry.ProcedureKey {
	if subject.Service != "" {
		return registry.ServiceKey(subject.Realm, subject.Service)
	}
	return clusterKey(view.ProcedureKey{Realm: subject.Realm, Match: subject.Match, URI: subject.URI})
}

// calleesOf maps each of the given services and procedures to its callees. A session may be listed several times.
func (r *Recorder) calleesOf(subjects []view.Subject) map[view.Subject][]registry.CalleeInfo {
	node := r.reporter.realms.Node
	callees := make(map[view.Subject][]registry.CalleeInfo, len(subjects))
	var unelected []registry.ProcedureKey
	for _, subject := range subjects {
		key := keyOf(subject)
		info, listed := node.Procedure(key)
		callees[subject] = info.Callees
		// A service that elects an active instance has its own callee list, with each instance once. For other services, the
		// callees of all their procedures must be read.
		if key.IsService() && !listed {
			unelected = append(unelected, key)
		}
	}
	for key, procedures := range node.ProceduresOfServices(unelected) {
		subject := view.Subject{Realm: key.Realm, Service: key.ServiceID()}
		for i := range procedures {
			callees[subject] = append(callees[subject], procedures[i].Callees...)
		}
	}
	return callees
}

// compareInstances returns history entries for the instances of a service or procedure that have left or joined, and for the
// beginning or end of an outage. It updates state.
func (r *Recorder) compareInstances(subject view.Subject, state *subjectState, callees []registry.CalleeInfo, at time.Time) []incidents.Change {
	present := map[wamp.ID]instanceName{}
	expected := false // true if an instance was told to reconnect, and calls wait for its return
	for i := range callees {
		callee := &callees[i]
		known, wasPresent := state.instances[callee.Session]
		_, seen := present[callee.Session]
		switch {
		case callee.Left:
			expected = true
		case seen:
		case wasPresent:
			known.member = callee.Member // a router that has rejoined can have a new Member
			present[callee.Session] = known
		default:
			present[callee.Session] = r.nameOf(callee)
		}
	}
	var changes []incidents.Change
	add := func(kind incidents.Kind, session wamp.ID, instance instanceName, happened time.Time) {
		changes = append(changes, incidents.Change{
			At: happened, Kind: kind, Subject: subject, Instance: instance.name, Router: instance.router,
			ID: strconv.FormatUint(uint64(session), 10),
		})
	}
	emptySince := at
	for _, session := range sessionsOnlyIn(state.instances, present) {
		instance := state.instances[session]
		left := departureTime(instance.member, at)
		add(incidents.InstanceLeft, session, instance, left)
		if left.After(state.lastDeparture) {
			state.lastDeparture = left
		}
		emptySince = state.lastDeparture
	}
	for _, session := range sessionsOnlyIn(present, state.instances) {
		add(incidents.InstanceJoined, session, present[session], at)
	}
	switch {
	case len(present) > 0 && state.inOutage:
		state.inOutage = false
		state.outageEnded = at
		changes = append(changes, incidents.Change{At: at, Kind: incidents.OutageEnded, Subject: subject})
	case len(present) == 0 && state.instances != nil && !state.inOutage && !expected:
		state.inOutage = true
		state.active = ""
		changes = append(changes, incidents.Change{At: emptySince, Kind: incidents.OutageBegan, Subject: subject})
	}
	if len(present) > 0 || state.instances != nil { // nil means that the service or procedure never had an instance
		state.instances = present
	}
	return changes
}

// sessionsOnlyIn returns the sessions that are keys of in but not of notIn, in ascending order.
func sessionsOnlyIn(in, notIn map[wamp.ID]instanceName) []wamp.ID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(in)), func(session wamp.ID) bool {
		_, both := notIn[session]
		return both
	})
}

// collectInstanceExits appends to r.instanceExits this router's instances of a service or procedure that have stopped or
// crashed. It skips instances whose session the router itself has ended.
func (r *Recorder) collectInstanceExits(subject view.Subject, before, after map[wamp.ID]instanceName, callees []registry.CalleeInfo) {
	in := r.reporter.realms
	for session, instance := range before {
		_, stays := after[session]
		if stays || instance.router != in.Replica || len(r.instanceExits) == incidents.MaxEntries {
			continue
		}
		ending := in.ExitReasonOf(session)
		away := slices.ContainsFunc(callees, func(c registry.CalleeInfo) bool { return c.Session == session && c.Away })
		if ending != "" && !away {
			r.instanceExits = append(r.instanceExits, formerInstance{
				Subject: subject, Session: strconv.FormatUint(uint64(session), 10), Instance: instance.name,
				Ending: ending, RegisteredFor: time.Since(instance.since),
			})
		}
	}
}

func (r *Recorder) nameOf(callee *registry.CalleeInfo) instanceName {
	who := r.reporter.realms.Node.CalleeName(callee)
	name := v1alpha1.RouterCalleeState{Instance: who.Instance, AuthID: who.AuthID, Address: who.Address}.Name()
	return instanceName{
		name:   cmp.Or(name, "session "+strconv.FormatUint(uint64(callee.Session), 10)),
		router: callee.Replica,
		member: callee.Member,
		since:  registry.StampTime(callee.Stamp),
	}
}

// compareActive returns a history entry for each time that the active instance of a service or procedure has changed since
// the previous call.
func (r *Recorder) compareActive(subject view.Subject, state *subjectState) []incidents.Change {
	key := keyOf(subject)
	kind := incidents.ActiveInstanceChanged
	d := r.reporter.realms.Node.Declaration(key)
	if d != nil && !v1alpha1.InvocationPolicy(d.Invoke.String()).HasActiveCallee() {
		kind = incidents.LeaseMoved
	}
	var changes []incidents.Change
	for _, move := range r.reporter.activeChanges(key) {
		if move.At <= state.lastTakeOver {
			continue
		}
		state.lastTakeOver = move.At
		from := cmp.Or(move.From, state.active)
		if move.To == "" {
			continue
		}
		state.active = move.To
		if from == "" || from == move.To {
			continue
		}
		changes = append(changes, incidents.Change{
			At: time.UnixMicro(move.At), Kind: kind, Subject: subject, Instance: move.To, From: from,
			Cause: move.Cause, Term: move.Term, ID: strconv.FormatUint(move.ToStamp, 10),
		})
	}
	if state.inOutage {
		state.active = ""
	}
	return changes
}

// limitSimilarChanges keeps at most maxSimilarChanges of the history entries that differ only in their procedure. The last
// kept entry represents the dropped ones, in its field More. The end of an outage is always kept if its beginning was, or
// that outage would seem to continue.
func (r *Recorder) limitSimilarChanges(changes []incidents.Change) []incidents.Change {
	type likeness struct {
		kind           incidents.Kind
		instance, from string
	}
	var kept []incidents.Change
	positions := map[likeness][]int{}
	for _, change := range changes {
		state := r.subjects[change.Subject]
		like := likeness{change.Kind, change.Instance, change.From}
		entry := &change
		switch {
		case !change.IsProcedure():
			kept = append(kept, change)
		case len(positions[like]) < maxSimilarChanges || change.Kind == incidents.OutageEnded && state.outageHasEntry:
			positions[like] = append(positions[like], len(kept))
			kept = append(kept, change)
		default:
			entry = &kept[positions[like][maxSimilarChanges-1]]
			entry.MoreProcedures = true
		}
		state.noteChange(&change, entry)
	}
	return kept
}

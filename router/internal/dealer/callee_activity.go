package dealer

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// This file sends the notices from which a callee learns whether it is the active instance. Package wampext describes them.

// activity is a callee's state in the election that covers one of its registrations.
type activity uint8

const (
	noElection activity = iota
	standby
	undecided // a standby that is new or has just been active, and may be about to become active
	elected
	poolMember
)

var activityNames = [...]wampext.Activity{
	noElection: wampext.NoElection,
	standby:    wampext.Standby,
	undecided:  wampext.Standby,
	elected:    wampext.Active,
	poolMember: wampext.Active,
}

// electedCallees maps each election whose active instance is connected to this router to that instance. It follows the meta
// events, so that notices agree with wamp.service.on_active.
type electedCallees struct {
	mu         sync.Mutex // may be locked while calleeSide.mu is held, but not the other way round
	byElection map[registry.ProcedureKey]*Client
}

func (e *electedCallees) get(election registry.ProcedureKey) *Client {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.byElection[election]
}

func (e *electedCallees) swap(election registry.ProcedureKey, next *Client) (previous *Client) {
	e.mu.Lock()
	defer e.mu.Unlock()
	previous = e.byElection[election]
	if next == nil {
		delete(e.byElection, election)
		return previous
	}
	if e.byElection == nil {
		e.byElection = map[registry.ProcedureKey]*Client{}
	}
	e.byElection[election] = next
	return previous
}

// SetElected records the winner of the election of a service or procedure, and notifies it and its predecessor. winner is nil
// if no session of this router is elected. Calls must come in the order of the results, from one goroutine.
func (d *Dealer) SetElected(election registry.ProcedureKey, winner *Client) {
	previous := d.elected.swap(election, winner)
	for _, cl := range [...]*Client{previous, winner} {
		if cl != nil {
			cl.reportElection(election)
		}
	}
}

func (cl *calleeSide) reportElection(election registry.ProcedureKey) {
	id := cl.dealer.realm.ProcedureID(election.Match, election.URI)
	cl.mu.Lock()
	defer cl.mu.Unlock()
	if election.IsService() {
		cl.reportService(election.ServiceID())
	} else if reg := cl.registrations[id]; reg != nil {
		cl.reportActivity(reg)
	}
}

// reportService sends the due notices about the registrations of a service. Called with mu held.
func (cl *calleeSide) reportService(service string) {
	version := cl.dealer.realm.DeclaredVersion()
	if version == cl.byServiceVersion {
		for reg := range cl.byService[service] {
			cl.reportActivity(reg)
		}
		return
	}
	// A new service can elect an instance before ApplyDeclared runs, and the notice must precede the first call.
	cl.byServiceVersion = version
	for _, reg := range cl.registrations {
		cl.reportActivity(reg)
	}
}

// reportActivity sends a notice if the callee has asked for notices about reg, and its state has changed. Called with mu held.
func (cl *calleeSide) reportActivity(reg *registration) {
	if !reg.reportsActivity || !reg.confirmed {
		return
	}
	election := cl.dealer.realm.ElectionOf(reg.match, reg.uri)
	cl.listUnderService(reg, election.Key.ServiceID())
	now := cl.activityIn(election)
	if now == standby && reg.activity != standby && cl.isUndecided(reg) {
		now = undecided
		cl.recheckSoon(reg)
	}
	if now != reg.activity {
		reg.activity = now
		cl.sendActivity(reg, activityNames[now])
	}
}

// awaitedElections holds a callee's registrations whose election is undecided. They are polled, because no event signals each
// decision: the callee may be drained meanwhile, or a link may return.
type awaitedElections struct {
	// registrations is not empty exactly while a check is scheduled.
	registrations map[*registration]struct{}
	lostSession   wamp.ID
}

// undecidedPoll is how often an undecided election is checked.
const undecidedPoll = 50 * time.Millisecond

func (cl *calleeSide) undecided() *awaitedElections {
	if cl.awaitedElections == nil {
		cl.awaitedElections = &awaitedElections{registrations: map[*registration]struct{}{}}
	}
	return cl.awaitedElections
}

// isUndecided reports whether the callee may be about to become active for reg. Called with mu held.
func (cl *calleeSide) isUndecided(reg *registration) bool {
	var lost wamp.ID
	if cl.awaitedElections != nil {
		lost = cl.awaitedElections.lostSession
	}
	return cl.session.Open() && cl.dealer.realm.IsUndecided(reg.id, cl.session.ID, lost)
}

// recheckSoon makes reportActivity run for reg again. Called with mu held.
func (cl *calleeSide) recheckSoon(reg *registration) {
	awaited := cl.undecided()
	if len(awaited.registrations) == 0 {
		time.AfterFunc(undecidedPoll, func() {
			cl.mu.Lock()
			defer cl.mu.Unlock()
			due := awaited.registrations
			awaited.registrations = map[*registration]struct{}{}
			for reg := range due {
				if cl.registrations[reg.id] == reg {
					cl.reportActivity(reg)
				}
			}
		})
	}
	awaited.registrations[reg] = struct{}{}
}

// listUnderService moves reg within byService, or removes it if service is "". Called with mu held.
func (cl *calleeSide) listUnderService(reg *registration, service string) {
	if service == reg.service {
		return
	}
	delete(cl.byService[reg.service], reg)
	if len(cl.byService[reg.service]) == 0 {
		delete(cl.byService, reg.service)
	}
	reg.service = service
	if service == "" {
		return
	}
	if cl.byService == nil {
		cl.byService = map[string]map[*registration]struct{}{}
	}
	if cl.byService[service] == nil {
		cl.byService[service] = map[*registration]struct{}{}
	}
	cl.byService[service][reg] = struct{}{}
}

func (cl *calleeSide) activityIn(election cluster.Election) activity {
	switch {
	case election == cluster.Election{}:
		return noElection
	case election.Pool:
		return poolMember
	case cl.dealer.elected.get(election.Key) == cl.parent:
		return elected
	}
	return standby
}

// withdrawActivity voids the notices about a registration that ends. Called with mu held.
func (cl *calleeSide) withdrawActivity(reg *registration) {
	cl.listUnderService(reg, "")
	if reg.activity != noElection {
		reg.activity = noElection
		cl.sendActivity(reg, wampext.Unregistered)
	}
}

func (cl *calleeSide) sendActivity(reg *registration, state wampext.Activity) {
	if cl.sessionEnded || !cl.session.Open() {
		return
	}
	notice := wampext.ActivityNotice{Procedure: reg.uri, Match: reg.match.String(), Activity: state, Undecided: reg.activity == undecided}
	_ = send(cl.session, nil, notice.Event(cl.session.Format())) // a closed connection makes the instance inactive anyway
}

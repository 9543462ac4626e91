package election

import (
	"fmt"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The cluster has two to four routers and two instances, A at router 0 and B at router 1. Both register two procedures, and keep
// asking for the lease of the first. An instance that is admitted always has an open call, which ends at the next tick.

const (
	// tick is the unit of time. It equals VoteTTL, and is just longer than the time for which a heartbeat keeps a vote valid.
	tick = time.Second
	// searchLease is the leaseDuration, and the finishWithin too.
	searchLease = 3 * tick
	// quickRestartLease is the leaseDuration with scenario.quickRestart.
	quickRestartLease = tick / 2
	realm             = "r"
)

var (
	procedures = [...]Key{{Realm: realm, URI: "svc.a"}, {Realm: realm, URI: "svc.b"}}
	epoch      = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
)

// clusterState is the state of all routers, instances and links at one point of the search.
type clusterState struct {
	shared    *sharedTables
	now       time.Time
	routers   [maxRouters]router
	instances [2]instance
	// packets holds the packets in flight, oldest first.
	packets []*packet
	// cut has the broken links, in both directions.
	cut [maxRouters][maxRouters]bool
	// delayed is the link whose packets wait, as packet.link returns it, or 0. delayedTicks counts the ticks since then.
	delayed, delayedTicks int
	// bound holds the remaining faults, deviations and window.
	bound
	history
	failure string
}

// instance is the client-side state of the service instance A or B.
type instance struct {
	// session is 0 while the instance has no session. sessions counts its sessions, and offline is true if it does not try to connect.
	session  wamp.ID
	sessions int
	offline  bool
	// askedAt is when the instance sent its open lease request, or zero. waitsForNextTick makes it wait for the next tick: after an
	// error, and while a slow job stops.
	askedAt          time.Time
	waitsForNextTick bool
	wantsToRelease   bool
	// wantsToRegister is true if the instance is about to register the procedures that it lacks. With the policy single, it retries
	// each tick.
	wantsToRegister bool
	job             job
	memory          memory
	// abandonedTerm is the term of the job that the end of a session has stopped; see scenario.releasesOwnLease.
	abandonedTerm uint64
	calls         [len(procedures)]call
	// streams says, by the id of the invocation, which streams of svc.b are open; see scenario.streams.
	streams [streamWithEnd + 1]bool
}

// job runs while its instance believes that it has the lease, even without a session.
type job struct {
	term  uint64
	until time.Time
}

type call struct {
	open bool
	term uint64
}

func instanceName(session wamp.ID) string { return string(rune('A' + session/100 - 1)) }

func termName(term uint64) string {
	if term == 0 {
		return "none"
	}
	elapsed := time.UnixMicro(int64(term)).Sub(epoch)
	return fmt.Sprintf("%d.%d", elapsed/time.Second, elapsed%time.Second/time.Microsecond)
}

func (w *clusterState) instanceOf(session wamp.ID) *instance { return &w.instances[session/100-1] }

func (w *clusterState) addTraceLine(format string, args ...any) {
	if w.shared.trace != nil {
		*w.shared.trace = append(*w.shared.trace, fmt.Sprintf(format, args...))
	}
}

func (w *clusterState) fail(format string, args ...any) {
	if w.failure == "" {
		w.failure = fmt.Sprintf(format, args...)
		w.addTraceLine("VIOLATION: %s", w.failure)
	}
}

// newClusterState returns a state in which the instance A has been active for a while.
func newClusterState(s *sharedTables) *clusterState {
	w := &clusterState{shared: s, now: epoch}
	s.cluster = w
	for i := range w.scenarioRouters() {
		w.routers[i] = router{shared: s, index: i}
		w.routers[i].start()
	}
	w.connectRouters()
	w.instances[1].offline = true
	for i := range 12 {
		w.settle()
		w.instances[1].offline = i < 2
		w.tick()
	}
	w.settle()
	w.instances[0].streams[endlessStream] = s.scenario.streams
	w.instances[0].streams[streamWithEnd] = s.scenario.streams
	return w
}

// scenarioRouters returns the routers of the scenario.
func (w *clusterState) scenarioRouters() []router { return w.routers[:w.shared.scenario.size()] }

// load copies w into the registry tables that all states share.
func (w *clusterState) load() {
	w.shared.cluster = w
	for i := range w.scenarioRouters() {
		w.routers[i].load()
	}
	for i := range w.instances {
		for session := wamp.ID(100 * (i + 1)); session <= wamp.ID(100*(i+1)+w.shared.scenario.faults+len(w.shared.scenario.initialEvents)+1); session++ {
			w.listSession(session, session == w.instances[i].session)
		}
	}
}

var sessionDetails = map[string]string{
	"A": string(wamp.MustDict(wamp.CBOR, map[string]any{"instance": "A"}).Raw),
	"B": string(wamp.MustDict(wamp.CBOR, map[string]any{"instance": "B"}).Raw),
}

func (w *clusterState) listSession(session wamp.ID, listed bool) {
	for _, t := range w.shared.tables {
		if !listed {
			t.Sessions.Delete(session)
			continue
		}
		info := registry.SessionInfo{Realm: realm, Session: session, Details: sessionDetails[instanceName(session)]}
		t.Sessions.Set(session, &registry.Session{SessionInfo: info})
	}
}

// takeNextStep makes the step that comes next unless the search deviates, and reports whether there was one. Packets arrive in the
// order in which they were sent, and then the instances act.
func (w *clusterState) takeNextStep() bool {
	at := slices.IndexFunc(w.packets, func(p *packet) bool { return p.link() != w.delayed })
	if at >= 0 {
		p := w.packets[at]
		w.packets = slices.Delete(w.packets, at, at+1)
		w.addToTrace(p)
		w.routers[p.to].step(func() { w.routers[p.to].receive(p) })
		if sender := &w.routers[p.from]; w.shared.scenario.keepsState && p.message == nil && sender.machine != nil {
			sender.step(func() {}) // the acknowledgement arrives
		}
		return true
	}
	return w.stepInstance(0) || w.stepInstance(1)
}

func (w *clusterState) settle() {
	for steps := 0; w.failure == "" && w.takeNextStep(); steps++ {
		if steps > 1000 {
			w.fail("the routers exchange messages without end")
		}
	}
}

// isQuiet reports whether no packet can arrive and no instance wants to act, so that only an event can follow.
func (w *clusterState) isQuiet() bool {
	flows := slices.ContainsFunc(w.packets, func(p *packet) bool { return p.link() != w.delayed })
	return !flows && !w.wantsToAct(0) && !w.wantsToAct(1)
}

func (w *clusterState) addToTrace(p *packet) {
	if w.shared.trace == nil {
		return
	}
	switch m := p.message.(type) {
	case *tenure.Vote:
		if m.Request.Term != 0 {
			w.addTraceLine("  r%d gets the vote of r%d for term %s: granted %t, binding %t", p.to, p.from, termName(m.Request.Term), m.Granted, m.Binding)
		}
	case *News:
		if m.Serial != 0 && m.Remaining == 0 {
			w.addTraceLine("  r%d learns from r%d that %s has released its lease", p.to, p.from, instanceName(m.Session))
		} else if m.Serial != 0 {
			w.addTraceLine("  r%d learns from r%d that the lease of %s lasts for %v", p.to, p.from, instanceName(m.Session), m.Remaining)
		}
	}
}

func (w *clusterState) wantsToAct(index int) bool {
	own := &w.instances[index]
	if w.routers[index].machine == nil || own.offline {
		return false
	}
	hasRequest := (own.wantsToRelease || own.askedAt.IsZero() || own.memory.owed.Term != 0) && !w.shared.scenario.quickRestart
	return own.session == 0 || own.wantsToRegister || (hasRequest && !own.waitsForNextTick)
}

// stepInstance lets an instance connect, release its lease or ask for it, and reports whether it did.
func (w *clusterState) stepInstance(index int) bool {
	if !w.wantsToAct(index) {
		return false
	}
	own := &w.instances[index]
	r := &w.routers[index]
	switch {
	case own.session == 0:
		own.sessions++
		own.session = wamp.ID(100*(index+1) + own.sessions)
		w.listSession(own.session, true)
		w.addTraceLine("  %s registers at r%d", instanceName(own.session), index)
		if w.shared.scenario.keepsState {
			r.step(func() { w.announceState(r, own) })
		}
		fallthrough
	case own.wantsToRegister:
		own.wantsToRegister = false
		r.step(func() { r.register(own.session, uint64(10*(w.instances[0].sessions+w.instances[1].sessions))) })
	case own.memory.owed.Term != 0:
		w.performStateStep(index)
	case own.wantsToRelease:
		own.wantsToRelease = false
		own.job = job{}
		w.addTraceLine("  %s stops its job and releases the lease", instanceName(own.session))
		r.step(func() { r.machine.Release(procedures[0], own.session) })
	default:
		own.askedAt = w.now
		request := LeaseRequest{Procedure: procedures[0], Session: own.session, Wait: true}
		if w.shared.scenario.releasesOwnLease {
			request.Token = instanceName(own.session)
			request.Ended = own.abandonedTerm
		}
		r.step(func() { r.machine.Lease(request, nil) })
	}
	return true
}

// deliverLeaseReply passes the reply to a lease request to the instance that sent the request.
func (w *clusterState) deliverLeaseReply(a LeaseReply) {
	own := w.instanceOf(a.Request.Session)
	if own.session != a.Request.Session {
		return
	}
	until := own.askedAt.Add(a.Grant.Duration)
	own.askedAt = noTime
	own.waitsForNextTick = a.Grant.Error != nil
	switch {
	case !a.Grant.Held:
		if own.job.term != 0 { // the reply may never reach the job, so the job keeps running until its lease expires
			w.addTraceLine("  the lease of %s is not renewed", instanceName(own.session))
			w.judgeLostLease()
		}
	case a.Grant.Recalled:
		own.wantsToRelease = true
		own.waitsForNextTick = w.shared.scenario.slowJob
	case w.now.Before(until):
		if own.job.term != a.Grant.Term {
			w.addTraceLine("  %s starts its job in term %s", instanceName(own.session), termName(a.Grant.Term))
			w.judgeState(int(own.session/100-1), a.Grant.Term)
		}
		own.job = job{term: a.Grant.Term, until: until}
	}
}

// tick lets a unit of time pass.
func (w *clusterState) tick() {
	w.now = w.now.Add(tick)
	w.addTraceLine("%v", w.now.Sub(epoch))
	if w.delayed != 0 {
		w.delayedTicks++
	}
	for i := range w.instances {
		own := &w.instances[i]
		own.waitsForNextTick = false
		own.wantsToRegister = w.shared.scenario.invoke == registry.Single
		own.calls = [len(procedures)]call{}
		if !w.now.Before(own.job.until) {
			own.job = job{}
		}
	}
	for i := range w.scenarioRouters() {
		r := &w.routers[i]
		if r.slow {
			r.slowTicks++
		}
		for j := range r.links {
			if r.links[j].silent {
				r.links[j].silentTicks++
			}
			if r.links[j].silentTicks > w.shared.scenario.extraLinkTicks[i] {
				r.links[j] = link{run: r.links[j].run, count: r.links[j].count}
			}
		}
		if r.machine != nil {
			r.loadMembers()
		}
	}
	w.judge() // judge also opens a new call at each instance that gets calls
	for i := range w.scenarioRouters() {
		r := &w.routers[i]
		if r.machine != nil {
			r.step(func() {
				r.removeWhere(func(old record) bool { return w.isGone(r, old.entry.Member) })
				r.machine.Tick()
			})
		}
	}
}

// isGone reports whether a member has no link to the router r, nor to any router that r is linked to.
func (w *clusterState) isGone(r *router, m *registry.Member) bool {
	of := int(m.Replica[1] - '0')
	if of == r.index || m.Up.Load() {
		return false
	}
	isWitness := func(third router) bool { return r.links[third.index].up && third.links[of].up }
	return !slices.ContainsFunc(w.scenarioRouters(), isWitness) || m != w.shared.member(r.index, of, w.routers[of].run)
}

// connectRouters brings up each link that is not cut, between routers that run.
func (w *clusterState) connectRouters() {
	for i := range w.scenarioRouters() {
		for j := range i {
			if !w.cut[i][j] && w.routers[i].machine != nil && w.routers[j].machine != nil {
				connect(&w.routers[j], &w.routers[i])
			}
		}
	}
}

func connect(a, b *router) {
	if a.links[b.index].up && b.links[a.index].up && !a.links[b.index].silent && !b.links[a.index].silent {
		return
	}
	a.links[b.index] = link{run: b.run, count: a.links[b.index].count + 1, up: true}
	b.links[a.index] = link{run: a.run, count: b.links[a.index].count + 1, up: true}
	a.step(func() { a.sendInitialSync(b.index) })
	b.step(func() { b.sendInitialSync(a.index) })
}

// canCutOff reports whether a link between some routers and the others is not cut yet.
func (w *clusterState) canCutOff(side ...int) bool {
	for other := range w.scenarioRouters() {
		if !slices.Contains(side, other) && slices.ContainsFunc(side, func(i int) bool { return !w.cut[i][other] }) {
			return true
		}
	}
	return false
}

// cutOff cuts the given routers off from the rest. The given routers notice the broken links late.
func (w *clusterState) cutOff(side ...int) {
	for _, i := range side {
		for other := range w.scenarioRouters() {
			if !slices.Contains(side, other) {
				w.cutLink(other, i, true)
			}
		}
	}
}

// cutLink breaks a link like breakLink, and keeps it from reconnecting until the network heals.
func (w *clusterState) cutLink(first, second int, late bool) {
	w.split = true
	w.cut[first][second] = true
	w.cut[second][first] = true
	w.breakLink(first, second, late)
}

// breakLink drops the packets between two routers. Both notice at once, unless late is set. Then only the first router does, and only
// if it has the default timeout for a silent peer.
func (w *clusterState) breakLink(first, second int, late bool) {
	w.packets = slices.DeleteFunc(w.packets, func(p *packet) bool {
		return (p.from == first && p.to == second) || (p.from == second && p.to == first)
	})
	for _, side := range [][2]int{{second, first}, {first, second}} {
		r := &w.routers[side[0]]
		l := &r.links[side[1]]
		if late && (side[0] == second || w.shared.scenario.extraLinkTicks[r.index] > 0) && l.up {
			l.silent = true
			continue
		}
		*l = link{run: l.run, count: l.count}
		if r.machine != nil {
			r.step(func() {})
		}
	}
}

// setSlow sets whether the confirmations on the links of a router are late.
func (w *clusterState) setSlow(index int, slow bool) {
	w.routers[index].slow = slow
	w.routers[index].slowTicks = 0
	for i := range w.scenarioRouters() {
		if w.routers[i].machine != nil {
			w.routers[i].step(func() {})
		}
	}
}

func (w *clusterState) crash(index int) {
	w.crashes++
	w.routers[index].machine = nil
	w.routers[index].records = nil
	if index < len(w.instances) {
		w.dropSession(index)
	}
	for other := range w.scenarioRouters() {
		if other != index && !w.cut[other][index] { // a crash goes unnoticed behind a cut
			w.breakLink(other, index, false)
		}
	}
	w.routers[index].links = [maxRouters]link{}
	w.forgetWhatCrashesLost()
}

// dropSession ends the session of an instance, which does not notice: its job goes on, unless scenario.releasesOwnLease is set.
func (w *clusterState) dropSession(index int) {
	own := &w.instances[index]
	w.listSession(own.session, false)
	*own = instance{sessions: own.sessions, offline: own.offline, job: own.job, memory: own.memory}
	own.memory.owed = wampext.StateNotice{}
	if w.shared.scenario.releasesOwnLease {
		own.abandonedTerm = own.job.term
		own.job = job{}
	}
}

// disconnect ends the session of an instance at a router that runs.
func (w *clusterState) disconnect(index int) {
	r := &w.routers[index]
	session := w.instances[index].session
	w.instances[index].offline = true
	w.dropSession(index)
	r.step(func() {
		for _, key := range slices.Concat(r.machine.Candidacies(session), procedures[:]) {
			e := r.machine.list(key).FindSession(r.self(), session)
			if e != nil {
				r.machine.Withdraw(r.procedure(key), e, false)
				w.judgeCrash(r, key, e)
			}
		}
		r.machine.CloseSession(session)
	})
}

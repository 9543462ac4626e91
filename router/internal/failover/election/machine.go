package election

import (
	"log/slog"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Key identifies a procedure, and also the election of its active callee. A key made by registry.ServiceKey identifies the
// election of a service's active instance.
type Key = registry.ProcedureKey

// Host is the interface through which the election state machine queries its router, changes registrations and pings
// callees. No method blocks.
type Host interface {
	// Peers returns the other routers that are known, in a fixed order.
	Peers() []*registry.Member
	// HasAllRegistrations reports whether every other router has sent its list of registrations, and so its leases, on the current
	// connections.
	HasAllRegistrations() bool
	// FoundedCluster reports whether all routers have started together, so that none has a vote from before this router's start.
	FoundedCluster() bool
	// IsReconnectingAfterPause reports whether the active callee in list may seem unreachable only because this process was
	// paused, and has yet to reconnect to the other routers.
	IsReconnectingAfterPause(list *registry.CalleeList) bool

	// Put adds or replaces a registration in the list that this router replicates to its peers, and Remove removes it. Both
	// call [Machine.OnRegistrationChanged].
	Put(record registry.Record, handle registry.CalleeHandle)
	Remove(key registry.RecordKey)
	// Version returns the current version of the list of registrations that this router replicates. Acknowledged reports
	// whether all reachable routers have received the given version.
	Version() uint64
	Acknowledged(version uint64) bool
	// Registering reports whether a session has an unanswered REGISTER for a procedure of a service.
	Registering(service Key, session wamp.ID) bool
	// Revoke ends a local session's registration on the router's initiative.
	Revoke(key registry.RecordKey)

	// Ping returns the result of the latest pings of callee, and sends a new ping if that result is not recent. The host
	// calls [Machine.Wake] for election when the answer arrives.
	Ping(callee *registry.Entry, election Key) PingResult
	// DropIfSilent pings a session of this router, and ends it unless it answers before the deadline.
	DropIfSilent(session wamp.ID, deadline time.Time)

	// Cause returns why the callee next replaces the last active callee. MaxPosition returns the largest position in the
	// take-over order that any candidate of the election has had. FailbackWait returns how long an instance must be healthy
	// before a failback, given its recent failures.
	Cause(election Key, list *registry.CalleeList, next *registry.Entry) registry.Cause
	MaxPosition(election Key) uint64
	FailbackWait(election Key, instance *registry.Entry, declared time.Duration) time.Duration
	// Failures returns how often in a row a preferred instance, or its group of instances, has failed soon after it became
	// active. It returns 0 once the instance or one of its group has been healthy for its failback wait.
	Failures(election Key, instance *registry.Entry) int
}

// PingResult says whether a callee answers pings.
type PingResult uint8

// The result is PingPending until the callee has answered a ping (Alive), or has not answered in time (Silent).
const (
	PingPending PingResult = iota
	Alive
	Silent
)

// PeerSummary summarizes the state of the other routers. When it changes, every candidate is evaluated again.
type PeerSummary struct {
	// Hash is a fingerprint that only serves to detect a change in the cluster's membership. For example, it changes with
	// the cluster size, and when a router reconnects, becomes unreachable or begins to shut down. Under the partition policy
	// Majority, it also changes when a router starts or stops answering heartbeats.
	Hash uint64
	// CutOff is true if this router reaches no other router, or no majority of the cluster.
	CutOff bool
	// RegistrationsPending is true if a newly connected router has not sent its list of registrations yet, or the changes
	// that follow that list may still be arriving.
	RegistrationsPending bool
}

// Output holds the messages, answers and callbacks that the router must deliver after [Machine.Run].
type Output struct {
	// Messages must be sent to the other routers after the registration changes that were made along with them.
	Messages []Envelope
	Grants   []LeaseReply
	Outcomes []Outcome
	// Changed lists the elections whose lease has begun or ended, or whose active instance has entered or left the phase of
	// stopping its background job. The router then updates its state report.
	Changed []Key
	// Processed lists the elections whose queued work is now done, if [Machine.NotifyWhenDone] has requested that
	// notification.
	Processed []Key
	// Callbacks must be called after the mutex that guards the Machine is released.
	Callbacks []func()
}

// Machine is one router's state machine for electing the active instances of all services and procedures. It does no I/O,
// starts no goroutine and reads no clock. The router passes inputs, calls [Machine.Run], and then processes Out. It must be
// used by one goroutine at a time.
type Machine struct {
	Out Output

	host   Host
	table  *registry.Table
	self   *registry.Member
	logger *slog.Logger
	rules  Rules

	now     time.Time
	members PeerSummary

	// declared holds the WampServices in this router's configuration.
	declared map[Key]*service
	// elections holds the state of each election that is declared or has an active instance. Other procedures have an entry
	// only until their registrations have been evaluated.
	elections map[Key]*election
	// proceduresByInstance maps a service and a session, at any router, to the service's procedures that the session has registered.
	proceduresByInstance map[Key]map[wamp.ID]*instanceProcedures
	// refusals maps a local session to the procedures that it could not register under the policy single.
	refusals map[wamp.ID]map[Key]refusedRegister
	// sessions holds the local sessions that take part in an election or are about to end.
	sessions map[wamp.ID]*session
	// ledger records the votes, terms and leases.
	ledger      *tenure.Ledger
	switchovers []*switchover
	// longCallWaits maps a local session that is being handed over to the state of the wait for its long calls.
	longCallWaits map[wamp.ID]*longCallWait
	keepers       keepers
	scheduler     scheduler

	cache cache
	// violation describes the first illegal phase transition of an election candidate, or is nil. Check returns it.
	violation error
	// Evaluations counts how often an election candidate has been evaluated. It is used to limit the work of Run, and by
	// tests.
	Evaluations int
}

// cache holds expensive results, which stay valid until Run returns.
type cache struct {
	// openCalls maps a session that is finishing its calls for a handover to these calls.
	openCalls map[wamp.ID]sessionOpenCalls
	// nextActive caches the callee that should become active next, and nextActiveList is the callee list for which it was
	// computed.
	nextActive     *registry.Entry
	nextActiveList *registry.CalleeList
}

// election is this router's local state for choosing the active instance of one service or procedure. The replicated state
// is in the registry.
type election struct {
	key        Key
	candidates map[wamp.ID]*candidateState
	// nonStandbys holds the local sessions that are not in phase Standby.
	nonStandbys map[wamp.ID]struct{}
	// positions remembers where disconnected instances stood in the take-over order, if their router was lost or told them
	// to reconnect elsewhere. The key is the hash of the instance's name and principal.
	positions map[uint64]RememberedPosition
	// history records which procedures the active instances of a service have served. It is empty in the election of a
	// single procedure.
	history serviceHistory
	// jobRunner is the instance that was last elected to run the background job of a load-balanced service, or nil.
	jobRunner      *instanceInfo
	lastTermReport termReport
	instanceComparison
	pendingWork
}

// session is the state of a session of this router, across its elections.
type session struct {
	// elections holds the services and procedures in whose elections the session is a candidate. finishing holds those in
	// which it is finishing its open calls for a handover.
	elections, finishing map[Key]struct{}
	// electionsByService holds the procedures of elections, by the service in which they are declared. It is nil until
	// Machine.declaredProceduresOf needs it, and again after the declarations have changed.
	electionsByService map[Key]map[Key]struct{}
	// acceptsCallbacksIn holds the elections in which the session still accepts calls from other services, although a handover holds
	// back its other calls.
	acceptsCallbacksIn map[Key]struct{}
	// jobs holds the first maxJobs procedures for which the session has requested a lease.
	jobs map[Key]struct{}
	// abandonedJobs holds the load-balanced services whose background job the session has stopped running, until it requests
	// the lease again.
	abandonedJobs map[Key]struct{}
	// revoked holds the procedures whose registration was revoked for lack of permission, until the session registers them
	// again.
	revoked map[Key]struct{}
	// jobsMustStop is true if the session is about to stop or be told to reconnect elsewhere, so it gets no new lease. closed is
	// true if its connection has ended while its registrations are still listed. Neither is cleared, since the session is
	// ending.
	jobsMustStop, closed bool
	// shutdown tracks the session's handovers after it has announced that it is about to stop, and is nil before. The
	// announcement also sets jobsMustStop.
	shutdown *gracefulShutdown
	// healthySince and failbackAt are the start and end of the latest period for which the session must stay healthy before
	// a failback (failover.failbackAfter). Registrations made during that period share it, so that they fail back together.
	healthySince, failbackAt time.Time
}

// New returns the election machine of a router that has just started.
func New(host Host, table *registry.Table, self *registry.Member, logger *slog.Logger) *Machine {
	m := &Machine{
		host: host, table: table, self: self, logger: logger,
		elections:            map[Key]*election{},
		proceduresByInstance: map[Key]map[wamp.ID]*instanceProcedures{},
		refusals:             map[wamp.ID]map[Key]refusedRegister{},
		sessions:             map[wamp.ID]*session{},
		longCallWaits:        map[wamp.ID]*longCallWait{},
	}
	m.ledger = tenure.New(ledgerHost{m}, table, self)
	return m
}

// SetTime sets the current time and resets the work limit of Run. The router calls it at the start of each pass of its
// control loop.
func (m *Machine) SetTime(now time.Time) {
	m.now = now
	m.scheduler.evaluations = 0
	m.ledger.SetTime(now)
}

// SetRules replaces the rules on which procedures are optional and which roles may register them. They apply from the next
// [Machine.ApplyDeclarations] on.
func (m *Machine) SetRules(rules Rules) { m.rules = rules }

// SetPeerSummary updates the summary of the other routers. If it has changed, all candidates are evaluated again.
func (m *Machine) SetPeerSummary(members PeerSummary) {
	if members != m.members {
		m.members = members
		m.ledger.UpdateElectorates()
		m.wakeAll()
	}
}

// BeforeResize records the current cluster sizes, so that an active instance cannot regain a lost majority just because the
// cluster shrinks. It must be called before the size that another router reports is updated.
func (m *Machine) BeforeResize() { m.ledger.UpdateElectorates() }

// OnRegistrationChanged must be called after a local or remote registration of p has changed from old to next. before is the previous
// callee list. old is nil if the registration was added, and next is nil if it was removed.
func (m *Machine) OnRegistrationChanged(p *registry.Procedure, before *registry.CalleeList, old, next *registry.Entry) {
	e := old
	if next != nil {
		e = next
	}
	if next != nil && !next.Left() && (old == nil || old.Left()) {
		m.noteRegistered(p.Key, next.Session)
	}
	if hasNoElectionState(old) && hasNoElectionState(next) && !before.Held && m.elections[p.Key] == nil && !m.declaresElection(p.Key) {
		return
	}
	el := m.election(p.Key)
	m.updateInstanceProcedures(p, old, next)
	m.noteTenure(el, before, old, next)
	if next == nil {
		m.notePosition(el, before, old)
	}
	list := p.Callees()
	switch {
	case e.Member != m.self:
	case next == nil:
		m.removeCandidateState(el, e.Session)
		m.wakeEndedRegistrations(p.Key, e)
	default:
		el.markDue(e.Session)
	}
	if next != nil && next.Standing().Heir != 0 {
		if heir := list.FindLocal(next.Standing().Heir); heir != nil {
			el.markDue(heir.Session)
		}
	}
	if list.Held && !before.Held && e.Member != m.self && e.Standing().Declared {
		m.noteActiveByPolicy(p.Key, before.Active())
	}
	if before.Held != list.Held || before.Invoke != list.Invoke {
		el.allDue = true
	}
	if len(el.candidates) > 0 {
		m.wakeCalleesWithSameName(el, list, e)
	}
	if p.Key.IsService() {
		m.updateHistory(el, list, old, next)
		m.scheduleComparison(el)
	}
	m.enqueue(el)
}

func hasNoElectionState(e *registry.Entry) bool {
	return e == nil || *e.Standing() == registry.Standing{}
}

// election returns the state of an election, and adds it if there is none.
func (m *Machine) election(key Key) *election {
	el := m.elections[key]
	if el == nil {
		el = &election{key: key}
		m.elections[key] = el
	}
	return el
}

// session returns the state of a session of this router, and adds it if there is none.
func (m *Machine) session(id wamp.ID) *session {
	s := m.sessions[id]
	if s == nil {
		s = &session{elections: map[Key]struct{}{}, finishing: map[Key]struct{}{}}
		m.sessions[id] = s
	}
	return s
}

// sessionOpen reports whether a session of this router may still answer calls.
func (m *Machine) sessionOpen(id wamp.ID) bool {
	_, listed := m.table.Sessions.Get(id)
	s := m.sessions[id]
	return listed && (s == nil || !s.closed)
}

// CloseSession notes that the connection of a session has ended. Its registrations may still be in the callee lists.
func (m *Machine) CloseSession(id wamp.ID) {
	delete(m.refusals, id)
	delete(m.keepers.bySession, id)
	s := m.sessions[id]
	if s == nil {
		return
	}
	s.closed = true
	if len(s.elections) == 0 {
		delete(m.sessions, id)
	}
}

// list returns the callees of a procedure, or the instances that take part in a service's election.
func (m *Machine) list(key Key) *registry.CalleeList {
	p, ok := m.table.Find(key)
	if !ok {
		return registry.NoCallees
	}
	return p.Callees()
}

// needsMajority reports whether the active callee in list gets calls only while a majority of the routers votes for it.
func (m *Machine) needsMajority(list *registry.CalleeList) bool {
	return list.Exclusive && m.table.Quorum.Load() != 0
}

// add adds a value to a set, which may be nil.
func add[T comparable](set *map[T]struct{}, value T) { put(set, value, struct{}{}) }

// put stores a value in a map, which may be nil.
func put[K comparable, V any](m *map[K]V, key K, value V) {
	if *m == nil {
		*m = map[K]V{}
	}
	(*m)[key] = value
}

package tenure

import (
	"cmp"
	"time"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Key identifies a procedure, and also the election of its active callee. A key made by registry.ServiceKey identifies the
// election of a service's active instance.
type Key = registry.ProcedureKey

// CandidateID identifies one session as a candidate for active callee of one procedure or service.
type CandidateID struct {
	Election Key
	Session  wamp.ID
}

func compareCandidates(a, b CandidateID) int {
	return cmp.Or(a.Election.Compare(b.Election), cmp.Compare(a.Session, b.Session))
}

// Host is the interface through which the Ledger queries its router, sends messages and sets timers. No method blocks or
// changes the Ledger.
type Host interface {
	// Peers returns the other routers that are known, in a fixed order.
	Peers() []*registry.Member
	// HasAllRegistrations reports whether every other router has sent its registrations and leases since it last connected.
	HasAllRegistrations() bool
	// FoundedCluster reports whether all routers have started together, so that none has a vote from before this router's start.
	FoundedCluster() bool
	// Exclusive reports whether an election's candidates are marked exclusive, so that the active callee needs the votes of
	// a majority under the partition policy Majority.
	Exclusive(election Key) bool
	// LeaseDuration returns how long the leases of an election are declared to last.
	LeaseDuration(election Key) time.Duration
	// DeclaredScope returns the procedures of a service according to this router's configuration. It is the fallback for a lease
	// renewal whose procedures are not known.
	DeclaredScope(election Key) cbor.ByteString

	// Send sends a *VoteRequest, *Vote, *LatestTerm, *LeaseUpdate or *LeaseAck to another router, after any unsent changes of this router's
	// registrations.
	Send(to *registry.Member, message any)
	// Wake tells the router to evaluate a waiting session again, because the election state or lease that blocked it has
	// changed; see [ScopeState.WakeOnChange]. WakeAt asks the router to check the session's votes again at the given time,
	// with [Ledger.CountVotes] or [Ledger.KeepsMajority].
	Wake(candidateID CandidateID)
	WakeAt(candidateID CandidateID, at time.Time)
	// ExpireAt asks the router to call [Ledger.Expire] at the time when the election's lease expires.
	ExpireAt(election Key, at time.Time)
	// LeaseChanged is called when the lease of an election has begun or ended.
	LeaseChanged(election Key)
}

// Ledger is one router's record of the votes and terms in the elections of active callees, and of the leases under which
// those callees run background jobs. It does no I/O and reads no clock. It must be used by one goroutine at a time.
type Ledger struct {
	host  Host
	table *registry.Table
	self  *registry.Member

	now, started time.Time

	scopes scopeIndex
	// ballots maps each local session that is collecting votes or is the active callee to its votes.
	ballots map[CandidateID]*ballot

	// maxTerm is an upper bound of all terms that this router has seen. endedTerm is the largest term known to have ended.
	maxTerm, endedTerm uint64
	// largestTerms maps an election to the largest term in which it is known to have had an active callee.
	largestTerms map[Key]uint64
	// heldScopes maps an election to the procedures of its latest holder that this router has seen. retiredScopes holds those
	// that edits have replaced.
	heldScopes    map[Key]heldScope
	retiredScopes map[retiredKey]heldScope
	// nextExpiry is the earliest time at which retiredScopes is searched for expired sets.
	nextExpiry time.Time

	// leases maps an election to its latest lease. serial is the sequence number of this router's last change to any lease.
	leases map[Key]*lease
	serial uint64
	// receivedAllLeases is true once this router has received the leases of all other routers. It is never reset.
	receivedAllLeases bool
}

// New returns the ledger of a router that has just started. The ledger uses table only to count majorities.
func New(host Host, table *registry.Table, self *registry.Member) *Ledger {
	return &Ledger{
		host: host, table: table, self: self,
		scopes:        newScopeIndex(),
		ballots:       map[CandidateID]*ballot{},
		largestTerms:  map[Key]uint64{},
		heldScopes:    map[Key]heldScope{},
		retiredScopes: map[retiredKey]heldScope{},
		leases:        map[Key]*lease{},
	}
}

// SetTime sets the current time for the calls that follow. The first time that is set counts as the router's start time.
func (l *Ledger) SetTime(now time.Time) {
	l.now = now
	if l.started.IsZero() {
		l.started = now
	}
	l.expireRetiredScopes()
}

// needsMajority reports whether the active callee of an election needs the votes of a majority of the routers.
func (l *Ledger) needsMajority(election Key) bool {
	return l.table.Quorum.Load() != 0 && l.host.Exclusive(election)
}

// EndedTerm returns the largest election term that is known to have ended. It must be sent in a Vote to each newly connected
// router.
func (l *Ledger) EndedTerm() uint64 { return l.endedTerm }

// LargestTerm returns the largest term in which an election is known to have had an active callee, or 0.
func (l *Ledger) LargestTerm(election Key) uint64 { return l.largestTerms[election] }

// NoteLargestTerm records a term in which an election has had an active callee.
func (l *Ledger) NoteLargestTerm(election Key, term uint64) {
	l.maxTerm = max(l.maxTerm, term)
	l.largestTerms[election] = max(l.largestTerms[election], term)
}

// Forget drops the largest term remembered for an election. It is called when the election is no longer configured and has
// no active callee.
func (l *Ledger) Forget(election Key) {
	delete(l.largestTerms, election)
	l.retire(election, l.heldScopes[election])
	delete(l.heldScopes, election)
}

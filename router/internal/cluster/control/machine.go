package control

import (
	"log/slog"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/tenure"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

const (
	// AckTimeout is how long a client request waits for an unresponsive router to acknowledge its registry change.
	// busyAckTimeout applies if that router has acknowledged other changes meanwhile.
	AckTimeout     = time.Second
	busyAckTimeout = 5 * time.Second
	// OwnerTimeout is how long a REGISTER waits for approval by the router that owns its procedure. busyOwnerTimeout applies
	// if that router is connected but busy.
	OwnerTimeout     = 5 * time.Second
	busyOwnerTimeout = 12 * OwnerTimeout
	// AskRetry is the delay before a registration request is resent, after its receiver answered that it does not own the
	// procedure.
	AskRetry = 20 * time.Millisecond
	// noOwnerRetryDelay is the delay before a registration request is retried while its procedure has no reachable owner. It ends
	// early when a new owner is announced.
	noOwnerRetryDelay = 5 * time.Millisecond
	// GoneAfter is how long a member must have been without any links before the others declare it gone. goneAfterWithTwoRouters applies
	// instead in a cluster of two, where no third member can confirm the loss. goneAfterWhenIsolated applies if this member has lost its
	// links to several others, since it may itself be cut off. goneAfterWithoutRelay applies if others still have links to the
	// member, but none of them can relay.
	GoneAfter               = 50 * time.Millisecond
	goneAfterWithTwoRouters = 500 * time.Millisecond
	goneAfterWhenIsolated   = time.Second
	goneAfterWithoutRelay   = 10 * time.Second
	// MergeWait is how long a router postpones approving registrations while it lacks a link to a router that others can
	// reach.
	MergeWait = 2 * time.Second
	// maxSlotClaimBackoff is the longest random delay before a router tries again to become the owner of a hash slot of
	// procedures, after another router has refused its claim.
	maxSlotClaimBackoff = 50 * time.Millisecond
)

// Machine is one router's state machine for the control protocol, which replicates the registry and assigns each procedure
// to an owning router. Each method takes one input (a message, a change of membership, a request or the time) and leaves the
// resulting actions in Out. That is called a step. It does no I/O, starts no goroutine and never blocks. So a test can run a
// whole cluster of machines on its own clock. It must be used by one goroutine at a time.
type Machine struct {
	// CountMemory, if not nil, is called with each change in the memory that a realm's registry records use.
	CountMemory func(realm string, bytes int)
	// OnReunion, if not nil, is called through Output.Callbacks when a member reconnects after either side had declared the
	// other gone. It must not block.
	OnReunion func(RouterReconnection)
	// WantsEvent reports whether meta events of a kind have a receiver in a realm. If it is nil, all events are emitted. It
	// must not block.
	WantsEvent func(realm string, kind MetaKind) bool

	Self     *registry.Member
	Table    *registry.Table
	Failover *Failover
	logger   *slog.Logger
	random   func(n int64) int64 // returns a number below n
	Now      time.Time           // the time of the message, request or tick that is being handled

	State          State
	readyAllowed   bool // true once the initial search for other routers is complete
	Peers          []*Peer
	Own            ownList
	ackDue         []*Peer // peers whose registry changes must still be acknowledged
	disconnections map[member.ID]*disconnection
	hashSum        uint64 // sum of the registrations' hashes; see ListHash

	CandidateSlots     registry.SlotSet // the hash buckets of procedures that this member should own
	eligibleSlotOwners []member.ID      // the routers among which the procedures were last divided
	membershipChanged  bool             // true if the routers or their states have changed
	// slotsChanged is true if this router may have to acquire further hash slots of procedures. ownersChanged is true if
	// registration requests may have been sent to a router that no longer owns their procedures.
	slotsChanged, ownersChanged bool
	orphanedSlots               orphanedSlots
	maxEpoch                    uint64
	// maxStamp is the largest stamp (a callee's sort key, assigned when it registers) seen so far. It ensures that no stamp
	// is assigned twice, even if the replicas' clocks differ. Calls and round-robin rotations identify callees by their
	// stamps, including callees that have left.
	maxStamp            uint64
	lastSlotClaimNumber uint64 // numbers this router's attempts to acquire hash slots
	currentSlotClaim    *pendingSlotClaim
	nextSlotClaimAt     time.Time
	// pendingSlotReleases holds other routers' requests that this router give up hash slots of procedures. Each reply waits
	// until the calls that this router has routed for those slots have arrived. The key is the number of the marker frame
	// that was sent behind those calls.
	pendingSlotReleases map[uint64]*pendingSlotRelease
	lastFence           uint64
	// routedCallsFence tracks, for each hash slot of procedures, whether round-robin calls that this router has forwarded
	// may still be in transit. To find out, the router sends numbered marker frames (fences) behind the calls. An entry is
	// the lowest marker number whose answer proves that the calls have arrived, or 0 if none are in transit.
	routedCallsFence [registry.SlotCount]uint64
	// fenceCallbacks maps the number of a marker (fence) sent behind calls to the function to run once those calls have
	// arrived.
	fenceCallbacks map[uint64]func()

	pendingRegistrations      map[uint64]*pendingRegistration
	pendingRegistrationsByKey map[registry.RecordKey]*pendingRegistration
	unsentRegisterRequests    []*pendingRegistration
	retryAt                   time.Time // when the next queued registration request is due
	blockedRegistrations      blockedRegistrations
	lastRequestNumber         uint64
	batch                     batch
	// dependentRequestCount is the total number of REGISTERs that wait for an earlier request of their session (pendingRegistration.dependents).
	dependentRequestCount int
	// queuedRegisterRequests holds the registration requests that wait until this member is known to own their procedures.
	queuedRegisterRequests    []queuedRegisterRequest
	postponedRegisterRequests []postponedRegisterRequest
	pendingGrants             map[registry.ProcedureKey][]pendingGrant // approved registrations that are not announced yet

	confirmations    []pendingConfirmation // client requests that wait for other routers' acks, oldest first
	started          time.Time             // when the machine handled its first input
	metServingRouter bool                  // a router had finished starting when it linked to this one; see foundedCluster
	founded          bool                  // foundedCluster has been true, and so stays true when a router is lost
	ownershipCheck   *ownershipCheck       // set while this router verifies that it still owns its procedures
	lastMajorityAt   time.Time             // when a majority of the routers last confirmed this router's heartbeats or probes
	// linkMissingSince is the time since which other members have had a link to a member that this one cannot reach.
	linkMissingSince time.Time
	// unseenLeasesEndAt is when the routers that this one does not count as live have certainly lost their majority.
	unseenLeasesEndAt time.Time
	// rejoining is true from the time when this router lacks a majority until it has exchanged lists with a majority, and with all
	// routers that its peers reach. rejoinProbe is the number of the probe that their links must have answered, or be younger than.
	rejoining     bool
	rejoinProbe   uint64
	minoritySince time.Time             // since when there has been no majority; zero if there is one
	namePrefix    string                // precedes the ordinal in replica names, such as "demo-"
	conflicts     registrationConflicts // conflicting registrations after a network partition
	// savedRotations keeps the round-robin positions of procedures whose last callee has left.
	savedRotations     map[procedureRef]savedRotation
	nextRotationExpiry time.Time
	lastProbe          uint64
	// lastRefreshProbe is the number of the probe message with which this router last caught up with the other members'
	// changes (see Refresh). Some members may not have answered that probe.
	lastRefreshProbe uint64
	// currentRefresh is set while this router waits for the other routers' latest registry changes. nextRefreshCallbacks
	// holds the callbacks that were passed to Refresh since that wait began, and so need another round trip.
	currentRefresh       *pendingRefresh
	nextRefreshCallbacks []func()
	KeptRealms           map[string]bool // realms whose stored events each new peer is asked for
	Out                  Output
	// MaxStepSize is the maximum number of messages and registry records that one call of the Machine handles, so that it
	// holds its lock only briefly. MaxScan is the maximum number of procedures that one call scans.
	MaxStepSize, MaxScan int
	// Resume lets asynchronous code report a result to the Machine, such as a callee's answer to a ping. It must call the
	// function step with the Machine locked, and perform the resulting Output. If it is nil, callees are not pinged, and
	// calls do not wait for the meta event that announces a new active callee.
	Resume func(step func(*Machine))
}

// Output contains the actions that the Machine's caller must perform after an input. The messages must be sent in order, and
// before those of any later input. The callbacks must be called without a lock.
type Output struct {
	Messages          []Envelope
	Fences            []uint64
	Callbacks         []func()
	ChangedProcedures []registry.ProcedureKey
	MetaEvents        []MetaEvent
	SessionMessages   []*SessionMessage // for sessions that are connected here
	KeptRequests      []KeptRequest
	Revoked           []registry.RecordKey // registrations of local sessions that must be revoked
	MembersChanged    bool                 // the set of members or their states changed
	Transfers         []*ListTransfer
	Removals          []*Removal
	// ExitChecks lists members whose process may have exited. The caller must call MemberExited for each that it finds so.
	ExitChecks []member.ID
}

// KeptRequest is a member's request for the retained events and event history of a realm.
type KeptRequest struct {
	From  *registry.Member
	Realm string
}

// Envelope is a message with its receiver.
type Envelope struct {
	To      *Peer
	Message Message
}

// New returns the Machine of a member without peers. random(n) must return a number in [0, n).
func New(self *registry.Member, t *registry.Table, logger *slog.Logger, random func(int64) int64) *Machine {
	t.Members.Store(self.Hash, self)
	self.Up.Store(true)
	m := &Machine{
		Self: self, Table: t, logger: logger, random: random,
		Own:                       newOwnList(t),
		pendingSlotReleases:       map[uint64]*pendingSlotRelease{},
		fenceCallbacks:            map[uint64]func(){},
		pendingRegistrations:      map[uint64]*pendingRegistration{},
		pendingRegistrationsByKey: map[registry.RecordKey]*pendingRegistration{},
		pendingGrants:             map[registry.ProcedureKey][]pendingGrant{},
		KeptRealms:                map[string]bool{},

		savedRotations: map[procedureRef]savedRotation{},
		MaxStepSize:    256, MaxScan: 8192,
	}
	m.Failover = newFailover(m)
	return m
}

// TakeOutput returns and clears the actions that the inputs so far have produced.
func (m *Machine) TakeOutput() Output {
	out := m.Out
	m.Out = Output{}
	m.Failover.election.SetTime(m.Now) // marks the start of a new input for the election, although the time is unchanged
	return out
}

// ReuseOutput recycles the memory of an output that has been processed.
func (m *Machine) ReuseOutput(out *Output) {
	if m.Out.MetaEvents == nil && cap(out.MetaEvents) <= 8*m.MaxStepSize {
		clear(out.MetaEvents)
		m.Out.MetaEvents = out.MetaEvents[:0]
	}
	if m.Out.ChangedProcedures == nil && cap(out.ChangedProcedures) <= 2*m.MaxStepSize {
		clear(out.ChangedProcedures)
		m.Out.ChangedProcedures = out.ChangedProcedures[:0]
	}
	if m.Out.Messages == nil && cap(out.Messages) <= 2*m.MaxStepSize {
		clear(out.Messages)
		m.Out.Messages = out.Messages[:0]
	}
}

// Send sends a message to a member, if it is linked.
func (m *Machine) Send(to *Peer, msg Message) {
	if to.Linked {
		m.Out.Messages = append(m.Out.Messages, Envelope{to, msg})
	}
}

// Broadcast sends a message to all linked members.
func (m *Machine) Broadcast(msg Message) {
	for _, p := range m.Peers {
		m.Send(p, msg)
	}
}

// EndStep completes the handling of an input. It sends this router's registry changes, answers the client requests that need
// wait no longer, and begins to acquire the hash slots of procedures that this router should own.
func (m *Machine) EndStep() {
	m.resolveOwnership()
	m.flushDue()
	m.checkGone()
	m.becomeReady()
	m.updateListsIncomplete()
	m.publishMajority()
	m.updateListsOutdated()
	if m.membershipChanged {
		m.membershipChanged, m.slotsChanged = false, true
		m.Out.MembersChanged = true
		m.computeDesiredSlots()
	}
	m.advanceRefresh()
	m.Failover.continueDisplacements()
	m.sendDueRegisterRequests()
	m.answerPostponedSlotClaims()
	m.advanceSlotClaim()
	m.startSlotClaim()
	m.RevokeRivals()
	m.Failover.applyPolicyChanges()
	m.Failover.runElection()
	m.flushDue()
	m.Own.delayedAdds = len(m.Own.add)
	m.sendAcks()
	m.answerConfirmations()
}

// Tick handles the passing of time. It must be called every few tens of milliseconds, except as MayRest allows.
func (m *Machine) Tick() {
	m.slotsChanged = true
	m.flushDelayedRecords()
	m.checkMajority()
	m.dropExpired()
	m.expireRegisterRequests()
	m.retryBlockedRegistrations()
	m.decidePostponedRequests()
	m.expireDisconnections()
	m.reportOrphanedSlots()
	m.Failover.tick()
	if !m.linkMissingSince.IsZero() {
		m.awaitsMissingLinks() // resets linkMissingSince once all members are linked
	}
	m.EndStep()
}

// Receive handles control messages from a connected router, and returns the rest, for which it must be called again.
// Messages that arrived together are handled together, so that one registry update and one ack answer them all. Large
// updates are spread over several calls, so that they do not block other work.
func (m *Machine) Receive(from member.ID, msgs []Message) (rest []Message) {
	for size := 0; len(msgs) > 0 && size < m.MaxStepSize; {
		p := m.Peer(from)
		if p == nil || !p.Linked {
			return nil
		}
		switch msg := msgs[0].(type) {
		case *RecordsChange:
			n := m.onRecordsChange(p, msg, m.MaxStepSize-size)
			size += n
			if !msg.applied() {
				continue
			}
		case *WholeList:
			size += m.onWholeList(p, msg, m.MaxStepSize-size)
			if !msg.applied() {
				continue
			}
		default:
			size++
			m.handle(p, msg)
		}
		msgs = msgs[1:]
	}
	m.EndStep()
	return msgs
}

func (m *Machine) handle(p *Peer, msg Message) {
	switch msg := msg.(type) {
	case *Greet:
		m.onGreet(p, msg)
	case *stateChange:
		m.onState(p, msg.State)
	case *linkChange:
		m.onLinkChange(p, msg)
	case *wholeListRequest:
		m.sendWholeList(p)
	case *ack:
		p.ackedVersion, p.lastAck = max(p.ackedVersion, msg.Version), m.Now
		m.endDisconnection(p)
	case *slotReleaseRequest:
		m.onSlotReleaseRequest(p, msg)
	case *slotReleaseReply:
		m.onSlotReleaseReply(p, msg)
	case *slotClaim:
		m.onSlotClaim(p, msg)
	case *slotClaimReply:
		m.onSlotClaimReply(p, msg)
	case *Owned:
		m.onOwnedSlots(p, msg.Slots)
	case *registerRequest:
		m.onRegisterRequest(p, msg)
	case *registrationGrant:
		m.onGrant(p.Member, msg)
	case *grantDeclined:
		m.onGrantDeclined(p, msg)
	case *SessionMessage:
		m.Out.SessionMessages = append(m.Out.SessionMessages, msg)
	case *probe:
		m.FlushOwn()
		m.sendAfterTransfer(p, &probeReply{Probe: msg.Probe})
	case *probeReply:
		m.onProbeReply(p, msg)
	case *revokeRequest:
		m.onRevoke(msg)
	case *voteRequest:
		m.Failover.election.Receive(p.Member, decodeRequest(msg))
	case *vote:
		m.Failover.onVote(p, msg)
	case *switchoverStart:
		m.Failover.onSwitchoverStart(p, msg)
	case *switchoverAnswer:
		m.Failover.onSwitchoverAnswer(msg)
	case *switchoverCancel:
		m.Failover.cancelSwitchover(p, msg.Number)
	case *calleePing:
		m.Failover.onCalleePing(p, msg)
	case *calleeAlive:
		m.Failover.onCalleeAlive(msg.Session)
	case *silentCallees:
		m.Failover.onSilentCallees(p, msg.Sessions)
	case *hostProbe:
		m.Failover.onHostProbe(msg.Session)
	case *hostReachable:
		m.Failover.onHostReachable(msg.Session)
	case *electionUpdate:
		m.onClusterSize(p, msg.Replicas)
		m.Failover.election.Receive(p.Member, (*election.News)(msg))
	case *leaseAck:
		m.Failover.election.Receive(p.Member, (*tenure.LeaseAck)(msg))
	case *ownerReplaced:
		m.onOwnerReplaced(msg)
	case *KeptEventsRequest:
		m.Out.KeptRequests = append(m.Out.KeptRequests, KeptRequest{p.Member, msg.Realm})
	}
}

package registry

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Procedure is a registered procedure: its callees in the whole cluster, in the order of registration, and its round-robin
// state.
type Procedure struct {
	Key  ProcedureKey
	ID   wamp.ID // local to this replica; see names.go
	Slot *Slot

	publicID atomic.Uint64 // the registration id that clients see

	// calleeList is the current callee list. It is replaced and never modified, so that readers need no lock.
	calleeList atomic.Pointer[CalleeList]

	// LastOwner is the router, possibly this one, that was asked to choose the callees of earlier calls, or nil. When the
	// procedure gets a new owner, it shows on which path those calls may still be in flight.
	LastOwner atomic.Pointer[Member]

	// RotationMu guards Rotation and Balancer. Both the router that makes a round-robin choice and the callee's router hold
	// it while they check that the choice comes from the procedure's current owner, and record the choice. So a goroutine
	// that locks it after accepting a new owner (Slot.Promised) sees every choice that was accepted before.
	RotationMu sync.Mutex
	// Balancer holds the callees' loads, which the router that owns the procedure tracks to choose the least busy callee.
	Balancer any
	// Rotation is the round-robin state. It is nil until EnsureRotation creates it.
	Rotation *Rotation
}

// Rotation is a procedure's round-robin state, as far as this replica knows it.
type Rotation struct {
	// Dealt is the last round-robin choice that this router made while it ran the procedure's rotation for the cluster.
	Dealt Turn
	// Delivered is the last round-robin choice whose call was delivered to a local callee, whichever router made the choice.
	Delivered Turn
	// Seen is the last round-robin choice that arrived from another router, whether its call was delivered or refused.
	Seen Turn
	// LocalStamp is the round-robin cursor if each router runs its own rotation: the registration sequence number of the
	// callee chosen last.
	LocalStamp uint64

	groups *[maxRules + 2]uint64 // the round-robin cursor of each spec.traffic group; see GroupCursor
}

// Last returns the latest round-robin choice that this router has either made or delivered to a local callee.
func (r *Rotation) Last() Turn {
	if r.Delivered.After(r.Dealt) {
		return r.Delivered
	}
	return r.Dealt
}

// EnsureRotation returns the rotation and creates it if there is none. RotationMu must be held.
func (p *Procedure) EnsureRotation() *Rotation {
	if p.Rotation == nil {
		p.Rotation = &Rotation{}
	}
	return p.Rotation
}

// dropBalancer forgets the loads of the callees, which routers report only while the selection is LeastBusy.
func (p *Procedure) dropBalancer() {
	p.RotationMu.Lock()
	defer p.RotationMu.Unlock()
	p.Balancer = nil
}

// Turn is one step of a round-robin rotation: the callee with the registration sequence number Stamp gets a call. Epoch
// grows whenever a router takes over the rotation, and Seq numbers the steps within an epoch.
type Turn struct {
	Epoch uint64
	Seq   uint64
	Stamp uint64
}

// After reports whether t is later than u. Turns are ordered by epoch, then by number.
func (t Turn) After(u Turn) bool {
	return t.Epoch > u.Epoch || t.Epoch == u.Epoch && t.Seq > u.Seq
}

// CalleeList is an immutable list of the callees of a procedure.
type CalleeList struct {
	// Pool holds the settings for handling overload and failing callees, or is nil if the procedure has no WampProcedure or
	// WampService. It must not be modified.
	Pool *callsettings.Pool
	// Settings caches the settings, such as the timeout and the retry limit, for a call of exactly the registered URI. For a
	// pattern registration, other matching URIs may have other settings. The cache serves retries, so it is empty unless
	// some calls are declared idempotent. It must not be modified.
	Settings  *callsettings.Settings
	Key       KeySource // the argument whose value selects the callee, if Selection is ByKey
	Invoke    Policy
	Selection Selection
	Chooser   Chooser
	Flags     RegistrationFlags // the union of the callees' flags
	// DetectsOutliers is true if callees are ejected when they fail.
	DetectsOutliers bool
	// KeyWaits applies if calls are routed by a key, such as an argument. If it is true, a call waits for its key's callee
	// while that callee is at its concurrency limit, instead of going to another callee.
	KeyWaits bool
	// Held is true if an election chooses the active callee, and Exclusive if that callee needs the votes of a majority of
	// the routers. Guarded is true if a listed callee may be unable to take calls, as during a handover, so that
	// Table.Admits must check each call.
	Held, Exclusive, Guarded bool
	// NeedsMajority is true if a split must not give the procedure two serving callees. That holds for single, first and last,
	// unless failover.exclusive is false. Without Exclusive, the callee's router must check Table.MayServeUnelected.
	NeedsMajority      bool
	hasUnreachable     bool
	allDrained         bool           // every instance is drained, and has finished its calls
	skipsDrained       bool           // callees are drained, but their election waits for an obsolete tenure to end
	isFirstVersion     bool           // the procedure had no callees before this version of the list
	newestWinsConflict bool           // in a conflict under Single, the newest callee wins; see Survivor
	avoidsEjected      ejectionFilter // which ejected callees get no calls; see Avoids
	Concurrency        int32          // for LeastBusy, the declared limit of each callee; 0 if there is none
	Entries            []Entry        // in the order of registration (Stamp), then by session

	trafficSplit *trafficSplit // nil unless spec.traffic divides the callees
	service      *election     // the service whose election chooses the active callee, or nil
	// conflictingServices is set if the callees' routers disagree about which WampService this procedure belongs to, as just
	// after a WampService was edited. It lists those services.
	conflictingServices []*election

	index atomic.Pointer[listIndex] // nil for a short list
}

// Entry is one callee's registration in a CalleeList.
type Entry struct {
	Stamp   uint64
	Session wamp.ID
	// PublicID is the registration id that clients see; see Record.PublicID.
	PublicID wamp.ID
	Invoke   Policy
	Flags    RegistrationFlags
	group    uint8 // the callee's spec.traffic group; AllCallees until one is assigned
	// EjectedAsUnavailable is true if timeouts or unavailability alone suffice to eject the callee, without the errors in
	// outlierDetection.errors. It is false while EjectedUntil is 0.
	EjectedAsUnavailable bool
	// EjectedUntil is when the callee's ejection ends, in Unix seconds, or 0 if it is not ejected. The callee's own replica
	// resets it, so other replicas' clocks do not matter.
	EjectedUntil uint32
	Member       *Member
	Handle       CalleeHandle // nil if the callee is connected to another replica
	state        *entryState  // nil if the callee has no failover or election state
}

// CalleeHandle is the session of a callee that is connected to this replica.
type CalleeHandle interface {
	// WaitRoom blocks until the outbound queue has room or the session is closed.
	WaitRoom(ctx context.Context) error
}

// NoCallees is the list of a procedure that has no callees.
var NoCallees = &CalleeList{}

// Callees returns the current list of callees.
func (p *Procedure) Callees() *CalleeList {
	if v := p.calleeList.Load(); v != nil {
		return v
	}
	return NoCallees
}

func compareEntries(a, b Entry) int {
	switch {
	case a.Stamp != b.Stamp && a.Stamp < b.Stamp, a.Stamp == b.Stamp && a.Session < b.Session:
		return -1
	case a.Stamp == b.Stamp && a.Session == b.Session:
		return 0
	}
	return 1
}

// Created reports whether the procedure had no callees before this version of the list.
func (l *CalleeList) Created() bool { return l.isFirstVersion }

// FindLocal returns the callee with the registration sequence number stamp if it is connected to this replica, else nil.
func (l *CalleeList) FindLocal(stamp uint64) *Entry {
	at, _ := slices.BinarySearchFunc(l.Entries, stamp, func(e Entry, stamp uint64) int {
		switch {
		case e.Stamp < stamp:
			return -1
		case e.Stamp > stamp:
			return 1
		}
		return 0
	})
	for ; at < len(l.Entries) && l.Entries[at].Stamp == stamp; at++ {
		if l.Entries[at].Handle != nil {
			return &l.Entries[at]
		}
	}
	return nil
}

// Info returns a description of the procedure and its callees, for the meta API and status reports.
func (p *Procedure) Info() ProcedureInfo {
	v := p.Callees()
	info := ProcedureInfo{ProcedureKey: p.Key, Registration: p.ID, PublicID: p.PublicID(), Invoke: v.Invoke}
	if e := v.Target(); e != nil {
		info.Active = e.Stamp
		if tenure := v.Tenure(e); tenure.Phase.Holds() {
			info.Term = tenure.Term
		}
	}
	for _, e := range v.Entries {
		if !e.isListed(info.Active) {
			continue
		}
		if info.Created.IsZero() {
			info.Created = StampTime(e.Stamp)
		}
		callee := CalleeInfo{Stamp: e.Stamp, Replica: e.Member.Replica, Session: e.Session, Member: e.Member}
		callee.Unreachable, callee.Left = e.Unreachable(), e.Left()
		if _, candidate := v.electionEntry(&e); candidate != nil {
			callee.Unreachable = candidate.Unreachable()
		}
		callee.Away, callee.Instance = e.Standing().Away, e.Standing().Instance
		if v.Avoids(&e) {
			callee.EjectedUntil = ejectedTime(e.EjectedUntil)
		}
		callee.EjectionIgnored = v.DetectsOutliers && !v.Avoids(&e) && e.EjectedUntil != 0 && len(v.Entries) > 1
		info.Callees = append(info.Callees, callee)
	}
	return info
}

// CalleeCount returns the number of callees that [Procedure.Info] describes. It allocates nothing.
func (l *CalleeList) CalleeCount() int {
	// An ended registration is counted if it is still the active callee. Finding that callee is the most expensive step, so
	// skip it if no registration has ended.
	if l.Find((*Entry).Left) == nil {
		return len(l.Entries)
	}
	var active uint64
	if e := l.Target(); e != nil {
		active = e.Stamp
	}
	count := 0
	for i := range l.Entries {
		if l.Entries[i].isListed(active) {
			count++
		}
	}
	return count
}

// isListed reports whether e is shown to users. An ended registration is shown only while its instance is reconnecting or is
// still the active callee.
func (e *Entry) isListed(activeStamp uint64) bool {
	return !e.Left() || e.Standing().Away || e.Stamp == activeStamp
}

// Survivor returns the callee that keeps its registration if several have registered with the policy Single, or nil. That is
// normally the oldest callee. In Majority mode it is the newest, because a majority accepted it after losing contact with
// the others.
func (l *CalleeList) Survivor() *Entry {
	var stays *Entry
	for i := range l.Entries {
		if e := &l.Entries[i]; !e.Left() && (stays == nil || l.newestWinsConflict && e.Invoke == Single) {
			stays = e
		}
	}
	return stays
}

// Replaced reports whether e is about to lose its registration under the policy Single, because a majority has given the
// procedure to a newer callee.
func (l *CalleeList) Replaced(e *Entry) bool {
	return l.newestWinsConflict && !l.Held && e.Invoke == Single && e.Stamp != l.Survivor().Stamp
}

// Rivals returns the callees that must lose their registration because another callee keeps the procedure under the policy
// Single. Callees that registered under another policy are not included, since a change of policy removes no callee. For a
// procedure of a service it returns nil: the service's election resolves such conflicts.
func (l *CalleeList) Rivals() []Entry {
	if len(l.Entries) < 2 || l.Entries[0].Invoke != Single || l.service != nil {
		return nil
	}
	var rivals []Entry
	stays := l.Survivor()
	for i, e := range l.Entries {
		if e.Invoke == Single && !e.Left() && &l.Entries[i] != stays {
			rivals = append(rivals, e)
		}
	}
	return rivals
}

package registry

import (
	"cmp"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Table contains the procedures, topics and sessions of the cluster. Package control writes it.
// Calls read it, and each call locks one shard only.
type Table struct {
	Slots          [SlotCount]Slot
	Procedures     Shards[wamp.ID, *Procedure] // by local id; see names.go
	byPublicID     Shards[wamp.ID, *Procedure]
	procedureIDs   procedureIDs
	ProcedureCount atomic.Int64 // number of procedures
	ListChanges    atomic.Int64 // how often any callee list has changed since the router started
	patterns       sync.Map     // maps a realm to its *pattern.Index[*Procedure]
	Topics         topics
	Sessions       Shards[wamp.ID, *Session]
	Principals     principals
	// Silent holds the callees of all routers that answer no ping.
	Silent atomic.Pointer[SilentSessions]

	Members sync.Map          // maps Member.Hash to *Member
	realms  map[string]string // interned realm names; see internRealm

	// Quorum is the cluster size, of which a majority is needed with partitionPolicy Majority. It is 0 with partitionPolicy
	// AllSides. InMinority is true if this replica has been without a majority for a while.
	Quorum     atomic.Int64
	InMinority atomic.Bool
	// AnyMemberInDoubt is true while Member.InDoubt is true for some member.
	AnyMemberInDoubt atomic.Bool
	// LacksListAfterSplit is true, with partitionPolicy Majority, while this router has been without a majority and still lacks the
	// current list of a router that others reach. The active callee of a procedure may be on that list.
	LacksListAfterSplit atomic.Bool
	// ListsOutdated is true while this router may lack a registration that has been confirmed to its callee, because the path
	// to a router that others reach is broken.
	ListsOutdated atomic.Bool
	// majorityUntil is the time until which this router is known to have a majority, by MonotonicNanos, or 0; see
	// CacheMajority.
	majorityUntil atomic.Int64
	// MinSize is the smallest replica count at which this router exists, given its ordinal, or 0 if it has no ordinal.
	MinSize atomic.Int64
	// LastStep is when the router's control loop last ran, by MonotonicNanos. After a pause of the process, calls are read
	// from the sockets before that loop runs again. LastStep keeps the router from choosing callees for procedures that
	// another router may have taken over meanwhile.
	LastStep atomic.Int64
	// OwnershipUnsure is true if other replicas may have taken over the slots (hash buckets of procedures) that this replica
	// owns.
	OwnershipUnsure atomic.Bool
	// ListsIncomplete is true while a connected router has not yet sent its registrations, subscriptions and sessions.
	ListsIncomplete atomic.Bool

	// OnCalleesChange is called after each change of a callee list that is not empty.
	OnCalleesChange func(*Procedure)

	// CallLimits holds the declared per-call settings, such as timeouts. It is nil until SetDeclared is called.
	CallLimits      atomic.Pointer[CallLimits]
	declaredMu      sync.RWMutex
	declared        map[ProcedureKey]*Declaration
	declaredVersion uint64 // counts the calls of SetDeclared
	servicePatterns servicePatternIndex
	stats           procedureStats

	elections sync.Map // maps a service's key to its *election
}

// Slot is one of the hash buckets of procedures. One router at a time owns it, and each new owner has a higher epoch.
type Slot struct {
	ID SlotID
	// Promised is the epoch (ownership generation) of the latest owner that this router has accepted for these procedures.
	// The router refuses round-robin choices and approvals of registrations from a lower epoch.
	Promised atomic.Uint64
	// Owner is the router that this router has last accepted as the owner of these procedures, or nil if none has claimed
	// them yet.
	Owner atomic.Pointer[Member]
	// Active is the epoch (ownership generation) in which this router itself owns these procedures, or 0 if it does not.
	Active atomic.Uint64
}

// New returns an empty table.
func New() *Table {
	t := &Table{declared: map[ProcedureKey]*Declaration{}, realms: map[string]string{}}
	t.Principals = principals{first: map[Principal]*Session{}, remote: map[string]int{}, byRole: map[string]map[string]int{}}
	for i := range t.Slots {
		t.Slots[i].ID = SlotID(i)
	}
	t.procedureIDs.reserved = map[wamp.ID]idReservation{}
	t.procedureIDs.collisions = map[wamp.ID]map[ProcedureKey]wamp.ID{}
	t.Procedures.Init()
	t.byPublicID.Init()
	t.Topics.byName.Init()
	t.Topics.ByID.Init()
	t.Sessions.Init()
	return t
}

// Member returns the router whose id has this hash, or nil.
func (t *Table) Member(hash uint64) *Member {
	if m, ok := t.Members.Load(hash); ok {
		return m.(*Member)
	}
	return nil
}

// AllMembers returns the members in the order of their hashes. The order is fixed so that
// simulations are reproducible.
func (t *Table) AllMembers() []*Member {
	var all []*Member
	t.Members.Range(func(_, m any) bool {
		all = append(all, m.(*Member))
		return true
	})
	slices.SortFunc(all, func(a, b *Member) int { return cmp.Compare(a.Hash, b.Hash) })
	return all
}

// Find returns the procedure with this key.
func (t *Table) Find(key ProcedureKey) (*Procedure, bool) {
	p, ok := t.Procedures.Get(t.LikelyID(key))
	if !ok || p.Key != key {
		return nil, false
	}
	return p, true
}

// FindOrAdd returns the procedure with this key, and adds it if there is none.
func (t *Table) FindOrAdd(key ProcedureKey) *Procedure {
	if p, ok := t.Find(key); ok {
		return p
	}
	key.Realm = t.internRealm(key.Realm)
	id := t.Hold(key)
	p := &Procedure{Key: key, ID: id, Slot: &t.Slots[SlotOf(id)]}
	t.Procedures.Set(id, p)
	t.ProcedureCount.Add(1)
	t.indexIfDeclared(p)
	if key.Match != wamp.Exact {
		t.patternsOf(key.Realm).Add(key.Match, key.URI, p)
	}
	return p
}

// internRealm returns one string for all equal names of realms, since there are few realms and many
// procedures. Only package control calls it.
func (t *Table) internRealm(name string) string {
	if known, ok := t.realms[name]; ok {
		return known
	}
	t.realms[name] = name
	return name
}

// patternsOf returns the pattern-based procedures of a realm.
func (t *Table) patternsOf(realm string) *pattern.Index[*Procedure] {
	if p, ok := t.patterns.Load(realm); ok {
		return p.(*pattern.Index[*Procedure])
	}
	p, _ := t.patterns.LoadOrStore(realm, &pattern.Index[*Procedure]{})
	return p.(*pattern.Index[*Procedure])
}

// MatchPattern returns the pattern-based procedure for a call of the URI, or nil. Callers must look
// for a procedure with exactly this URI first.
func (t *Table) MatchPattern(realm, uri string) *Procedure {
	found, ok := t.patterns.Load(realm)
	if !ok {
		return nil
	}
	p, _ := found.(*pattern.Index[*Procedure]).Best(uri)
	return p
}

// UpdateCallees changes the callee list of p: it inserts the entry passed as add, and removes the entries for which drop
// returns true. Both add and drop may be nil. A procedure without callees is removed from the table.
func (t *Table) UpdateCallees(p *Procedure, add *Entry, drop func(*Entry) bool) {
	v := p.Callees().withChanges(add, drop, t.listDeclaration(p.Key))
	t.indexPublicIDs(p, p.Callees(), v)
	t.publish(p, v)
}

// ReplaceCallee puts the changed entry into the callee list of p, in place of the entry of the same session. Stamp and
// PublicID must stay the same.
func (t *Table) ReplaceCallee(p *Procedure, changed *Entry) {
	t.publish(p, p.Callees().withReplaced(changed, t.listDeclaration(p.Key)))
}

// publish computes the remaining fields of v and makes it the callee list of p. If v is empty, p is removed from the table.
func (t *Table) publish(p *Procedure, v *CalleeList) {
	t.applyRetrySettings(p.Key, v)
	t.splitByTraffic(v, p.Callees(), t.Declaration(p.Key))
	if !p.Key.IsService() {
		t.linkService(p, v)
	}
	v.newestWinsConflict = t.Quorum.Load() != 0 && v.Invoke == Single && len(v.Rivals()) > 0
	if p.Key.IsService() {
		t.publishCandidates(p.Key, v)
	}
	p.updatePublicID(v)
	t.countCallees(p, v)
	before := p.Callees()
	p.calleeList.Store(v)
	if before.Selection == LeastBusy && v.Selection != LeastBusy {
		p.dropBalancer()
	}
	t.ListChanges.Add(1)
	if t.OnCalleesChange != nil && len(v.Entries) > 0 {
		t.OnCalleesChange(p)
	}
	if p.Key.IsService() {
		t.resolveServiceConflicts(p.Key)
	}
	if len(v.Entries) == 0 {
		t.Procedures.Delete(p.ID)
		t.Release(p.ID)
		t.ProcedureCount.Add(-1)
		if p.Key.Match != wamp.Exact {
			t.patternsOf(p.Key.Realm).Remove(p.Key.Match, p.Key.URI)
		}
	}
}

// SetDeclared replaces all settings from WampProcedures and WampServices, and returns the previous settings. They apply to
// an existing callee list from its next UpdateCallees on.
func (t *Table) SetDeclared(declared map[ProcedureKey]*Declaration) (previous map[ProcedureKey]*Declaration) {
	for key := range declared {
		t.Hold(key)
	}
	covering := newServicePatternIndex(declared)
	t.declaredMu.Lock()
	previous, t.declared = t.declared, declared
	t.servicePatterns = covering
	t.declaredVersion++
	t.declaredMu.Unlock()
	for key := range previous {
		t.Release(t.IDOf(key))
	}
	t.CallLimits.Store(NewCallLimits(declared))
	t.rebuildDeclaredIndex()
	return previous
}

// Declaration returns the settings that a WampProcedure or WampService declares for key, by name or else by a matching
// pattern. It returns nil if there are none.
func (t *Table) Declaration(key ProcedureKey) *Declaration {
	t.declaredMu.RLock()
	defer t.declaredMu.RUnlock()
	d := t.declared[key]
	if d == nil && len(t.servicePatterns) > 0 {
		return t.servicePatterns.find(key).declaration
	}
	return d
}

// Declarations returns the settings from all WampProcedures and WampServices. The map must not be modified.
func (t *Table) Declarations() map[ProcedureKey]*Declaration {
	t.declaredMu.RLock()
	defer t.declaredMu.RUnlock()
	return t.declared
}

// DeclaredVersion returns a number that changes with each SetDeclared.
func (t *Table) DeclaredVersion() uint64 {
	t.declaredMu.RLock()
	defer t.declaredMu.RUnlock()
	return t.declaredVersion
}

// InSlots calls f for each procedure in the given hash buckets.
func (t *Table) InSlots(slots *SlotSet, f func(*Procedure)) {
	t.Procedures.eachWhere(func(id wamp.ID, _ *Procedure) bool { return slots.Has(SlotOf(id)) }, f)
}

// ShardCount is the number of locks in Shards.
const ShardCount = 64

// Shards is a map that is split under several locks, so that lookups of different keys rarely
// contend.
type Shards[K comparable, V any] struct {
	seed   maphash.Seed
	shards [ShardCount]struct {
		sync.RWMutex
		m map[K]V
	}
}

// Init prepares the map for use.
func (s *Shards[K, V]) Init() {
	s.seed = maphash.MakeSeed()
	for i := range s.shards {
		s.shards[i].m = map[K]V{}
	}
}

// indexOf returns the shard of a key.
func (s *Shards[K, V]) indexOf(k K) uint64 {
	// Every call looks up a wamp.ID, so use a cheap multiplicative hash, which spreads ids well enough.
	id, ok := any(k).(wamp.ID)
	if ok {
		return (uint64(id) * 0x9e3779b97f4a7c15 >> 32) % ShardCount
	}
	return maphash.Comparable(s.seed, k) % ShardCount
}

// Get returns the value of a key.
func (s *Shards[K, V]) Get(k K) (V, bool) {
	shard := &s.shards[s.indexOf(k)]
	shard.RLock()
	v, ok := shard.m[k]
	shard.RUnlock()
	return v, ok
}

// Set sets the value of a key.
func (s *Shards[K, V]) Set(k K, v V) {
	shard := &s.shards[s.indexOf(k)]
	shard.Lock()
	shard.m[k] = v
	shard.Unlock()
}

// Take removes a key and returns its value.
func (s *Shards[K, V]) Take(k K) (V, bool) {
	shard := &s.shards[s.indexOf(k)]
	shard.Lock()
	v, ok := shard.m[k]
	delete(shard.m, k)
	shard.Unlock()
	return v, ok
}

// Delete removes a key.
func (s *Shards[K, V]) Delete(k K) { s.Take(k) }

// Each calls f for every entry. It copies one shard at a time, so f may change the map.
func (s *Shards[K, V]) Each(f func(K, V)) {
	type pair struct {
		k K
		v V
	}
	var content []pair
	for i := range s.shards {
		shard := &s.shards[i]
		shard.RLock()
		content = content[:0]
		for k, v := range shard.m {
			content = append(content, pair{k, v})
		}
		shard.RUnlock()
		for _, one := range content {
			f(one.k, one.v)
		}
	}
}

// eachWhere calls f for each value whose entry satisfies the predicate. The predicate runs under the shard's lock, and f
// without it.
func (s *Shards[K, V]) eachWhere(which func(K, V) bool, f func(V)) {
	var found []V
	for i := range s.shards {
		shard := &s.shards[i]
		shard.RLock()
		found = found[:0]
		for k, v := range shard.m {
			if which(k, v) {
				found = append(found, v)
			}
		}
		shard.RUnlock()
		for _, v := range found {
			f(v)
		}
	}
}

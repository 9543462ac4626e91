package tenure

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// entry is a procedure or a pattern, with the procedures of sampleProcedures that it matches.
type entry struct {
	match   wamp.Match
	uri     string
	pattern bool
	members []string
}

// Two entries overlap if and only if their members have a procedure in common.
var (
	sampleProcedures = []string{"a.b", "a.b.c", "a.c", "a.c.c", "b.b", "b.c.c"}
	entries          = []entry{
		{wamp.Exact, "a.b", false, []string{"a.b"}},
		{wamp.Exact, "a.b.c", false, []string{"a.b.c"}},
		{wamp.Exact, "a.c", false, []string{"a.c"}},
		{wamp.Exact, "b.b", false, []string{"b.b"}},
		{wamp.Prefix, "a.b.", false, []string{"the registration of a.b."}},
		{wamp.Prefix, "a.", true, []string{"the registration of a.b.", "a.b", "a.b.c", "a.c", "a.c.c"}},
		{wamp.Prefix, "a.b", true, []string{"the registration of a.b.", "a.b", "a.b.c"}},
		{wamp.Prefix, "b.", true, []string{"b.b", "b.c.c"}},
		{wamp.Wildcard, "a..c", true, []string{"a.b.c", "a.c.c"}},
		{wamp.Wildcard, "b..c", true, []string{"b.c.c"}},
	}
)

// scopeSample is a random scope in an election, with the procedures that it has.
type scopeSample struct {
	election Key
	scope    Scope
	members  []string
}

func randomScopeSample(random *rand.Rand) scopeSample {
	in := []string{realm, realm, "s"}[random.IntN(3)]
	a := scopeSample{election: registry.ServiceKey(in, fmt.Sprint(random.IntN(6)))}
	var procedures, patterns []Key
	for _, i := range random.Perm(len(entries))[:1+random.IntN(3)] {
		key := Key{Realm: in, Match: entries[i].match, URI: entries[i].uri}
		if entries[i].pattern {
			patterns = append(patterns, key)
		} else {
			procedures = append(procedures, key)
		}
		a.members = append(a.members, entries[i].members...)
	}
	a.scope = NewScope(procedures, patterns)
	return a
}

func (a scopeSample) overlaps(other scopeSample) bool {
	shares := slices.ContainsFunc(a.members, func(uri string) bool { return slices.Contains(other.members, uri) })
	return a.election == other.election || (a.election.Realm == other.election.Realm && shares)
}

func TestLookupOfOverlappingElectionsFindsExactlyThoseThatShareAProcedure(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	b := newFixture(t)
	held := map[wamp.ID]scopeSample{}
	for range 1500 {
		session := wamp.ID(1 + random.IntN(8))
		b.observeRecord(CandidateID{held[session].election, session}, b.r1, registry.Standby, 0)
		delete(held, session)
		a := randomScopeSample(random)
		found := b.Overlapping(a.election, a.scope.Encode())
		want := map[*ScopeState]bool{}
		for other, its := range held {
			_, scopeState := b.TenureOf(CandidateID{its.election, other}, b.r1)
			if a.overlaps(its) {
				want[scopeState] = true
			}
			expect(t, fmt.Sprint(a, " overlaps ", its), slices.Contains(found, scopeState), a.overlaps(its))
		}
		expect(t, "scope states", len(found), len(want))
		for _, uri := range sampleProcedures {
			expect(t, fmt.Sprint(a, " contains ", uri), a.scope.Contains(Key{Realm: a.election.Realm, URI: uri}), slices.Contains(a.members, uri))
			expect(t, "the scope contains a procedure of another realm", a.scope.Contains(Key{Realm: "t", URI: uri}), false)
		}
		held[session] = a
		b.observeRecordWithScope(CandidateID{a.election, session}, b.r1, registry.Claiming, 1, a.scope.Encode())
		expect(t, "the result of Check", Check(b.Ledger), nil)
	}
	for session, a := range held {
		b.observeRecord(CandidateID{a.election, session}, b.r1, registry.Standby, 0)
	}
	expect(t, "what is left in the index", b.scopes.parts.Len()+len(b.scopes.byElection)+len(b.scopes.tenures), 0)
	for _, count := range b.scopes.headLengths {
		expect(t, "patterns that are left", count, 0)
	}
}

func TestProcedureIndexSortsALookupKeyBeforeTheStoredEntriesOfTheSameProcedure(t *testing.T) {
	listed := ScopeOf(procedureA).indexEntries(&ScopeState{})[0]
	wanted := ScopeOf(procedureA).indexEntries(nil)[0]
	expect(t, "the wanted part is first", isBefore(wanted, listed), true)
	expect(t, "the listed part is first", isBefore(listed, wanted), false)
}

func TestProcedureListOfAnElectionOmitsURIsThatAListedPrefixAlreadyMatches(t *testing.T) {
	prefix := func(uri string) Key { return Key{Realm: realm, Match: wamp.Prefix, URI: uri} }
	wildcard := Key{Realm: realm, Match: wamp.Wildcard, URI: "svc..c"}
	full := NewScope([]Key{procedureA}, []Key{prefix("svc.b"), wildcard, prefix("svc.")})
	expect(t, "the scope", full.Encode(), scopePrefix)
}

func TestActiveInstanceWithACorruptProcedureListCountsAsActiveForTheWholeRealm(t *testing.T) {
	b := newFixture(t)
	b.observeRecordWithScope(peerCandidate, b.r1, registry.Active, 1, "\xff")
	expect(t, "scope states over svc.b", len(b.Overlapping(procedureB, "")), 1)
}

func TestWaitingCandidatesAreNotifiedOnlyWhenTheStateOfTheActiveInstanceChanges(t *testing.T) {
	b := newFixture(t)
	b.observeRecord(peerCandidate, b.r1, registry.Active, 1)
	_, scopeState := b.TenureOf(peerCandidate, b.r1)
	scopeState.WakeOnChange(thirdCandidate)
	scopeState.WakeOnChange(localCandidate)
	b.observeRecord(peerCandidate, b.r1, registry.Active, 1)
	expect(t, "the scope state", b.Overlapping(procedureA, "")[0], scopeState)
	expect(t, "woken without a change", len(b.woken), 0)
	b.observeRecord(peerCandidate, b.r1, registry.Finishing, 1)
	expect(t, "woken in order", slices.Equal(b.woken, []CandidateID{localCandidate, thirdCandidate}), true)
	expect(t, "still waiting", len(scopeState.Waiting()), 0)
	b.observeRecord(peerCandidate, b.r1, registry.Standby, 0)
	expect(t, "scope states after its end", len(b.Overlapping(procedureA, "")), 0)
}

func TestInvariantCheckDetectsACorruptedIndexOfActiveInstancesAndLeases(t *testing.T) {
	for name, damage := range map[string]func(b *fixture, t *ScopeState){
		"an index entry with neither an instance nor a lease":   func(_ *fixture, t *ScopeState) { t.tenures, t.lease = nil, nil },
		"a lease that is missing from the table of leases":      func(b *fixture, _ *ScopeState) { clear(b.leases) },
		"a lease that does not point back to its index entry":   func(_ *fixture, t *ScopeState) { t.lease.scopeState = nil },
		"an overlap that only one of two index entries records": func(_ *fixture, t *ScopeState) { t.overlaps = append(t.overlaps, &ScopeState{}) },
	} {
		b := newFixture(t)
		b.win()
		b.Renew(localCandidate, procedureA, testLease)
		damage(b, b.LeaseCovering(procedureA))
		expect(t, "Check finds "+name, Check(b.Ledger) != nil, true)
		clear(b.scopes.byElection)
	}
}

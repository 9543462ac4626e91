package registry

import (
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var poolKey = ProcedureKey{Realm: "realm1", URI: "pool.work"}

func randomEntry(random *rand.Rand, stamp uint64, members []*Member) *Entry {
	rarely := func() bool { return random.IntN(25) == 0 }
	e := &Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: RoundRobin, Member: members[random.IntN(len(members))], PublicID: 7}
	if rarely() {
		e.Flags = DiscloseCaller
		e.PublicID = 8
	}
	if !rarely() {
		e.Flags |= InvokeAsDeclared
	}
	if rarely() {
		e.EjectedUntil = 1
	}
	if e.Member == members[0] {
		e.Handle = struct{ CalleeHandle }{}
	}
	s := Standing{Instance: string(rune('a' + random.IntN(3))), Declared: rarely(), Unreachable: rarely(), Left: rarely(), Away: rarely()}
	if rarely() {
		s.Phase = Active
		s.Exclusive = rarely()
	}
	e.SetStanding(s.Encode(), nil)
	return e
}

func randomDeclaration(random *rand.Rand) *Declaration {
	d := &Declaration{Invoke: []Policy{RoundRobin, RoundRobin, First}[random.IntN(3)], Override: true, Outliers: &OutlierDetection{}}
	if random.IntN(3) > 0 {
		d.Traffic = &Traffic{Rules: []TrafficRule{{Instances: string(rune('a' + random.IntN(3))), Percent: 10 * random.IntN(2)}}}
	}
	return d
}

// observable returns a copy of everything that readers can observe of a list and its groups.
func observable(v *CalleeList) []any {
	stampOf := func(e *Entry) uint64 {
		if e == nil {
			return 0
		}
		return e.Stamp
	}
	always := func(*Entry) bool { return true }
	all := []any{
		v.Invoke, v.Flags, v.Held, v.Exclusive, v.Guarded, v.hasUnreachable, v.avoidsEjected, v.AllDrained(), v.summary(),
		stampOf(v.Holder()), stampOf(v.FindTenured(always)), v.publicIDs(nil), slices.Clone(v.Members()),
	}
	for i := range v.Entries {
		e := &v.Entries[i]
		all = append(all, e.Stamp, v.SameSession(e) == e)
		if v.Divided() {
			all = append(all, e.group)
		}
	}
	for g := 1; v.Divided() && g < len(v.trafficSplit.groups); g++ {
		all = append(all, observable(v.Group(g)))
	}
	return all
}

func TestListThatSharesMemoryEqualsACopy(t *testing.T) {
	t.Parallel()
	members := []*Member{NewMember("a", "a"), NewMember("b", "b")}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		shared := New()
		copied := New()
		var lists []*CalleeList
		var seen [][]any
		for step := range uint64(80) {
			if step%25 == 0 {
				declared := map[ProcedureKey]*Declaration{poolKey: randomDeclaration(random)}
				shared.SetDeclared(declared)
				copied.SetDeclared(declared)
			}
			e := randomEntry(random, 1000+10*step, members)
			if random.IntN(20) == 0 { // Sometimes a callee's record arrives after those of younger callees.
				e.Stamp -= 25
			}
			var drop func(*Entry) bool
			if random.IntN(20) == 0 {
				drop = func(other *Entry) bool { return other.Stamp%7 == step%7 }
			}
			p := shared.FindOrAdd(poolKey)
			shared.UpdateCallees(p, e, drop)
			model := copied.FindOrAdd(poolKey)
			copied.UpdateCallees(model, e, func(other *Entry) bool { return drop != nil && drop(other) })
			got := observable(p.Callees())
			if want := observable(model.Callees()); !reflect.DeepEqual(got, want) {
				t.Fatalf("seed %d, step %d: the shared list differs from the copy:\n got %v\nwant %v", seed, step, got, want)
			}
			if step > 0 && lists[step-1].SameSession(e) != nil {
				t.Fatalf("seed %d, step %d: the previous version of the list contains the new callee", seed, step)
			}
			lists = append(lists, p.Callees())
			seen = append(seen, got)
		}
		for step, v := range lists {
			if !reflect.DeepEqual(observable(v), seen[step]) {
				t.Fatalf("seed %d: the list of step %d has changed", seed, step)
			}
		}
	}
}

func TestListMayHaveTwoSuccessors(t *testing.T) {
	t.Parallel()
	v := NoCallees
	for stamp := range uint64(40) {
		first := v.withChanges(&Entry{Stamp: stamp, Session: wamp.ID(100 + stamp)}, nil, nil)
		v.withChanges(&Entry{Stamp: stamp, Session: 1}, nil, nil)
		if first.FindSession(nil, wamp.ID(100+stamp)) == nil || first.FindSession(nil, 1) != nil {
			t.Fatalf("deriving a second list from one of %d callees changed the first derived list", stamp)
		}
		v = first
	}
}

func TestListIsReadWhileItsSuccessorsAreMade(t *testing.T) {
	t.Parallel()
	table := New()
	p := table.FindOrAdd(poolKey)
	var readers sync.WaitGroup
	for stamp := range uint64(100) {
		table.UpdateCallees(p, &Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: RoundRobin}, nil)
		v := p.Callees()
		readers.Go(func() {
			if v.FindSession(nil, wamp.ID(stamp)) == nil || v.FindSession(nil, wamp.ID(stamp+1)) != nil {
				t.Errorf("the list of %d callees lacks its newest callee or contains a later one", stamp+1)
			}
		})
	}
	readers.Wait()
}

func TestMemoryForAPoolGrowsLinearly(t *testing.T) {
	perCallee := func(d *Declaration, callees uint64) uint64 {
		table := New()
		table.SetDeclared(map[ProcedureKey]*Declaration{poolKey: d})
		p := table.FindOrAdd(poolKey)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for stamp := range callees {
			table.UpdateCallees(p, &Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: RoundRobin}, nil)
		}
		runtime.ReadMemStats(&after)
		return (after.TotalAlloc - before.TotalAlloc) / callees
	}
	for _, traffic := range []*Traffic{nil, {Rules: []TrafficRule{{Instances: "canary", Percent: 10}}}} {
		d := &Declaration{Invoke: RoundRobin, Traffic: traffic}
		small := perCallee(d, 200)
		large := perCallee(d, 2000)
		if 2*large > 3*small {
			t.Errorf("traffic %v: a callee costs %d bytes in a pool of 200, and %d in one of 2,000; want at most 1.5 times as many", traffic, small, large)
		}
	}
}

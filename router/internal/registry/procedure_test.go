package registry

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func testView(invoke Policy, members ...*Member) *CalleeList {
	v := NoCallees
	for i, m := range members {
		v = v.withChanges(&Entry{Stamp: uint64(10 * (i + 1)), Session: wamp.ID(i + 1), Invoke: invoke, Member: m}, nil, nil)
	}
	return v
}

func testMember(up, draining bool) *Member {
	m := NewMember("m", "m")
	m.Up.Store(up)
	m.Draining.Store(draining)
	return m
}

// Each policy chooses by the order of registration and skips unreachable callees. Callees at leaving replicas are chosen only if there
// are no others.
func TestChoose(t *testing.T) {
	up, down, leaving := testMember(true, false), testMember(false, false), testMember(true, true)
	for name, test := range map[string]struct {
		view   *CalleeList
		cursor uint64
		skip   Skip
		want   uint64 // stamp of the chosen callee; 0 for none
	}{
		"first chooses the oldest callee":             {testView(First, up, up, up), 0, Skip{}, 10},
		"first skips an unreachable callee":           {testView(First, down, up, up), 0, Skip{}, 20},
		"first skips a leaving replica":               {testView(First, leaving, up), 0, Skip{}, 20},
		"first uses a leaving replica if all leave":   {testView(First, leaving, leaving), 0, Skip{}, 10},
		"last chooses the newest callee":              {testView(Last, up, up, up), 0, Skip{}, 30},
		"last skips a callee that is gone":            {testView(Last, up, up, up), 0, Skip{Gone: []uint64{30}}, 20},
		"single chooses its only callee":              {testView(Single, up), 0, Skip{}, 10},
		"roundrobin starts with the oldest callee":    {testView(RoundRobin, up, up, up), 0, Skip{}, 10},
		"roundrobin chooses the next callee":          {testView(RoundRobin, up, up, up), 10, Skip{}, 20},
		"roundrobin wraps around":                     {testView(RoundRobin, up, up, up), 30, Skip{}, 10},
		"roundrobin continues after a removed callee": {testView(RoundRobin, up, up, up), 15, Skip{}, 20},
		"roundrobin skips a busy callee":              {testView(RoundRobin, up, up, up), 10, Skip{Busy: []uint64{20}}, 30},
		"random chooses the only reachable callee":    {testView(Random, down, up, down), 0, Skip{}, 20},
		"no callee is reachable":                      {testView(RoundRobin, down, down), 0, Skip{}, 0},
		"the list is empty":                           {NoCallees, 0, Skip{}, 0},
	} {
		t.Run(name, func(t *testing.T) {
			test.skip.Random = func(n int) int { return n - 1 }
			var got uint64
			if e := test.view.Choose(test.cursor, &test.skip); e != nil {
				got = e.Stamp
			}
			if got != test.want {
				t.Errorf("chose %d, want %d", got, test.want)
			}
		})
	}
}

// After a split, both sides may have a callee of a single procedure. No call may go to the one that is about to be revoked.
func TestSingleChoosesTheSurvivorAfterASplit(t *testing.T) {
	for policy, want := range map[string]uint64{"AllSides": 10, "Majority": 20} {
		table := New()
		if policy == "Majority" {
			table.Quorum.Store(3)
		}
		p := table.FindOrAdd(ProcedureKey{Realm: "r", URI: "com.book"})
		for _, stamp := range []uint64{10, 20} {
			table.UpdateCallees(p, &Entry{Stamp: stamp, Session: wamp.ID(stamp), Invoke: Single, Member: testMember(true, false)}, nil)
		}
		chosen := p.Callees().Choose(0, &Skip{})
		if chosen == nil || chosen.Stamp != want || chosen != p.Callees().Survivor() {
			t.Errorf("%s: chose %+v, want the survivor with the stamp %d", policy, chosen, want)
		}
	}
}

// Each turn goes to the callee that registered next after the previous one, or else to the oldest, even if callees join and leave
// between turns.
func TestRotationUnderChange(t *testing.T) {
	up := testMember(true, false)
	rapid.Check(t, func(t *rapid.T) {
		v, cursor, newest := NoCallees, uint64(0), uint64(0)
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			switch rapid.IntRange(0, 2).Draw(t, "step") {
			case 0:
				newest += rapid.Uint64Range(1, 5).Draw(t, "gap")
				v = v.withChanges(&Entry{Stamp: newest, Session: wamp.ID(newest), Invoke: RoundRobin, Member: up}, nil, nil)
			case 1:
				if n := len(v.Entries); n > 0 {
					leaves := v.Entries[rapid.IntRange(0, n-1).Draw(t, "leaves")].Stamp
					v = v.withChanges(nil, func(e *Entry) bool { return e.Stamp == leaves }, nil)
				}
			case 2:
				e := v.Choose(cursor, &Skip{})
				var want uint64
				for _, e := range slices.Backward(v.Entries) {
					if s := e.Stamp; s > cursor {
						want = s
					}
				}
				if want == 0 && len(v.Entries) > 0 {
					want = v.Entries[0].Stamp
				}
				if e == nil && want == 0 {
					continue
				}
				if e == nil || e.Stamp != want {
					t.Fatalf("Choose after stamp %d = %v, want stamp %d", cursor, e, want)
				}
				cursor = e.Stamp
			}
		}
	})
}

// A declared policy with Override applies to the existing callees. Without Override it only refuses registrations, and leaves the
// list's policy unchanged.
func TestDeclaredPolicy(t *testing.T) {
	v := testView(First, testMember(true, false))
	for _, test := range []struct {
		declared *Declaration
		want     Policy
	}{
		{nil, First},
		{&Declaration{Invoke: Last}, First},
		{&Declaration{Invoke: Last, Override: true}, Last},
	} {
		if got := v.withChanges(nil, nil, test.declared).Invoke; got != test.want {
			t.Errorf("policy with the declaration %+v = %v, want %v", test.declared, got, test.want)
		}
	}
}

// A declared LocalRotation applies only if the effective policy is roundrobin.
func TestDeclaredRotation(t *testing.T) {
	up := testMember(true, false)
	for _, test := range []struct {
		invoke   Policy
		declared *Declaration
		want     bool
	}{
		{RoundRobin, nil, false},
		{RoundRobin, &Declaration{Invoke: RoundRobin}, false},
		{RoundRobin, &Declaration{Invoke: RoundRobin, LocalRotation: true}, true},
		{First, &Declaration{Invoke: First, LocalRotation: true}, false},
		{First, &Declaration{Invoke: RoundRobin, LocalRotation: true, Override: true}, true},
	} {
		v := testView(test.invoke, up).withChanges(nil, nil, test.declared)
		if (v.Chooser == LocalRotation) != test.want {
			t.Errorf("%v with the declaration %+v: local rotation = %v, want %v", test.invoke, test.declared, v.Chooser == LocalRotation, test.want)
		}
		if v = v.withChanges(nil, nil, nil); v.Chooser == LocalRotation {
			t.Errorf("%v: the rotation is still local after the declaration was removed", test.invoke)
		}
	}
}

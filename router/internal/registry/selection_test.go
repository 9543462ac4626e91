package registry

import (
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Keys are spread evenly over the callees. When a callee joins or leaves, only its share of the keys moves.
func TestKeysMoveWithTheirCallee(t *testing.T) {
	const callees, keys = 10, 50_000
	declared := &Declaration{Invoke: Random, Selection: ByKey}
	up := testMember(true, false)
	v := NoCallees
	for i := range callees {
		// Use realistic stamps, which differ very little: they are microseconds since 1970, and the callees of one
		// Deployment register almost at once.
		v = v.withChanges(&Entry{Stamp: 1_797_000_000_000_000 + uint64(i), Session: wamp.ID(i + 1), Invoke: Random, Member: up}, nil, declared)
	}
	choose := func(v *CalleeList, key uint64, s Skip) uint64 {
		s.Key = mix(key + 1)
		return v.Choose(0, &s).Stamp
	}
	leaves := v.Entries[3].Stamp
	fewer := v.withChanges(nil, func(e *Entry) bool { return e.Stamp == leaves }, declared)
	share := map[uint64]int{}
	for key := range uint64(keys) {
		before, after := choose(v, key, Skip{}), choose(fewer, key, Skip{})
		share[before]++
		if before != leaves && after != before {
			t.Fatalf("key %d moved from %d to %d when %d left", key, before, after, leaves)
		}
		if busy := choose(v, key, Skip{Limited: []uint64{leaves}}); busy != after {
			t.Fatalf("key %d goes to %d when its callee is full, and to %d when it has left", key, busy, after)
		}
	}
	for stamp, n := range share {
		if math.Abs(float64(n)*callees/keys-1) > 0.1 {
			t.Errorf("callee %d has %d of %d keys, want an even share within 10%%", stamp, n, keys)
		}
	}
}

// The random policy draws evenly: a callee next to skipped callees gets no more calls than the others.
func TestRandomDrawsEvenly(t *testing.T) {
	const drawsEach = 1000
	for reason, exclude := range map[string]func(*Entry, *Skip){
		"ejected":      func(e *Entry, _ *Skip) { e.EjectedUntil = 1 },
		"out of reach": func(e *Entry, _ *Skip) { e.Member = testMember(false, false) },
		"leaving":      func(e *Entry, _ *Skip) { e.Member = testMember(true, true) },
		"busy":         func(e *Entry, s *Skip) { s.Limited = append(s.Limited, e.Stamp) },
		"declined":     func(e *Entry, s *Skip) { s.Tried = append(s.Tried, e.Stamp) },
	} {
		for _, size := range []struct{ skipped, serving int }{{0, 3}, {1, 2}, {3, 3}, {5, 1}, {100, 3}, {10, 30}} {
			declared := &Declaration{Invoke: Random, Outliers: &OutlierDetection{}}
			skip := Skip{Random: rand.New(rand.NewPCG(1, 2)).IntN}
			v := NoCallees
			for i := range size.skipped + size.serving {
				e := Entry{Stamp: uint64(i + 1), Session: wamp.ID(i + 1), Invoke: Random, Member: testMember(true, false)}
				if i < size.skipped {
					exclude(&e, &skip)
				}
				v = v.withChanges(&e, nil, declared)
			}
			calls := map[uint64]float64{}
			for range drawsEach * size.serving {
				calls[v.Choose(0, &skip).Stamp]++
			}
			for stamp, n := range calls {
				if stamp <= uint64(size.skipped) || math.Abs(n/drawsEach-1) > 0.15 {
					t.Errorf("%s, %+v: callee %d got %v calls, want 0 if it is skipped and about %d otherwise", reason, size, stamp, n, drawsEach)
				}
			}
		}
	}
}

// A local callee is chosen before remote ones, unless it has no room or its replica is leaving.
func TestLocalFirst(t *testing.T) {
	up, here, leaving := testMember(true, false), testMember(true, false), testMember(true, true)
	for _, policy := range []Policy{Random, RoundRobin} {
		declared := &Declaration{Invoke: policy, Selection: LocalFirst}
		list := func(own *Member) *CalleeList {
			v := NoCallees
			for i, m := range []*Member{up, own, up, own} {
				e := Entry{Stamp: uint64(10 * (i + 1)), Session: wamp.ID(i + 1), Invoke: policy, Member: m}
				if m == own {
					e.Handle = handle{}
				}
				v = v.withChanges(&e, nil, declared)
			}
			return v
		}
		for name, test := range map[string]struct {
			own      *Member
			cursor   uint64
			skip     Skip
			next     uint64 // stamp of the callee that roundrobin must choose
			eligible []uint64
		}{
			"first call of the rotation":   {here, 0, Skip{}, 20, []uint64{20, 40}},
			"second call of the rotation":  {here, 20, Skip{}, 40, []uint64{20, 40}},
			"one local callee is full":     {here, 20, Skip{Busy: []uint64{40}}, 20, []uint64{20}},
			"both local callees are full":  {here, 20, Skip{Busy: []uint64{20}, Limited: []uint64{40}}, 30, []uint64{10, 30}},
			"the local replica is leaving": {leaving, 10, Skip{}, 30, []uint64{10, 30}},
		} {
			test.skip.Random = rand.New(rand.NewPCG(1, 2)).IntN
			chosen := map[uint64]bool{}
			for range 50 {
				skip := test.skip
				chosen[list(test.own).Choose(test.cursor, &skip).Stamp] = true
			}
			want := test.eligible
			if policy == RoundRobin {
				want = []uint64{test.next}
			}
			if got := slices.Sorted(maps.Keys(chosen)); !slices.Equal(got, want) {
				t.Errorf("%v, %s: chose %v, want %v", policy, name, got, want)
			}
		}
	}
}

type handle struct{ CalleeHandle }

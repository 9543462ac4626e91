package registry

import (
	"math"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestFirstTrafficRuleApplies(t *testing.T) {
	traffic := &Traffic{Rules: []TrafficRule{{"canary-1", 0}, {"canary-*", 5}, {"canary-2", 0}, {"*@old", 0}}}
	for name, want := range map[string]bool{"canary-1@app": true, "canary-2@app": false, "stable-1@app": false, "@old": true} {
		instance, authID, _ := strings.Cut(name, "@")
		if got := traffic.Drains(instance, authID); got != want {
			t.Errorf("Drains(%s) = %v, want %v", name, got, want)
		}
	}
}

// dividedList returns a list with one callee for each instance.
func dividedList(rules []TrafficRule, instances ...string) *CalleeList {
	table := New()
	key := ProcedureKey{Realm: "realm1", URI: "com.example.work"}
	table.SetDeclared(map[ProcedureKey]*Declaration{key: {Invoke: RoundRobin, Selection: ByKey, Traffic: &Traffic{Rules: rules}}})
	member := NewMember("a.1", "a")
	member.Up.Store(true)
	p := table.FindOrAdd(key)
	for i, instance := range instances {
		session := &Session{}
		session.Details = sessionDetails(instance)
		table.Sessions.Set(wamp.ID(i+1), session)
		table.UpdateCallees(p, &Entry{Stamp: uint64(i + 1), Session: wamp.ID(i + 1), Invoke: RoundRobin, Member: member}, nil)
	}
	return p.Callees()
}

func sessionDetails(instance string) string {
	return string(wamp.MustDict(wamp.CBOR, map[string]any{"instance": instance}).Raw)
}

func TestGroupsGetTheirShares(t *testing.T) {
	rules := []TrafficRule{{"a", 10}, {"b", 30}, {"drained", 0}}
	for name, c := range map[string]struct {
		rules     []TrafficRule
		instances []string
		want      map[int]float64 // expected percentage of the calls, by group
	}{
		"every group has a callee":                 {rules, []string{"a", "b", "drained", "other"}, map[int]float64{1: 10, 2: 30, 4: 60}},
		"the default group has no callee":          {rules, []string{"a", "b", "drained"}, map[int]float64{1: 25, 2: 75}},
		"only one group with a share has a callee": {rules, []string{"a", "drained"}, map[int]float64{1: 100}},
		"all callees are drained":                  {rules, []string{"drained"}, map[int]float64{NoGroup: 100}},
		"the default group has no share":           {[]TrafficRule{{"a", 100}}, []string{"a", "other"}, map[int]float64{1: 100}},
		"only the default group has a callee":      {[]TrafficRule{{"a", 100}}, []string{"other"}, map[int]float64{2: 100}},
		"a rule matches no callees":                {rules, []string{"b", "other"}, map[int]float64{2: 33.3, 4: 66.7}},
	} {
		t.Run(name, func(t *testing.T) {
			list := dividedList(c.rules, c.instances...)
			got := map[int]float64{}
			for range 1000 {
				got[list.GroupFor(&Skip{})] += 0.1
			}
			for g, share := range got {
				if math.Abs(share-c.want[g]) > 0.5 || c.want[g] == 0 {
					t.Errorf("percentages by group = %v, want %v", got, c.want)
				}
			}
		})
	}
}

func TestKeyStaysWithItsGroup(t *testing.T) {
	rules := []TrafficRule{{"a", 10}, {"b", 30}}
	all := dividedList(rules, "a", "b", "other")
	withoutB := dividedList(rules, "a", "other", "another")
	larger := dividedList([]TrafficRule{{"a", 20}}, "a", "other")
	for key := uint64(1); key < 1000; key++ {
		g := all.GroupFor(&Skip{Key: key})
		if g != 2 && withoutB.GroupFor(&Skip{Key: key}) != g {
			t.Fatalf("key %d has left group %d because another group has no callees", key, g)
		}
		if g == 1 && larger.GroupFor(&Skip{Key: key}) != g {
			t.Fatalf("key %d has left a group whose share has grown", key)
		}
	}
}

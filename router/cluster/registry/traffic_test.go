package registry

import "testing"

func TestTrafficRulesMatch(t *testing.T) {
	for _, c := range []struct {
		pattern, instance string
		want              bool
	}{
		{"billing-0", "billing-0", true},
		{"billing-0", "billing-01", false},
		{"billing-*", "billing-", true},
		{"billing-*", "my-billing-1", false},
		{"*-canary-*", "billing-canary-x2k4q", true},
		{"a*a", "a", false},
		{"a*b*b", "abb", true},
		{"a*b*b", "ab", false},
		{"*", "eu/billing", true},
		{"*", "", false},
		{"billing-?", "billing-0", false},
	} {
		traffic := &Traffic{Rules: []TrafficRule{{Instances: c.pattern}}}
		got := traffic.Match(c.instance) == 0
		if got != c.want {
			t.Errorf("%q matches %q: got %v", c.pattern, c.instance, got)
		}
	}
}

func TestFirstTrafficRuleApplies(t *testing.T) {
	traffic := &Traffic{Rules: []TrafficRule{{"canary-1", 0}, {"canary-*", 5}, {"canary-2", 0}}}
	for instance, want := range map[string]bool{"canary-1": true, "canary-2": false, "stable-1": false} {
		if got := traffic.Drains(instance); got != want {
			t.Errorf("%s is drained: got %v", instance, got)
		}
	}
}

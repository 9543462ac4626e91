package registry

import "strings"

// TrafficRule is one entry of spec.traffic.
type TrafficRule struct {
	// Instances is a pattern of instance names, in which * matches any text.
	Instances string
	// Percent is the share of the calls that these instances get together. 0 drains them.
	Percent int
}

// Traffic is spec.traffic. A nil *Traffic has no rules. It must not be modified once it is declared.
type Traffic struct{ Rules []TrafficRule }

// Match returns the index of the first rule that matches an instance, or -1. A session without an
// instance name matches no rule.
func (t *Traffic) Match(instance string) int {
	if t == nil || instance == "" {
		return -1
	}
	for i, rule := range t.Rules {
		if matchesWildcard(rule.Instances, instance) {
			return i
		}
	}
	return -1
}

// Drains reports whether an instance must get no new calls.
func (t *Traffic) Drains(instance string) bool {
	i := t.Match(instance)
	return i >= 0 && t.Rules[i].Percent == 0
}

// matchesWildcard reports whether name matches a pattern in which * stands for any text.
func matchesWildcard(pattern, name string) bool {
	literal, pattern, hasStar := strings.Cut(pattern, "*")
	if !hasStar {
		return name == literal
	}
	name, found := strings.CutPrefix(name, literal)
	for found {
		literal, pattern, hasStar = strings.Cut(pattern, "*")
		if !hasStar {
			return strings.HasSuffix(name, literal)
		}
		_, name, found = strings.Cut(name, literal)
	}
	return false
}

package pattern

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Precedence follows the WAMP specification: the longest prefix wins, and then the wildcard pattern that names
// the most components from the left.
func TestPatternPrecedence(t *testing.T) {
	var p Index[string]
	for _, uri := range []string{"com.example", "com.example.a", "com.example.a.b."} {
		p.Add(wamp.Prefix, uri, "prefix "+uri)
	}
	for _, uri := range []string{"org..c", "org.b.", "org..", "org.b..d", "org..c.d", "..c"} {
		p.Add(wamp.Wildcard, uri, "wildcard "+uri)
	}
	for uri, want := range map[string]string{
		"com.example":       "prefix com.example",
		"com.examples":      "prefix com.example",
		"com.example.ab":    "prefix com.example.a",
		"com.example.a.b":   "prefix com.example.a",
		"com.example.a.b.c": "prefix com.example.a.b.",
		"org.b.c":           "wildcard org.b.",
		"org.x.c":           "wildcard org..c",
		"org.x.y":           "wildcard org..",
		"org.b.c.d":         "wildcard org.b..d",
		"org.x.c.d":         "wildcard org..c.d",
		"net.x.c":           "wildcard ..c",
		"net.x.y":           "",
		"com":               "",
		"org":               "",
		"org.b":             "",
	} {
		if got, _ := p.Best(uri); got != want {
			t.Errorf("Best(%q) = %q, want %q", uri, got, want)
		}
	}
}

// After any additions and removals, the index finds the same patterns as a linear scan.
func TestPatternsFindWhatMatches(t *testing.T) {
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 1))
		word := func() string { return []string{"a", "b", "ab", ""}[random.IntN(4)] }
		uri := func(empty bool) string {
			var parts []string
			for range 1 + random.IntN(4) {
				part := word()
				if part == "" && !empty {
					part = "c"
				}
				parts = append(parts, part)
			}
			return strings.Join(parts, ".")
		}
		type key struct {
			match wamp.Match
			uri   string
		}
		var p Index[key]
		there := map[key]bool{}
		for range 500 {
			k := key{wamp.Prefix, uri(false)}
			if random.IntN(2) == 0 {
				k = key{wamp.Wildcard, uri(true)}
			}
			if there[k] {
				p.Remove(k.match, k.uri)
				delete(there, k)
			} else {
				p.Add(k.match, k.uri, k)
				there[k] = true
			}
			called := uri(false)
			var want, got []string
			for k := range there {
				if Matches(k.match, k.uri, called) {
					want = append(want, fmt.Sprint(k))
				}
			}
			p.Each(called, func(k key) { got = append(got, fmt.Sprint(k)) })
			slices.Sort(want)
			slices.Sort(got)
			if !slices.Equal(want, got) {
				t.Fatalf("seed %d: %q matches %v, found %v", seed, called, want, got)
			}
			best, ok := p.Best(called)
			if ok != (len(want) > 0) || ok && !slices.Contains(want, fmt.Sprint(best)) {
				t.Fatalf("seed %d: the matches are %v, but Best returned %v", seed, want, best)
			}
			for k := range there {
				if k != best && Matches(k.match, k.uri, called) && decides(k.match, k.uri, best.match, best.uri) {
					t.Fatalf("seed %d: Best(%q) = %v, although %v has precedence", seed, called, best, k)
				}
			}
		}
		for k := range there {
			p.Remove(k.match, k.uri)
		}
		if p.count.Load() != 0 || len(load(&p.lengths))+len(p.byLength)+len(load(&p.shapes.all)) != 0 {
			t.Errorf("seed %d: the index is not empty after all patterns were removed: %+v", seed, &p)
		}
	}
}

// decides reports whether the first of two patterns that match the same URI has precedence over the second.
func decides(match wamp.Match, uri string, than wamp.Match, other string) bool {
	if match != than || match == wamp.Prefix {
		return match < than || match == than && len(uri) > len(other)
	}
	names, others := strings.Split(uri, "."), strings.Split(other, ".")
	for i := range names {
		if (names[i] == "") != (others[i] == "") {
			return names[i] != ""
		}
	}
	return false
}

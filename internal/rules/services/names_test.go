package services

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func randomEntry(random *rand.Rand) *v1alpha1.ServiceProcedure {
	match := []v1alpha1.MatchPolicy{v1alpha1.MatchExact, v1alpha1.MatchPrefix, v1alpha1.MatchWildcard}[random.IntN(3)]
	parts := make([]string, 1+random.IntN(4))
	for i := range parts {
		parts[i] = []string{"a", "ab", "b", "c"}[random.IntN(4)]
		if match == v1alpha1.MatchWildcard && len(parts) > 1 && random.IntN(3) == 0 {
			parts[i] = ""
		}
	}
	uri := strings.Join(parts, ".")
	if match == v1alpha1.MatchPrefix {
		uri = uri[:1+random.IntN(len(uri))]
	}
	return &v1alpha1.ServiceProcedure{Match: match, URI: uri}
}

// The index may return too many candidates, but never too few.
func TestNamesMissNoCandidate(t *testing.T) {
	t.Parallel()
	for seed := range uint64(500) {
		random := rand.New(rand.NewPCG(seed, 0))
		var index uriIndex[*v1alpha1.ServiceProcedure]
		var all []*v1alpha1.ServiceProcedure
		for range 30 {
			next := randomEntry(random)
			near := slices.Collect(index.overlapCandidates(next.Match, next.URI))
			above := slices.Collect(index.covering(next.Match, next.URI))
			for _, earlier := range all {
				if Overlap(earlier, next) && !slices.Contains(near, earlier) {
					t.Fatalf("seed %d: %+v overlaps with %+v, but is missing from the index's candidates", seed, earlier, next)
				}
				if Selects(earlier, next.Match, next.URI) && !slices.Contains(above, earlier) {
					t.Fatalf("seed %d: %+v selects %+v, but is missing from the index's candidates", seed, earlier, next)
				}
			}
			index.add(next.Match, next.URI, next)
			all = append(all, next)
		}
	}
}

package contract

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// gauge is a quantity that the soak test samples in each round, together with its allowed growth.
type gauge struct {
	name string
	// Growth counts only if it exceeds both the absolute amount and the given share of the earlier value.
	amount, share float64
}

// grows reports whether the median of the last quarter of the samples exceeds that of the third quarter by more than the
// gauge allows. To exclude noise, the interquartile ranges of the two quarters must not overlap either.
func (g gauge) grows(samples []float64) bool {
	third := quarter(samples, 2)
	last := quarter(samples, 3)
	growth := medianOf(last) - medianOf(third)
	return growth > max(g.amount, g.share*medianOf(third)) && last[len(last)/4] > third[len(third)*3/4]
}

// quarter returns the ith quarter of the samples in ascending order. i counts from 0.
func quarter(samples []float64, i int) []float64 {
	return slices.Sorted(slices.Values(samples[len(samples)*i/4 : len(samples)*(i+1)/4]))
}

func medianOf(sorted []float64) float64 { return sorted[len(sorted)/2] }

// trends has the samples of each gauge.
type trends map[gauge][]float64

func (all trends) add(subject string, g gauge, value float64) {
	g.name = subject + ": " + g.name
	all[g] = append(all[g], value)
}

// check prints the median of each quarter, and fails the test for each gauge that still grows.
func (all trends) check(t *testing.T) {
	t.Helper()
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, g := range slices.SortedFunc(maps.Keys(all), func(a, b gauge) int { return strings.Compare(a.name, b.name) }) {
		for i := range 4 {
			fmt.Fprintf(table, "%.0f\t", medianOf(quarter(all[g], i)))
		}
		fmt.Fprintf(table, "  %s\n", g.name)
		if g.grows(all[g]) {
			t.Errorf("%s still grows in the second half: %.0f", g.name, all[g])
		}
	}
	must.Succeed(t, table.Flush())
	t.Logf("medians of the four quarters:\n%s", &text)
}

func TestOnlyLastingGrowthCounts(t *testing.T) {
	for name, test := range map[string]struct {
		sample func(round int) int
		grows  bool
	}{
		"a leak":                               {func(round int) int { return round }, true},
		"a leak with noise":                    {func(round int) int { return round + round%3*5 }, true},
		"a cache that fills in the first half": {func(round int) int { return 10 * min(round, 50) }, false},
		"alternation between two values":       {func(round int) int { return 100 * (round % 2) }, false},
		"a peak at the end":                    {func(round int) int { return 1000 * (round / 95) }, false},
		"growth below the absolute threshold":  {func(round int) int { return round / 10 }, false},
		"growth below the relative threshold":  {func(round int) int { return 1000 + round }, false},
	} {
		var samples []float64
		for round := range 100 {
			samples = append(samples, float64(test.sample(round)))
		}
		if got := (gauge{amount: 5, share: 0.1}).grows(samples); got != test.grows {
			t.Errorf("%s: grows() = %v, want %v", name, got, test.grows)
		}
	}
}

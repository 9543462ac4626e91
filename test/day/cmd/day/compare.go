package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/wamp-operator/wamp-operator/test/day"
)

// repetitions is how often a scenario is repeated if its first day looks like a regression. Some outages depend on chance, such as on a
// nested call that is open at SIGTERM, so a single day for each side is weak evidence.
const repetitions = 4

// comparison holds the days of a mixture, and the same number of days with the previous release. The first day of each is complete, and
// the others repeat selected scenarios.
type comparison struct {
	mixed, previous []*run
	// scenarios are those that are repeated.
	scenarios []string
}

// findRegressions records the regressions of the finished days. It repeats the scenarios with suspected regressions, and compares the
// sums over all their days.
func findRegressions(ctx context.Context, runs []*run) {
	var comparisons []comparison
	var repeated []*run
	for _, r := range runs {
		i := slices.IndexFunc(runs, func(other *run) bool {
			return other.mixture == previousRelease && other.options.Seed == r.options.Seed && other.options.Settings == r.options.Settings
		})
		c := newComparison(r, runs[i])
		comparisons = append(comparisons, c)
		repeated = slices.Concat(repeated, c.mixed[1:], c.previous[1:])
	}
	perform(ctx, repeated)
	for _, c := range comparisons {
		c.conclude()
	}
}

// newComparison returns the comparison of two performed days, with the repetitions that it needs.
func newComparison(mixed, previous *run) comparison {
	c := comparison{mixed: []*run{mixed}, previous: []*run{previous}}
	for _, r := range day.Regressions(previous.rows, mixed.rows) {
		c.scenarios = append(c.scenarios, r.Before.Scenario)
	}
	again := func(r *run, round int) *run {
		options := r.options
		options.Scenarios = c.scenarios
		options.Dir = fmt.Sprintf("%s.%d.%s", mixed.options.Dir, round, r.mixture.name)
		return &run{mixture: r.mixture, options: options}
	}
	for round := 1; round <= repetitions && len(c.scenarios) > 0; round++ {
		c.mixed = append(c.mixed, again(mixed, round))
		c.previous = append(c.previous, again(previous, round))
	}
	return c
}

// conclude sets the regressions of the mixture's first day. The logs of the repetitions stay if that day has failed.
func (c comparison) conclude() {
	whole := c.mixed[0]
	whole.regressions = day.Regressions(rowsOf(c.previous), rowsOf(c.mixed))
	repeated := slices.Concat(c.mixed[1:], c.previous[1:])
	for _, r := range repeated {
		whole.err = errors.Join(whole.err, r.err)
	}
	if *keep || whole.err != nil || len(whole.regressions) > 0 {
		return
	}
	for _, r := range repeated {
		_ = os.RemoveAll(r.options.Dir) // a temporary folder
	}
}

func rowsOf(runs []*run) []day.Row {
	var rows []day.Row
	for _, r := range runs {
		rows = append(rows, r.rows...)
	}
	return rows
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/wamp-operator/wamp-operator/test/day"
)

// repetitions is how often a scenario is repeated if its first run looks like a regression. Some outages depend on chance,
// such as a nested call that is open at SIGTERM, so a single run is weak evidence.
const repetitions = 4

// furtherRepetitions is how many more runs follow if the sums still differ. A rollback fails either no call or about twenty,
// so sums of five runs often differ by chance, above all since they include the unlucky first run.
const furtherRepetitions = 15

// comparison holds the runs with one mix of component versions, and equally many runs with the previous release. The first
// run of each list is complete, and the later runs repeat selected scenarios.
type comparison struct {
	mixed, previous []*run
}

// findRegressions records the regressions of the finished runs. It repeats the scenarios with suspected regressions, and
// compares the sums over all their runs.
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
	repeated = nil
	for i := range comparisons {
		repeated = append(repeated, comparisons[i].repeatSuspects(furtherRepetitions)...)
	}
	perform(ctx, repeated)
	for _, c := range comparisons {
		c.conclude()
	}
}

// newComparison compares two finished runs, and prepares repetitions of the scenarios with a suspected regression.
func newComparison(mixed, previous *run) comparison {
	c := comparison{mixed: []*run{mixed}, previous: []*run{previous}}
	c.repeatSuspects(repetitions)
	return c
}

// repeatSuspects adds rounds of runs for the scenarios that look like regressions in the runs so far, and returns the new runs.
func (c *comparison) repeatSuspects(rounds int) (added []*run) {
	var scenarios []string
	for _, r := range day.Regressions(rowsOf(c.previous), rowsOf(c.mixed)) {
		scenarios = append(scenarios, r.Before.Scenario)
	}
	if len(scenarios) == 0 {
		return nil
	}
	again := func(runs []*run) []*run {
		first := runs[0]
		options := first.options
		options.Scenarios = scenarios
		options.Dir = fmt.Sprintf("%s.%d.%s", c.mixed[0].options.Dir, len(runs), first.mixture.name)
		added = append(added, &run{mixture: first.mixture, options: options})
		return append(runs, added[len(added)-1])
	}
	for range rounds {
		c.mixed = again(c.mixed)
		c.previous = again(c.previous)
	}
	return added
}

// conclude compares the totals of all runs, and stores the regressions in c.mixed[0]. It deletes the repetitions' logs
// unless there was a failure or -keep is set.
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
		// Ignore the error, because a leftover temporary directory does no harm.
		_ = os.RemoveAll(r.options.Dir)
	}
}

func rowsOf(runs []*run) []day.Row {
	var rows []day.Row
	for _, r := range runs {
		rows = append(rows, r.rows...)
	}
	return rows
}

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/wamp-operator/wamp-operator/test/day"
)

// repetitions is how often a regression has to show again. Some outages of the previous release depend on chance, such as on a
// nested call that is open at SIGTERM. Its routers and packages bring these outages into a mixture, at other steps in each day.
const repetitions = 4

// comparison is a day of a mixture, and the same day with the previous release.
type comparison struct{ mixed, previous *run }

// findRegressions sets the regressions of the days that have been performed. It repeats the scenarios that have some.
func findRegressions(ctx context.Context, runs []*run) {
	var comparisons []comparison
	for _, r := range runs {
		i := slices.IndexFunc(runs, func(other *run) bool {
			return other.mixture == previousRelease && other.options.Seed == r.options.Seed && other.options.Settings == r.options.Settings
		})
		r.regressions = day.Regressions(runs[i].rows, r.rows)
		comparisons = append(comparisons, comparison{mixed: r, previous: runs[i]})
	}
	for round := 1; round <= repetitions && ctx.Err() == nil; round++ {
		comparisons = slices.DeleteFunc(comparisons, func(c comparison) bool { return len(c.mixed.regressions) == 0 })
		var repeated []comparison
		var all []*run
		for _, c := range comparisons {
			again := c.repetition(round)
			repeated = append(repeated, again)
			all = append(all, again.mixed, again.previous)
		}
		perform(ctx, all)
		for i, again := range repeated {
			comparisons[i].mixed.keepRepeatedRegressions(again)
		}
	}
}

// repetition returns new days with the scenarios that have regressions.
func (c comparison) repetition(round int) comparison {
	var scenarios []string
	for _, r := range c.mixed.regressions {
		scenarios = append(scenarios, r.Before.Scenario)
	}
	again := func(r *run) *run {
		options := r.options
		options.Scenarios = scenarios
		options.Dir = fmt.Sprintf("%s.%d.%s", c.mixed.options.Dir, round, r.mixture.name)
		return &run{mixture: r.mixture, options: options}
	}
	return comparison{mixed: again(c.mixed), previous: again(c.previous)}
}

// keepRepeatedRegressions drops the regressions that a repetition does not have. It keeps the logs of a repetition that failed to run.
func (r *run) keepRepeatedRegressions(again comparison) {
	if err := errors.Join(again.mixed.err, again.previous.err); err != nil {
		r.err = errors.Join(r.err, err)
		return
	}
	repeated := day.Regressions(again.previous.rows, again.mixed.rows)
	r.regressions = slices.DeleteFunc(r.regressions, func(first day.Regression) bool {
		return !slices.ContainsFunc(repeated, func(next day.Regression) bool { return next.Before.Step == first.Before.Step })
	})
	if !*keep {
		_ = os.RemoveAll(again.mixed.options.Dir) // temporary folders
		_ = os.RemoveAll(again.previous.options.Dir)
	}
}

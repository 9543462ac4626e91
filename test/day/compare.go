package day

import (
	"fmt"
	"slices"
)

// Sum holds a step's failed calls, added up over the runs that reached the step.
type Sum struct {
	Scenario, Step        string
	Days, Failed, Excused int
}

// Regression is a step that has failed more calls than with the previous release, or was reached less often.
type Regression struct{ Before, Now Sum }

func (r Regression) String() string {
	if r.Now.Days < r.Before.Days {
		return fmt.Sprintf("%s: the step was reached in %d days, and with the previous release in %d", r.Before.Step, r.Now.Days, r.Before.Days)
	}
	return fmt.Sprintf("%s: %d calls failed in %d days, %d of them excused; with the previous release, %d and %d",
		r.Now.Step, r.Now.Failed, r.Now.Days, r.Now.Excused, r.Before.Failed, r.Before.Excused)
}

// Regressions returns the steps that fail more calls than with the previous release. Both arguments hold the rows of the
// same number of runs, and their sums are compared. So a fault counts even if it appears in only some of the runs.
//
// The number of calls that an outage hits varies between identical runs. So a step may exceed the previous sum by a quarter,
// plus five calls per run. If the previous release had no unexcused failure, the step gets no such allowance.
func Regressions(previous, current []Row) []Regression {
	var found []Regression
	for _, row := range previous {
		before := sum(previous, row)
		now := sum(current, row)
		newlyBroken := before.Failed == before.Excused && now.Failed > max(now.Excused, before.Failed)
		worse := now.Days < before.Days || newlyBroken || now.Failed > before.Failed+before.Failed/4+5*before.Days
		if r := (Regression{Before: before, Now: now}); worse && !slices.Contains(found, r) {
			found = append(found, r)
		}
	}
	return found
}

// sum adds up the rows that have the same scenario and step as the row like.
func sum(rows []Row, like Row) Sum {
	s := Sum{Scenario: like.Scenario, Step: like.Step}
	for _, row := range rows {
		if row.Scenario == like.Scenario && row.Step == like.Step {
			s.Days++
			s.Failed += row.Failed
			s.Excused += row.Excused
		}
	}
	return s
}

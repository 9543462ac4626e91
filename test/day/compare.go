package day

import (
	"fmt"
	"slices"
)

// Regression is a step that has failed more calls than in a day of the previous release.
type Regression struct {
	Before Row
	// Now is nil if the step was not reached.
	Now *Row
}

func (r Regression) String() string {
	if r.Now == nil {
		return r.Before.Step + ": the step was not reached"
	}
	return fmt.Sprintf("%s: %d calls failed, %d of them excused; with the previous release, %d and %d",
		r.Now.Step, r.Now.Failed, r.Now.Excused, r.Before.Failed, r.Before.Excused)
}

// Regressions returns the steps that fail more calls than they did in a day of the previous release.
//
// Two equal days differ in how many calls an outage meets. So a step may exceed an earlier count by a quarter and five
// calls. If the previous release failed no call beyond the exceptions, the step may fail no further one.
func Regressions(previous, current []Row) []Regression {
	var found []Regression
	for _, before := range previous {
		i := slices.IndexFunc(current, func(r Row) bool { return r.Step == before.Step })
		if i < 0 {
			found = append(found, Regression{Before: before})
			continue
		}
		now := current[i]
		newlyBroken := before.Failed == before.Excused && now.Failed > max(now.Excused, before.Failed)
		if newlyBroken || now.Failed > before.Failed+before.Failed/4+5 {
			found = append(found, Regression{Before: before, Now: &now})
		}
	}
	return found
}

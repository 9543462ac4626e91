package day

import (
	"fmt"
	"slices"
)

// Regressions returns a line for each step that fails more calls than it did in a day of the previous release.
//
// Two equal days differ in how many calls an outage meets. So a step may exceed an earlier count by a quarter and five
// calls. If the previous release failed no call beyond the exceptions, the step may fail none.
func Regressions(previous, current []Row) []string {
	var found []string
	for _, before := range previous {
		i := slices.IndexFunc(current, func(r Row) bool { return r.Step == before.Step })
		if i < 0 {
			found = append(found, before.Step+": the step was not reached")
			continue
		}
		now := current[i]
		newlyBroken := before.Failed == before.Excused && now.Failed > now.Excused
		if newlyBroken || now.Failed > before.Failed+before.Failed/4+5 {
			found = append(found, fmt.Sprintf("%s: %d calls failed, %d of them excused; with the previous release, %d and %d",
				now.Step, now.Failed, now.Excused, before.Failed, before.Excused))
		}
	}
	return found
}

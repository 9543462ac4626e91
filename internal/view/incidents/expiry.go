package incidents

import (
	"slices"
	"time"
)

// Retention is how long a Log keeps a change after its end, unless newer ones displace it.
const Retention = 30 * 24 * time.Hour

// Expire removes the entries that ended more than Retention ago, and reports whether it removed any. A history inherited from
// a stopped router is removed as a whole, when its newest entry expires.
func (l *Log) Expire(now time.Time) bool {
	oldest := now.Add(-Retention)
	oldChange := func(c Change) bool { return c.At.Before(oldest) && c.Until.Before(oldest) }
	oldImpact := func(i Impact) bool { return i.At.Before(oldest) }
	dropped := drop(&l.impacts, oldImpact) + drop(&l.unexplainedFailures, oldImpact)
	for _, list := range []*[]Change{&l.routers, &l.serviceChanges, &l.instances, &l.problems, &l.manifests, &l.sessionEnds} {
		dropped += drop(list, oldChange)
	}
	dropped += drop(&l.inherited, func(h *History) bool {
		return h.Since.Before(oldest) && every(h.Changes, oldChange) && every(h.Findings, oldChange) && every(h.Impacts, oldImpact)
	})
	if dropped > 0 {
		l.version++
	}
	return dropped > 0
}

// drop removes the selected entries of a list, and returns their number.
func drop[T any](list *[]T, selected func(T) bool) int {
	before := len(*list)
	*list = slices.DeleteFunc(*list, selected)
	return before - len(*list)
}

func every[T any](list []T, holds func(T) bool) bool {
	return !slices.ContainsFunc(list, func(entry T) bool { return !holds(entry) })
}

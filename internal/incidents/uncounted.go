package incidents

import (
	"slices"
	"time"
)

// endedRun is a run of a router that has ended.
type endedRun struct {
	router string
	// joined is zero if the run began before the histories did.
	joined, left time.Time
	// known reports that a history of the run exists. That of a lost router ends some time before the loss.
	known, lost bool
}

// departures returns the runs of routers that have stopped or were lost, and have not returned.
func departures(events []*Event, histories []*History) []endedRun {
	runs := map[string]*endedRun{} // by member
	for _, e := range withoutIsolated(events) {
		if !e.ofRouter() {
			continue
		}
		run := runs[e.ID]
		if run == nil {
			run = &endedRun{router: e.Router}
			runs[e.ID] = run
			if e.Kind == RouterJoined {
				run.joined = e.At
			}
		}
		run.lost = e.Kind == RouterLost
		run.left = e.At
		if e.Kind == RouterJoined {
			run.left = time.Time{}
		}
	}
	var out []endedRun
	for member, run := range runs {
		run.known = slices.ContainsFunc(histories, func(h *History) bool { return h.Member == member })
		if !run.left.IsZero() {
			out = append(out, *run)
		}
	}
	return out
}

// uncounted returns the routers that had callers during the incident, and whose counts are missing.
func (g *eventGroup) uncounted(departed []endedRun) []string {
	var routers []string
	for _, run := range departed {
		present := g.departed && !run.left.Before(g.first) && (run.joined.Before(g.last) || run.joined.IsZero())
		cutShort := run.lost && run.left.Before(g.last.Add(quiet))
		if present && (!run.known || cutShort) {
			routers = append(routers, run.router)
		}
	}
	slices.Sort(routers)
	return slices.Compact(routers)
}

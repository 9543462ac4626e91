package incidents

import (
	"slices"
	"time"
)

// endedRouterProcess describes a router process that has stopped or was lost.
type endedRouterProcess struct {
	router string
	// joined and left are when the process joined and left the cluster. joined is zero if that was before recording began.
	joined, left time.Time
	// hasHistory is true if the process's own history is available. lost is true if it left without a graceful shutdown; its
	// history then ends some time before the loss.
	hasHistory, lost bool
}

// endedRouterProcesses returns the router processes that have stopped or were lost, and have not rejoined.
func endedRouterProcesses(events []*Event, histories []*History) []endedRouterProcess {
	runs := map[string]*endedRouterProcess{} // by the router's member name
	for _, e := range withoutIsolated(events) {
		if !e.isAboutRouter() {
			continue
		}
		run := runs[e.ID]
		if run == nil {
			run = &endedRouterProcess{router: e.Router}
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
	var out []endedRouterProcess
	for member, run := range runs {
		run.hasHistory = slices.ContainsFunc(histories, func(h *History) bool { return h.Member == member })
		if !run.left.IsZero() {
			out = append(out, *run)
		}
	}
	return out
}

// routersWithLostCounts returns the names of the routers that ran during the incident and whose call counts are missing or incomplete.
func (g *eventGroup) routersWithLostCounts(departed []endedRouterProcess) []string {
	var routers []string
	for _, run := range departed {
		present := g.disrupted && !run.left.Before(g.first) && (run.joined.Before(g.last) || run.joined.IsZero())
		cutShort := run.lost && run.left.Before(g.last.Add(quietPeriod))
		if present && (!run.hasHistory || cutShort) {
			routers = append(routers, run.router)
		}
	}
	slices.Sort(routers)
	return slices.Compact(routers)
}

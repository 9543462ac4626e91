package ui

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/incidents"
)

const (
	// shownIncidents is how many incidents a page gets.
	shownIncidents = 200
	// keptHistories is how many runs of routers the hub has the history of. It keeps those of routers that are
	// gone, because only they know what their callers noticed.
	keptHistories = 2 * 64
	// shownSubjects is how many subjects of an incident a page gets.
	shownSubjects = 200
)

// historyView is what has happened in the cluster.
type historyView struct {
	// Since is when the oldest history began. It is zero if no router has one.
	Since time.Time `json:"since,omitzero"`
	// Incidents are the latest ones, the newest first.
	Incidents []incidentView `json:"incidents"`
}

// incidentView is an incident whose JSON includes the title and the further clauses.
type incidentView struct {
	incidents.Incident
	Title   string   `json:"title"`
	Clauses []string `json:"clauses"`
}

// readHistory asks a router for its history, unless that is unchanged. Routers before 0.5.0 have none.
func (p *peer) readHistory(ctx context.Context) {
	h := p.hub
	path := "/v1/history"
	h.mu.Lock()
	var known *incidents.History
	if p.report.Router != nil {
		known = h.histories[p.report.Router.Member]
	}
	h.mu.Unlock()
	if known != nil {
		path += "?unless=" + strconv.FormatUint(known.Version, 10)
	}
	got, err := ask[incidents.History](ctx, p, path)
	if err != nil || got.Since.IsZero() || known != nil && got.Version == known.Version {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	h.histories[got.Member] = got
	if len(h.histories) > keptHistories {
		oldest := slices.MinFunc(slices.Collect(maps.Values(h.histories)), func(a, b *incidents.History) int { return a.Since.Compare(b.Since) })
		delete(h.histories, oldest.Member)
	}
	h.merged = nil
	h.each(func(page *page) { page.history = true })
}

// history returns the incidents in the histories of all routers. The result does not change.
func (h *hub) history() *historyView {
	if h.merged != nil {
		return h.merged
	}
	all := slices.Collect(maps.Values(h.histories))
	found := incidents.Merge(all)
	found = found[:min(len(found), shownIncidents)]
	views := make([]incidentView, len(found))
	for i, incident := range found {
		incident.Subjects = incident.Subjects[:min(len(incident.Subjects), shownSubjects)]
		views[i] = incidentView{Incident: incident, Title: incident.Title, Clauses: incident.Clauses}
	}
	h.merged = &historyView{Since: incidents.Since(all), Incidents: views}
	return h.merged
}

package ui

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
)

const (
	// shownIncidents is the maximum number of incidents that are sent to a browser.
	shownIncidents = 200
	// keptHistories is the maximum number of incident histories that the hub keeps, one for each router process. Histories
	// of stopped routers are kept too, because no other router has recorded the impact on their callers.
	keptHistories = 2 * 64
	// shownSubjects is the maximum length of an incident's Subjects list when it is sent to a browser.
	shownSubjects = 200
)

// historyView is the cluster's list of incidents, as sent to a browser.
type historyView struct {
	// Since is how far back Incidents goes: to the start of the oldest router's history, unless older incidents are left out. It
	// is zero if no router has reported a history.
	Since time.Time `json:"since,omitzero"`
	// Incidents lists the latest incidents, the newest first.
	Incidents []incidentView `json:"incidents"`
}

// incidentView is an incident as sent to a browser. It adds the display texts Title and Clauses, which the JSON encoding of
// incidents.Incident omits.
type incidentView struct {
	incidents.Incident
	Title   string   `json:"title"`
	Clauses []string `json:"clauses"`
}

// readHistory fetches the router's incident history if it has changed since the last fetch.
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
	got, err := fetch[incidents.History](ctx, p, path)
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
	h.mergedHistory = nil
	h.notifyPages(func(page *page) { page.historyChanged = true })
}

// history returns the incidents merged from the histories of all routers. The result is cached, and is never modified.
func (h *hub) history() *historyView {
	if h.mergedHistory != nil {
		return h.mergedHistory
	}
	all := slices.Collect(maps.Values(h.histories))
	found := incidents.Merge(all)
	since := incidents.RecordingStart(all)
	if len(found) > shownIncidents {
		found = found[:shownIncidents]
		since = found[shownIncidents-1].Began
	}
	views := make([]incidentView, len(found))
	for i, incident := range found {
		incident.Subjects = incident.Subjects[:min(len(incident.Subjects), shownSubjects)]
		views[i] = incidentView{Incident: incident, Title: incident.Title, Clauses: incident.Clauses}
	}
	h.mergedHistory = &historyView{Since: since, Incidents: views}
	return h.mergedHistory
}

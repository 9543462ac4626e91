package ui

import (
	"cmp"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// clusterView is the overview of the cluster as sent to a browser. Services and procedures are sent separately.
type clusterView struct {
	Name string `json:"name"`
	// Serving is the verdict on the cluster. Unless it is view.Served, the browser shows no row as healthy.
	Serving  view.Serving  `json:"serving"`
	Headline headline      `json:"headline"`
	Replicas int           `json:"replicas"`
	Problems []problemView `json:"problems"`
	Risks    []problemView `json:"risks"`
	Notices  []problemView `json:"notices"`
	Routers  []routerView  `json:"routers"`
	// DeclarationsKnown is true if the Source could read the declared procedures.
	DeclarationsKnown bool `json:"known"`
	// Undeclared is the number of undeclared procedures. It is nil if the router's state stream includes them all, so that
	// the page need not query them.
	Undeclared *int `json:"undeclared,omitempty"`
	// Realms are the names of the served realms.
	Realms []string `json:"realms,omitempty"`
	// Loaded is true once any router has delivered its list of procedures.
	Loaded bool `json:"loaded"`
}

type routerView struct {
	Name     string `json:"name"`
	Location string `json:"place,omitempty"`
	// State is "ready", "draining", "minority", "cut off", "silent", "starting", "connecting", "out of reach", or the state of
	// the pod.
	State     string     `json:"state"`
	Reason    string     `json:"why,omitempty"`
	Connected bool       `json:"heard"`
	Version   string     `json:"version,omitempty"`
	Sessions  int        `json:"sessions"`
	Callees   int        `json:"callees"`
	Links     []linkView `json:"links,omitempty"`
}

type linkView struct {
	To  string `json:"to"`
	Up  bool   `json:"up"`
	Via string `json:"via,omitempty"`
}

// view builds the overview of the cluster for the pages: its routers, problems, risks and notices.
func (h *hub) view() *clusterView {
	out := &clusterView{Problems: h.problems(), Risks: h.risks(), Routers: []routerView{}, Loaded: h.listLoaded}
	out.Notices = h.notices()
	out.Realms = h.config.realms
	if h.primary != nil && h.primary.totals != nil {
		out.Undeclared = new(h.primary.totals.Undeclared)
	}
	if h.cluster != nil {
		out.Name, out.Replicas, out.DeclarationsKnown = h.cluster.Name, h.cluster.Replicas, h.cluster.Known
	}
	for _, p := range h.sortedRouters() {
		out.Routers = append(out.Routers, p.view())
	}
	out.Serving = h.assessment.Serving
	out.Headline = h.headlineOf(out)
	return out
}

func (p *peer) view() routerView {
	out := routerView{Name: p.Name, Location: p.Place, Connected: p.connected, Callees: p.hub.callees[p.Name], State: p.State}
	if !p.connected {
		if out.Reason = p.streamError; out.State == "" {
			out.State = "out of reach"
			if p.lostAt.IsZero() && p.streamError == "" {
				out.State = "connecting"
			}
		}
		return out
	}
	if p.isSilent() {
		out.Connected = false
		out.State = cmp.Or(p.State, "silent")
		out.Reason = "it answers no request"
		return out
	}
	out.Version, out.Sessions = p.report.Router.Version, p.report.Router.Sessions
	if p.totals != nil {
		out.Callees = p.totals.Registrations
	}
	switch {
	case p.report.Router.Draining:
		out.State = "draining"
	case p.State != "":
	case p.report.Router.Minority:
		out.State = "minority"
	case p.report.Router.Ready && p.hub.isolated(p): // a router that hangs cannot report this itself
		out.State = "cut off"
		out.Reason = "most other routers have lost it"
	case p.report.Router.Ready:
		out.State = "ready"
	default:
		out.State, out.Reason = "starting", p.report.Router.Waiting
	}
	for _, l := range p.links {
		// Merge links by router name, because a restarted router can be listed with both its old and its new process.
		at := slices.IndexFunc(out.Links, func(v linkView) bool { return v.To == l.Replica })
		if at < 0 {
			out.Links, at = append(out.Links, linkView{To: l.Replica}), len(out.Links)
		}
		if l.Up {
			out.Links[at].Up, out.Links[at].Via = true, l.Via
		}
	}
	return out
}

package ui

import (
	"slices"
)

// clusterView is the cluster without its services and procedures.
type clusterView struct {
	Name     string        `json:"name"`
	Replicas int           `json:"replicas"`
	Problems []problemView `json:"problems"`
	Risks    []problemView `json:"risks"`
	Notices  []problemView `json:"notices"`
	Routers  []routerView  `json:"routers"`
	// Known reports whether the declared procedures are known.
	Known bool `json:"known"`
	// Undeclared is the number of undeclared procedures. It is nil if the page gets all of them without asking.
	Undeclared *int `json:"undeclared,omitempty"`
	// Realms are the names of the served realms.
	Realms []string `json:"realms,omitempty"`
	// Loaded reports whether a router has reported its procedures.
	Loaded bool `json:"loaded"`
}

type routerView struct {
	Name  string `json:"name"`
	Place string `json:"place,omitempty"`
	// State is ready, draining, minority, starting, out of reach, or the state of the pod.
	State    string     `json:"state"`
	Why      string     `json:"why,omitempty"`
	Heard    bool       `json:"heard"`
	Version  string     `json:"version,omitempty"`
	Sessions int        `json:"sessions"`
	Callees  int        `json:"callees"`
	Links    []linkView `json:"links,omitempty"`
}

type linkView struct {
	To  string `json:"to"`
	Up  bool   `json:"up"`
	Via string `json:"via,omitempty"`
}

// view returns what pages show of the cluster.
func (h *hub) view() *clusterView {
	out := &clusterView{Problems: h.problems(), Risks: h.risks(), Routers: []routerView{}, Loaded: h.complete}
	out.Notices = h.notices()
	out.Realms = h.served.realms
	if h.speaker != nil && h.speaker.totals != nil {
		out.Undeclared = new(h.speaker.totals.Undeclared)
	}
	if h.cluster != nil {
		out.Name, out.Replicas, out.Known = h.cluster.Name, h.cluster.Replicas, h.cluster.Known
	}
	for _, p := range h.sorted() {
		out.Routers = append(out.Routers, p.view())
	}
	return out
}

func (p *peer) view() routerView {
	out := routerView{Name: p.Name, Place: p.Place, Heard: p.connected, Callees: p.hub.callees[p.Name], State: p.State}
	if !p.connected {
		if out.Why = p.trouble; out.State == "" {
			out.State = "out of reach"
			if p.lostAt.IsZero() && p.trouble == "" {
				out.State = "connecting"
			}
		}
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
	case p.report.Router.Ready:
		out.State = "ready"
	default:
		out.State, out.Why = "starting", p.report.Router.Waiting
	}
	for _, l := range p.links {
		// An earlier process of a replica can be listed beside the present one.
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

package ui

import (
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// serviceView is a WampService that has instances.
type serviceView struct {
	Service    string                    `json:"service"`
	Invoke     v1alpha1.InvocationPolicy `json:"invoke"`
	Procedures int                       `json:"procedures"`
	Instances  int                       `json:"instances"`
	// Active is the name of the active instance; empty if there is none, or the policy shares the calls.
	Active string `json:"active,omitempty"`
}

// takeServices applies the services in a line of the state stream.
func (p *peer) takeServices(line *v1alpha1.RouterState) {
	if line.Complete {
		p.services = map[string]serviceView{}
	}
	for _, state := range line.Services {
		if len(state.Instances) == 0 {
			delete(p.services, state.Service)
			continue
		}
		view := serviceView{Service: state.Service, Invoke: state.Invoke, Procedures: state.Procedures, Instances: len(state.Instances) + state.Omitted}
		for _, instance := range state.Instances {
			if state.Active != 0 && instance.Stamp == state.Active {
				view.Active = instance.Name()
			}
		}
		p.services[state.Service] = view
	}
	if len(line.Services) > 0 {
		p.hub.each(func(page *page) { page.cluster = true })
	}
}

// services returns those of the router whose lists the pages show, sorted.
func (h *hub) services() []serviceView {
	if h.speaker == nil {
		return nil
	}
	var out []serviceView
	for _, id := range slices.Sorted(maps.Keys(h.speaker.services)) {
		out = append(out, h.speaker.services[id])
	}
	return out
}

package ui

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// routerConfig holds the realms and WampServices of the one router from which the web UI takes its data. They are fetched
// separately, because the stream /v1/state does not include them.
type routerConfig struct {
	// hash identifies the configuration snapshot from which the other fields were read.
	hash     string
	realms   []string
	services map[string]*v1alpha1.WampService // keyed by WampService.ID
	index    *services.Index                  // nil until the services were read
}

// serviceView is a declared WampService as sent to a browser. The service may have no instances.
type serviceView struct {
	Service string                    `json:"service"`
	Realm   string                    `json:"realm"`
	Invoke  v1alpha1.InvocationPolicy `json:"invoke"`
	// Severity and State describe the service's worst problem. If it has no problem, Severity is empty.
	Severity   severity `json:"severity,omitempty"`
	State      string   `json:"state"`
	Procedures int      `json:"procedures"`
	Instances  int      `json:"instances"`
	// Holder is the name of the active instance. If the instances share the calls, it names the one instance that may run
	// the service's background job.
	Holder string              `json:"holder,omitempty"`
	Term   uint64              `json:"term,omitempty"`
	Lease  v1alpha1.LeaseState `json:"lease,omitempty"`
	// AwaitsLease is true while calls wait for the lease of the previous instance. Holder is then empty.
	AwaitsLease bool `json:"awaitsLease,omitempty"`
	// Detail is set only for the service whose detail view is open.
	Detail *serviceDetail `json:"detail,omitempty"`

	// worst is the source of Severity and State, if the service has a problem.
	worst problemSummary
}

// stateNoCallee is the state of a service that lacks its only instance, without a reported problem.
const stateNoCallee = "no callee"

type serviceDetail struct {
	Exclusive bool           `json:"exclusive"`
	Instances []instanceView `json:"instances"`
	// Entries lists the URIs and patterns in spec.procedures. Routers count calls per entry.
	Entries      []view.ProcedureKey     `json:"entries"`
	Missing      []string                `json:"missing,omitempty"`
	MissingCount int                     `json:"missingCount"`
	Traffic      []v1alpha1.TrafficShare `json:"traffic,omitempty"`
	Commands     []command               `json:"commands,omitempty"`
}

type instanceView struct {
	v1alpha1.RouterInstanceState
	// Role is the instance's role as displayed, such as active or standby; see view.RoleOf.
	Role   string `json:"role"`
	Holder bool   `json:"holder,omitempty"`
}

func (h *hub) servicesChanged() {
	h.serviceStates = nil
	h.notifyPages(func(p *page) {
		p.servicesChanged = true
		p.clusterChanged = true // the cluster view's Risks depend on the services' instances
	})
}

// configChanged returns the hash of the configuration snapshot that router p has loaded, and reports whether the hub's copy
// of its realms and services is stale. It returns "" and false unless p is the one router from which the web UI takes that
// configuration.
func (h *hub) configChanged(p *peer) (hash string, stale bool) {
	if h.primary != p {
		return "", false
	}
	hash = p.report.Router.Documents.Hash
	return hash, hash != h.config.hash || h.config.index == nil
}

// readConfig fetches the realms and WampServices of router p, if they have changed and p is the one router from which the
// web UI takes them.
func (p *peer) readConfig(ctx context.Context) {
	h := p.hub
	h.mu.Lock()
	hash, stale := h.configChanged(p)
	h.mu.Unlock()
	if !stale {
		return
	}
	got, err := fetch[view.Declarations](ctx, p, "/v1/declarations")
	if err != nil {
		return
	}
	next := routerConfig{hash: hash, realms: got.Realms, services: map[string]*v1alpha1.WampService{}}
	for i := range got.Services {
		service := &got.Services[i]
		service.Default()
		next.services[service.ID()] = service
	}
	next.index = services.NewIndex(slices.Collect(maps.Values(next.services)), nil)

	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil {
		return
	}
	h.config = next
	for key := range h.declared {
		h.procedureChanged(key)
	}
	h.servicesChanged()
}

// serviceOf returns the WampService.ID of the service that a procedure belongs to, or "".
func (h *hub) serviceOf(key view.ProcedureKey) string {
	if state, registered := h.registered[key]; registered || h.config.index == nil {
		return state.Service
	}
	service, _ := h.config.index.Lookup(key.Realm, key.Match, key.URI)
	if service == nil {
		return ""
	}
	return service.ID()
}

// liveServices maps the WampService.ID of each service with instances to its state, merged from the routers' reports.
func (h *hub) liveServices() map[string]v1alpha1.RouterServiceState {
	if h.primary == nil || h.serviceStates != nil {
		return h.serviceStates
	}
	var reports []view.Report
	for _, p := range h.peers {
		if p == h.primary || p.canBePrimary() && !h.isolated(p) {
			reports = append(reports, p.report)
		}
	}
	slices.SortFunc(reports, func(a, b view.Report) int { return cmp.Compare(a.Name, b.Name) })
	h.serviceStates = map[string]v1alpha1.RouterServiceState{}
	for i := range reports {
		for id := range reports[i].Services {
			if _, merged := h.serviceStates[id]; !merged {
				h.serviceStates[id] = view.ServiceState(id, reports)
			}
		}
	}
	maps.DeleteFunc(h.serviceStates, func(_ string, state v1alpha1.RouterServiceState) bool { return len(state.Instances) == 0 })
	return h.serviceStates
}

// services returns the declared services, sorted by id. Detail is set only for the service with the given id.
func (h *hub) services(detailed string) []serviceView {
	ofFailures := map[string][]view.Problem{}
	for _, problem := range h.reportedProblems.Problems {
		if !problem.Reason.IsAboutCallees() {
			ofFailures[problem.Service] = append(ofFailures[problem.Service], problem)
		}
	}
	out := []serviceView{}
	for _, id := range slices.Sorted(maps.Keys(h.config.services)) {
		declared := h.config.services[id]
		state := h.liveServices()[id]
		row := serviceView{
			Service: id, Realm: declared.Spec.Realm, Invoke: declared.Spec.Invoke, State: "healthy",
			Procedures: state.Procedures, Instances: len(state.Instances) + state.Omitted, Term: state.Term, Lease: state.Lease,
			AwaitsLease: serviceAwaitsLease(&state),
		}
		// Evaluate the instances here, because the state stream is more current than the routers' polled problem lists.
		for _, problem := range view.NewProblems(append(view.EvaluateService(declared, &state), ofFailures[id]...)).Problems {
			row.worst = row.worst.orWorse(h.summarize(&problem))
		}
		if slices.Contains(h.reportedProblems.LatestFailed, view.Subject{Realm: row.Realm, Service: id}) {
			row.worst = row.worst.orWorse(latestFailed)
		}
		if row.AwaitsLease && row.worst.severity != failing {
			row.worst = problemSummary{summary: view.LeaseAwaitedSummary, severity: degraded}
		}
		switch {
		case row.worst.severity != "":
			row.Severity = row.worst.severity
			row.State = row.worst.summary
		case view.ServiceLacksOnlyInstance(declared, &state):
			row.State = stateNoCallee
		case row.Instances == 0:
			row.State = "scaled to zero"
		}
		for i := range state.Instances {
			if state.Instances[i].Stamp == state.Active && !row.AwaitsLease {
				row.Holder = state.Instances[i].Name()
			}
		}
		if id == detailed {
			row.Detail = h.serviceDetail(declared, &state)
		}
		out = append(out, row)
	}
	return out
}

func (h *hub) serviceDetail(declared *v1alpha1.WampService, state *v1alpha1.RouterServiceState) *serviceDetail {
	out := &serviceDetail{
		Exclusive: state.Exclusive, Instances: []instanceView{}, Entries: []view.ProcedureKey{},
		Missing: state.Missing, MissingCount: state.MissingCount, Traffic: declared.Spec.Traffic,
	}
	for i := range state.Instances {
		instance := &state.Instances[i]
		out.Instances = append(out.Instances, instanceView{
			RouterInstanceState: *instance,
			Role:                view.ShownRole(view.RoleOf(instance, declared.Spec.Invoke, state.Active), serviceAwaitsLease(state)),
			Holder:              instance.Stamp == state.Active,
		})
	}
	var required []string
	for _, entry := range declared.Spec.Procedures {
		match := cmp.Or(entry.Match, v1alpha1.MatchExact)
		out.Entries = append(out.Entries, view.ProcedureKey{Realm: declared.Spec.Realm, Match: match, URI: entry.URI})
		if match == v1alpha1.MatchExact && !entry.Optional {
			required = append(required, entry.URI)
		}
	}
	// The state stream omits a service without instances, so derive its missing procedures from the spec.
	if len(state.Instances) == 0 {
		slices.Sort(required)
		out.MissingCount = len(required)
		out.Missing = required[:min(len(required), v1alpha1.MaxMissingProcedures)]
	}
	out.Commands = h.serviceCommands(declared, out.Instances)
	return out
}

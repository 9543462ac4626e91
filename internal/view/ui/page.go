package ui

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// recentEvents is the maximum number of events in one message to a browser, including the past events that a newly opened
// page receives.
const recentEvents = 200

// statsSendInterval is the shortest time between two messages with call statistics, which are large because a page shows many
// procedures.
const statsSendInterval = time.Second

// page is the server's state for one page that is open in a browser. It tracks which data has changed since the last message
// to that page. hub.mu guards it.
type page struct {
	id    string
	woken chan struct{}
	ended chan struct{}

	needsFullList, clusterChanged, activityChanged bool
	servicesChanged, historyChanged, queryChanged  bool
	procedures                                     map[view.ProcedureKey]struct{}
	events                                         []*Event
	// statsChanged is true if there are new call statistics to send. They are sent at most once per statsSendInterval.
	statsChanged bool
	statsSentAt  time.Time
	visibleContent
}

// visibleContent describes the content that is currently visible on a browser page. The routers are polled only for that content.
type visibleContent struct {
	Hidden bool `json:"hidden"`
	// Registrations lists the procedures whose round-robin rotations the page shows, and Procedures the procedures whose
	// call statistics it shows.
	Registrations []uint64            `json:"registrations"`
	Procedures    []view.ProcedureKey `json:"procedures"`
	// Callees is true if the page also shows the call statistics of each callee.
	Callees bool `json:"callees"`
	// Service is the WampService.ID of the service whose detail view is open, or "".
	Service string `json:"service"`
	// Ranked is true if the page sorts procedures by their call statistics. It then needs the statistics of all declared
	// procedures or, if Service is set, of all procedures of that service.
	Ranked bool `json:"ranked"`
	// Window selects the undeclared procedures that the page shows.
	Window procedureQuery `json:"window"`
}

func newPage(id string) *page {
	p := &page{id: id, woken: make(chan struct{}, 1), ended: make(chan struct{}), procedures: map[view.ProcedureKey]struct{}{}}
	p.needsFullList, p.clusterChanged, p.activityChanged = true, true, true
	p.servicesChanged = true
	p.historyChanged = true
	p.wake()
	return p
}

func (p *page) wake() { wake(p.woken) }

// wake sends to a channel, unless a signal is pending already.
func wake(waiting chan struct{}) {
	select {
	case waiting <- struct{}{}:
	default:
	}
}

func (p *page) end() { close(p.ended) }

func (p *page) queueEvent(e *Event) {
	if len(p.events) >= recentEvents {
		p.events = slices.Delete(p.events, 0, 1)
	}
	p.events = append(p.events, e)
}

// message is one server-sent event for a browser page. It contains only the data that has changed.
type message struct {
	// Page is the id that the browser sends back in POST /watch. Only the first message contains it.
	Page    string       `json:"page,omitempty"`
	Cluster *clusterView `json:"cluster,omitempty"`
	// Services and History, if present, replace the browser's copies completely.
	Services []serviceView `json:"services,omitzero"`
	History  *historyView  `json:"history,omitempty"`
	// All is true if Procedures is the complete list, so that the browser must drop all other procedures.
	All        bool             `json:"all,omitempty"`
	Procedures []procedureView  `json:"procedures,omitempty"`
	Window     *queryResultView `json:"window,omitempty"`
	Activity   *activityView    `json:"activity,omitempty"`
	Events     []Event          `json:"events,omitempty"`
	// Figures holds the call statistics of the declared procedures that the page shows.
	Figures []procedureStats `json:"figures,omitzero"`
}

// procedureView is a procedure as sent to a browser. If both Callees and Declared are empty, the procedure was removed.
type procedureView struct {
	view.ProcedureKey
	Invoke       v1alpha1.InvocationPolicy `json:"invoke,omitempty"`
	Registration uint64                    `json:"registration,omitempty"`
	Callees      []calleeView              `json:"callees,omitempty"`
	Declared     string                    `json:"declared,omitempty"`
	Note         string                    `json:"note,omitempty"`
	// Severity is the severity of the problem that Note describes.
	Severity severity `json:"severity,omitempty"`
	Rule     string   `json:"rule,omitempty"`
	// Service is the WampService.ID of the service that the procedure belongs to.
	Service string `json:"service,omitempty"`
	// Active identifies the callee that gets all calls, by its RouterCalleeState.Stamp. It is 0 if there is no such callee.
	Active uint64 `json:"active,omitempty"`
	// AwaitsLease is true while calls wait for the lease of the previous active callee. Active then identifies its successor.
	AwaitsLease bool `json:"awaitsLease,omitempty"`
	// ScaledToZero is true if the procedure has no callee, its declaration allows that, and Note reports no problem.
	ScaledToZero bool `json:"scaledToZero,omitempty"`

	// worst is the source of Note and Severity.
	worst problemSummary
}

type calleeView struct {
	v1alpha1.RouterCalleeState
	// Role is the callee's role as displayed, such as active or standby; see view.RoleOfCallee.
	Role string `json:"role"`
}

// activityView holds the data that changes with every call: each router's call counters, and the visible round-robin
// rotations.
type activityView struct {
	Replicas  map[string]counters     `json:"replicas"`
	Rotations map[uint64]rotationView `json:"rotations,omitempty"`
}

type counters struct {
	Calls  float64 `json:"calls"`
	Errors float64 `json:"errors"`
	Open   int     `json:"open"`
}

type rotationView struct {
	// Last identifies the callee that got the latest call, by its RouterCalleeState.Stamp.
	Last  uint64  `json:"last"`
	Count uint64  `json:"count"`
	Rate  float64 `json:"rate"`
	Owner string  `json:"owner"`
}

// nextMessage returns a message with the changes that p has not received yet, and marks them as sent. It returns nil if
// there are none.
func (h *hub) nextMessage(p *page) *message {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.reassess()
	m := &message{}
	if p.clusterChanged && (h.cluster != nil || h.sourceError != "") {
		m.Cluster = h.view()
	}
	// While no router supplies the services, send none, so that the browser keeps its last list.
	if p.servicesChanged && (h.primary != nil && h.config.index != nil || h.noRouterAccess()) {
		m.Services = h.services(p.Service)
		p.servicesChanged = false
	}
	if p.historyChanged {
		m.History = h.history()
		p.historyChanged = false
	}
	switch {
	case p.needsFullList && (h.listLoaded || h.noRouterAccess()):
		m.All, p.needsFullList = true, false
		m.Procedures = make([]procedureView, 0, len(h.registered))
		for key := range h.registered {
			m.Procedures = append(m.Procedures, h.procedure(key))
		}
		for key := range h.declared {
			if _, registered := h.registered[key]; !registered {
				m.Procedures = append(m.Procedures, h.procedure(key))
			}
		}
		p.events = slices.Clone(h.journal.events[max(0, len(h.journal.events)-recentEvents):])
	case !p.needsFullList:
		for key := range p.procedures {
			m.Procedures = append(m.Procedures, h.procedure(key))
		}
	}
	if p.queryChanged && !p.needsFullList {
		m.Window = h.queryResultOf(p)
		p.queryChanged = false
	}
	if p.activityChanged {
		m.Activity = h.activity(&p.visibleContent)
	}
	if now := time.Now(); p.statsChanged && now.Sub(p.statsSentAt) >= statsSendInterval {
		m.Figures = append(h.statsOf(p.Procedures, p.Callees), h.offScreenStats(&p.visibleContent)...)
		p.statsChanged, p.statsSentAt = false, now
	}
	for _, e := range p.events {
		m.Events = append(m.Events, *e)
	}
	p.clusterChanged, p.activityChanged, p.events = false, false, nil
	clear(p.procedures)
	if m.Cluster == nil && m.Services == nil && m.History == nil && m.Activity == nil && m.Figures == nil && m.Window == nil && !m.All && len(m.Procedures) == 0 && len(m.Events) == 0 {
		return nil
	}
	return m
}

func (h *hub) procedure(key view.ProcedureKey) procedureView {
	state, declared := h.registered[key], h.declared[key]
	out := procedureView{
		ProcedureKey: key, Invoke: state.Invoke, Registration: state.Registration,
		Declared: declared.Name, Rule: declared.Rule, Service: h.serviceOf(key), AwaitsLease: procedureAwaitsLease(&state),
	}
	if c := activeCallee(state); c != nil {
		out.Active = c.Stamp
	}
	for i := range state.Callees {
		role := view.RoleOfCallee(&state.Callees[i], state.Invoke, out.Active)
		out.Callees = append(out.Callees, calleeView{state.Callees[i], view.ShownRole(role, out.AwaitsLease)})
	}
	if len(state.Callees) == 0 {
		out.Invoke = declared.Invoke
	}
	worst := h.procedureProblems[key].orWorse(h.serviceProblems[out.Service])
	if out.AwaitsLease && worst.severity != failing {
		worst = problemSummary{summary: view.LeaseAwaitedSummary, severity: degraded}
	}
	switch {
	case out.Service != "" && (len(state.Callees) > 0 || declared.Name != ""):
		out.Declared = "service " + out.Service
	case declared.Name != "" && declared.Invoke != out.Invoke:
		worst = worst.orWorse(problemSummary{summary: "declared with policy " + string(declared.Invoke), severity: degraded})
	}
	if worst.summary == "" && declared.Note != "" {
		worst = problemSummary{summary: declared.Note, severity: degraded}
	}
	out.worst = worst
	out.Note = worst.summary
	out.Severity = worst.severity
	if len(state.Callees) == 0 && out.Note == "" {
		service := h.config.services[out.Service]
		out.ScaledToZero = declared.needsNoCallee || service != nil && service.Spec.ScalesToZero
	}
	return out
}

func (h *hub) activity(s *visibleContent) *activityView {
	out := &activityView{Replicas: map[string]counters{}, Rotations: map[uint64]rotationView{}}
	for name, p := range h.peers {
		if a := &p.activity; a.calls.hasRates {
			out.Replicas[name] = counters{Calls: a.calls.rates.Calls, Errors: a.calls.rates.Errors, Open: a.open}
		}
	}
	for _, id := range s.Registrations {
		if r := h.rotations[id]; r != nil {
			out.Rotations[id] = rotationView{Last: r.LastTurn, Count: r.Turns, Rate: r.turns.rates.Calls, Owner: r.owner}
		}
	}
	return out
}

// setVisibleContent records the content that is visible on page id, and triggers polls for it. It returns false if there is no such
// page.
func (h *hub) setVisibleContent(id string, s visibleContent) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.pages[id]
	if p == nil {
		return false
	}
	if p.Service != s.Service {
		p.servicesChanged = true
		p.wake()
	}
	if p.Window != s.Window || p.Hidden != s.Hidden {
		p.queryChanged = true
		wake(h.queryWake)
	}
	p.visibleContent, p.activityChanged, p.statsChanged, p.statsSentAt = s, true, true, time.Time{}
	for _, peer := range h.peers {
		wake(peer.pollWake)
		wake(peer.statsWake)
		if !peer.hasFreshProblems() {
			wake(peer.problemsWake)
		}
	}
	return true
}

package ui

import (
	"cmp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// recentEvents is how many events a page gets when it is opened, and at most in one message.
const recentEvents = 200

// figuresInterval is the shortest time between two messages with figures: a screen has many.
const figuresInterval = time.Second

// page is an open page in a browser, with what has changed since its last message. The mutex of the hub guards it.
type page struct {
	id    string
	woken chan struct{}
	ended chan struct{}

	everything, cluster, activity bool
	services, history, window     bool
	procedures                    map[Key]struct{}
	events                        []*Event
	// figures reports that there are new figures. They are sent at most once in figuresInterval.
	figures     bool
	figuresSent time.Time
	screen
}

// screen is what a page shows: no more is asked of the routers.
type screen struct {
	Hidden bool `json:"hidden"`
	// Registrations are those whose turns are wanted, and Procedures those whose figures are.
	Registrations []uint64 `json:"registrations"`
	Procedures    []Key    `json:"procedures"`
	// Callees reports that the figures of the callees are wanted, too.
	Callees bool `json:"callees"`
	// Service is the WampService.ID of the service that the page shows alone, if any.
	Service string `json:"service"`
	// Ranked reports that procedures are sorted by their figures. Those of all procedures are wanted then, or of all
	// that belong to Service.
	Ranked bool `json:"ranked"`
	// Window is the undeclared procedures that are wanted.
	Window window `json:"window"`
}

func newPage(id string) *page {
	p := &page{id: id, woken: make(chan struct{}, 1), ended: make(chan struct{}), procedures: map[Key]struct{}{}}
	p.everything, p.cluster, p.activity = true, true, true
	p.services = true
	p.history = true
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

func (p *page) event(e *Event) {
	if len(p.events) >= recentEvents {
		p.events = slices.Delete(p.events, 0, 1)
	}
	p.events = append(p.events, e)
}

// message is what a page gets: what has changed.
type message struct {
	// Page identifies the page in POST watch. It is in the first message.
	Page    string       `json:"page,omitempty"`
	Cluster *clusterView `json:"cluster,omitempty"`
	// Services and History replace those that the page has.
	Services []serviceView `json:"services,omitzero"`
	History  *historyView  `json:"history,omitempty"`
	// All reports that procedures which are not listed do not exist.
	All        bool            `json:"all,omitempty"`
	Procedures []procedureView `json:"procedures,omitempty"`
	Window     *windowView     `json:"window,omitempty"`
	Activity   *activityView   `json:"activity,omitempty"`
	Events     []Event         `json:"events,omitempty"`
	// Figures are those of the declared procedures on the screen.
	Figures []procedureFigures `json:"figures,omitzero"`
}

// procedureView is a procedure; it is gone without callees and declaration.
type procedureView struct {
	Key
	Invoke       v1alpha1.InvocationPolicy `json:"invoke,omitempty"`
	Registration uint64                    `json:"registration,omitempty"`
	Callees      []calleeView              `json:"callees,omitempty"`
	Declared     string                    `json:"declared,omitempty"`
	Note         string                    `json:"note,omitempty"`
	// Severity is that of Note.
	Severity severity `json:"severity,omitempty"`
	Rule     string   `json:"rule,omitempty"`
	// Service is the WampService.ID of the service that the procedure belongs to.
	Service string `json:"service,omitempty"`
	// Active is the stamp of the callee that gets all calls, or 0.
	Active uint64 `json:"active,omitempty"`
	// ScaledToZero reports that the procedure has no callee, needs none, and has no Note.
	ScaledToZero bool `json:"scaledToZero,omitempty"`
}

type calleeView struct {
	v1alpha1.RouterCalleeState
	// Role is the result of view.RoleOfCallee.
	Role string `json:"role"`
}

// activityView is what changes with calls: the counters of the replicas, and the rotations on the screen.
type activityView struct {
	Replicas  map[string]counters `json:"replicas"`
	Rotations map[uint64]turns    `json:"rotations,omitempty"`
}

type counters struct {
	Calls  float64 `json:"calls"`
	Errors float64 `json:"errors"`
	Open   int     `json:"open"`
}

type turns struct {
	// Last is the stamp of the callee that got the last turn.
	Last  uint64  `json:"last"`
	Count uint64  `json:"count"`
	Rate  float64 `json:"rate"`
	Owner string  `json:"owner"`
}

// take returns what has changed for a page, and notes that it has it. Nil: nothing.
func (h *hub) take(p *page) *message {
	h.mu.Lock()
	defer h.mu.Unlock()
	m := &message{}
	if p.cluster && (h.cluster != nil || h.trouble != "") {
		m.Cluster = h.view()
	}
	// Without a speaker, pages keep the services that they have.
	if p.services && (h.speaker != nil && h.served.index != nil || h.blind()) {
		m.Services = h.services(p.Service)
		p.services = false
	}
	if p.history {
		m.History = h.history()
		p.history = false
	}
	switch {
	case p.everything && (h.complete || h.blind()):
		m.All, p.everything = true, false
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
	case !p.everything:
		for key := range p.procedures {
			m.Procedures = append(m.Procedures, h.procedure(key))
		}
	}
	if p.window && !p.everything {
		m.Window = h.windowOf(p)
		p.window = false
	}
	if p.activity {
		m.Activity = h.activity(&p.screen)
	}
	if now := time.Now(); p.figures && now.Sub(p.figuresSent) >= figuresInterval {
		m.Figures = append(h.figures(p.Procedures, p.Callees), h.rankedFigures(&p.screen)...)
		p.figures, p.figuresSent = false, now
	}
	for _, e := range p.events {
		m.Events = append(m.Events, *e)
	}
	p.cluster, p.activity, p.events = false, false, nil
	clear(p.procedures)
	if m.Cluster == nil && m.Services == nil && m.History == nil && m.Activity == nil && m.Figures == nil && m.Window == nil && !m.All && len(m.Procedures) == 0 && len(m.Events) == 0 {
		return nil
	}
	return m
}

func (h *hub) procedure(key Key) procedureView {
	state, declared := h.registered[key], h.declared[key]
	out := procedureView{
		Key: key, Invoke: state.Invoke, Registration: state.Registration,
		Declared: declared.Name, Rule: declared.Rule, Service: h.serviceOf(key),
	}
	if c := active(state); c != nil {
		out.Active = c.Stamp
	}
	for i := range state.Callees {
		out.Callees = append(out.Callees, calleeView{state.Callees[i], view.RoleOfCallee(&state.Callees[i], state.Invoke, out.Active)})
	}
	if len(state.Callees) == 0 {
		out.Invoke = declared.Invoke
	}
	worst := cmp.Or(h.notes[key], h.serviceNotes[out.Service])
	switch {
	case out.Service != "" && (len(state.Callees) > 0 || declared.Name != ""):
		out.Declared = "service " + out.Service
	case declared.Name != "" && declared.Invoke != out.Invoke && worst.severity != failing:
		worst = note{"declared with policy " + string(declared.Invoke), degraded}
	}
	if worst.summary == "" && declared.Note != "" {
		worst = note{declared.Note, degraded}
	}
	out.Note = worst.summary
	out.Severity = worst.severity
	if len(state.Callees) == 0 && out.Note == "" {
		service := h.served.services[out.Service]
		out.ScaledToZero = declared.needsNoCallee || service != nil && service.Spec.ScalesToZero
	}
	return out
}

func (h *hub) activity(s *screen) *activityView {
	out := &activityView{Replicas: map[string]counters{}, Rotations: map[uint64]turns{}}
	for name, p := range h.peers {
		if a := &p.activity; a.calls.known {
			out.Replicas[name] = counters{Calls: a.calls.rates.Calls, Errors: a.calls.rates.Errors, Open: a.open}
		}
	}
	for _, id := range s.Registrations {
		if r := h.rotations[id]; r != nil {
			out.Rotations[id] = turns{Last: r.LastTurn, Count: r.Turns, Rate: r.turns.rates.Calls, Owner: r.owner}
		}
	}
	return out
}

// watch sets what is on the screen of a page. It reports false if there is no such page.
func (h *hub) watch(id string, s screen) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.pages[id]
	if p == nil {
		return false
	}
	if p.Service != s.Service {
		p.services = true
		p.wake()
	}
	if p.Window != s.Window || p.Hidden != s.Hidden {
		p.window = true
		wake(h.rewindow)
	}
	p.screen, p.activity, p.figures, p.figuresSent = s, true, true, time.Time{}
	for _, peer := range h.peers {
		wake(peer.hurry)
		wake(peer.recount)
	}
	return true
}

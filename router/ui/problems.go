package ui

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/problems"
)

// readProblems asks a router for the problems of procedures and services. Routers before 0.4.0 report none.
func (p *peer) readProblems(ctx context.Context) {
	got, err := ask[problems.List](ctx, p, "/v1/problems")
	h := p.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil || ctx.Err() != nil || !p.connected || reflect.DeepEqual(got, p.reported) {
		return
	}
	p.reported = got
	h.mergeProblems()
}

// mergeProblems combines what the routers have reported, and notifies the pages.
func (h *hub) mergeProblems() {
	answers := map[string]*problems.List{}
	for name, p := range h.peers {
		if p.connected && p.reported != nil {
			answers[name] = p.reported
		}
	}
	h.reported = *problems.Merge(answers)
	notes := map[Key]string{}
	serviceNotes := map[string]string{}
	for _, problem := range h.reported.Problems {
		key := Key{Realm: problem.Realm, Match: problem.Match, URI: problem.URI}
		if problem.IsProcedure() && notes[key] == "" {
			notes[key] = problem.Summary
		}
		if problem.Service != "" && serviceNotes[problem.Service] == "" {
			serviceNotes[problem.Service] = problem.Summary
		}
	}
	if !maps.Equal(serviceNotes, h.serviceNotes) {
		for key, state := range h.registered {
			if serviceNotes[state.Service] != h.serviceNotes[state.Service] {
				h.changed(key)
			}
		}
	}
	h.serviceNotes = serviceNotes
	for key, note := range h.notes {
		if notes[key] != note {
			h.changed(key)
		}
	}
	for key := range notes {
		if h.notes[key] == "" {
			h.changed(key)
		}
	}
	h.notes = notes
	h.each(func(p *page) { p.cluster = true })
}

// problems returns those of the routers, and then those of procedures and services.
func (h *hub) problems() []Problem {
	states := map[string]*v1alpha1.RouterReplicaState{}
	for name, p := range h.peers {
		if p.connected {
			states[name] = p.state
		}
	}
	var out []Problem
	for _, p := range h.sorted() {
		switch {
		case p.connected:
			out = append(out, shown(problems.OfRouter(p.Name, p.links, states))...)
		case p.State == "" && p.trouble != "":
			out = append(out, Problem{Title: p.Name + " is out of reach", Text: strings.TrimRight(p.trouble, ".") + ".", Since: p.lostAt})
		}
	}
	out = append(out, shown(h.reported.Problems)...)
	if h.reported.Omitted > 0 {
		out = append(out, Problem{Title: fmt.Sprintf("%d more problems", h.reported.Omitted), Text: "The metric wamp_router_problem has all of them."})
	}
	return out
}

func shown(all []problems.Problem) []Problem {
	out := make([]Problem, 0, len(all))
	for _, p := range all {
		one := Problem{Title: p.Title(), Text: p.Text, Since: p.Since, Service: p.Service}
		// The pattern of a service is no registered procedure, so its problem is shown with the service.
		if p.IsProcedure() && (p.Service == "" || p.Match == v1alpha1.MatchExact) {
			one.Procedure = &Key{Realm: p.Realm, Match: p.Match, URI: p.URI}
		}
		out = append(out, one)
	}
	return out
}

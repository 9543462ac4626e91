package ui

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// command is a shell command that the page offers for copying. The page never runs it.
type command struct {
	Purpose string `json:"purpose"`
	Line    string `json:"line"`
}

// command builds the command line for verb, and returns it as a one-element slice. It returns nil if the Source offers no
// such command, or if the line could not be pasted into a shell safely.
func (h *hub) command(purpose, verb string, arguments ...string) []command {
	words := h.source.CommandLine(verb)
	if words == nil {
		return nil
	}
	line, ok := terminal.CommandLine(slices.Concat(words, arguments)...)
	if !ok {
		return nil
	}
	return []command{{Purpose: purpose, Line: line}}
}

// operand returns word as the last argument of a command line, preceded by "--" if it could be mistaken for a flag.
func operand(word string) []string {
	if strings.HasPrefix(word, "-") {
		return []string{"--", word}
	}
	return []string{word}
}

// resourceOf returns the command-line arguments that select a WampService. id is "name" or "namespace/name".
func resourceOf(id string) []string {
	namespace, name, qualified := strings.Cut(id, "/")
	if !qualified {
		return []string{"wampservice/" + id}
	}
	return []string{"-n", namespace, "wampservice/" + name}
}

// commandsForProblem returns the commands that help with a problem of a procedure or service.
func (h *hub) commandsForProblem(problem *view.Problem) []command {
	// Per-callee statistics do not help if no calls have reached the callees.
	noFigures := problem.Calls == nil || problem.Reason == view.CallsUnserved
	switch {
	case problem.Reason == view.CallsDenied:
		return h.command("List the denied calls", "calls", "--failed", "--realm", problem.Realm)
	case problem.Reason == view.CallsFail && problem.Calls == nil:
		return h.command("List the failed calls", "calls", "--failed", "--realm", problem.Realm)
	case problem.Calls == nil && !problem.Reason.IsAboutCallees():
		return nil
	case noFigures && problem.Service != "":
		return h.command("Find out why", "explain", resourceOf(problem.Service)...)
	case noFigures:
		return nil
	}
	var out []command
	if problem.Match == v1alpha1.MatchExact {
		out = h.command("Compare the callees", "top", append([]string{"--realm", problem.Realm}, operand(problem.URI)...)...)
	}
	if declared := h.config.services[problem.Service]; declared != nil && !problem.Calls.MostlyLost() {
		state := h.liveServices()[problem.Service]
		isStandby := func(instance v1alpha1.RouterInstanceState) bool {
			return view.RoleOf(&instance, declared.Spec.Invoke, state.Active) == view.RoleStandby
		}
		if slices.ContainsFunc(state.Instances, isStandby) {
			out = append(out, h.switchover(declared)...)
		}
	}
	return out
}

func (h *hub) switchover(service *v1alpha1.WampService) []command {
	return h.command("Switch to a standby", "switchover", "--realm", service.Spec.Realm, "--service", service.ID())
}

// rebalance returns the command that spreads clients over the routers.
func (h *hub) rebalance() []command {
	var realm []string
	if len(h.config.realms) == 1 {
		realm = []string{"--realm", h.config.realms[0]}
	}
	return h.command("Spread the callers", "rebalance", realm...)
}

// maxUndrainCommands is the maximum number of undrain commands that the page offers for one service.
const maxUndrainCommands = 3

// serviceCommands returns the commands that apply to a service in its current state: switchover, drain, undrain and events.
func (h *hub) serviceCommands(service *v1alpha1.WampService, instances []instanceView) []command {
	var out []command
	if slices.ContainsFunc(instances, func(i instanceView) bool { return i.Role == view.RoleStandby }) {
		out = h.switchover(service)
	}
	resource := resourceOf(service.ID())
	// Skip instance names with a '*', which the drain command would treat as a wildcard.
	at := slices.IndexFunc(instances, func(i instanceView) bool {
		return i.Holder && !i.Drained && i.Instance != "" && !strings.Contains(i.Instance, "*")
	})
	if at >= 0 && len(instances) > 1 {
		name := instances[at].Instance
		out = append(out, h.command("Take "+name+" out of service", "drain", slices.Concat(resource, operand(name))...)...)
	}
	undrains := 0
	for _, share := range service.Spec.Traffic {
		if share.Percent == 0 && undrains < maxUndrainCommands {
			undrains++
			out = append(out, h.command("Put "+share.Instances+" back", "undrain", slices.Concat(resource, operand(share.Instances))...)...)
		}
	}
	return append(out, h.command("List its incidents", "events", service.ID(), "--details")...)
}

package view

import (
	"fmt"
	"math"
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// maxChance is the probability below which it is no coincidence that all clients are connected to one router.
const maxChance = 0.01

// chanceOfOneRouter returns the probability that sessions which each choose a router at random all choose the same.
func chanceOfOneRouter(sessions, routers int) float64 {
	return math.Pow(1/float64(routers), float64(sessions-1))
}

// SingleRouterRisks returns a warning for each service whose instances are all connected to one router although others are
// ready, and a warning if that is true of all clients. states maps the name of each responding router to its state.
//
// These are risks, not faults: a load balancer causes them by chance, and all calls are served. So they have no Reason,
// raise no alert, and do not fail `status --check`.
func SingleRouterRisks(services []v1alpha1.RouterServiceState, states map[string]*v1alpha1.RouterReplicaState) []Problem {
	ready := 0
	members := 0
	var occupied []string
	for name, state := range states {
		members = max(members, len(state.Members))
		if state.Ready {
			ready++
		}
		if state.Sessions > 0 {
			occupied = append(occupied, name)
		}
	}
	if ready < 2 {
		return nil
	}
	var found []Problem
	// A router that did not respond may have clients.
	if len(occupied) == 1 && len(states) >= members && states[occupied[0]].Sessions > 1 {
		found = append(found, Problem{
			Summary: "All clients depend on " + occupied[0],
			Text: fmt.Sprintf("All %d sessions are connected to that router, and are disconnected together if it is lost. "+
				"Give clients the addresses of all routers, or that of a load balancer.", states[occupied[0]].Sessions),
			coincidence: chanceOfOneRouter(states[occupied[0]].Sessions, ready) >= maxChance,
		})
	}
	for i := range services {
		service := &services[i]
		if len(service.Instances) < 2 || service.Omitted > 0 {
			continue
		}
		router := service.Instances[0].Replica
		if slices.ContainsFunc(service.Instances, func(instance v1alpha1.RouterInstanceState) bool { return instance.Replica != router }) {
			continue
		}
		found = append(found, Problem{
			Realm: service.Realm, Service: service.Service,
			Summary: "all instances depend on " + router,
			Text:    "If that router is lost, no instance serves calls until one has reconnected. Connect an instance to another router.",
		})
	}
	return found
}

// ShownRisks returns the risks to display: those that chance does not explain. JSON output has all risks.
func ShownRisks(risks []Problem) []Problem {
	return slices.DeleteFunc(slices.Clone(risks), func(p Problem) bool { return p.coincidence })
}

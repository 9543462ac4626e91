// Package servicestates generates the routers' reports about one WampService. The tests of the status conditions, the web UI and the
// commands all compare their output with the expected result of the same cases, so the three cannot contradict each other.
package servicestates

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

const cases = 1000

var routers = []string{"r0", "r1", "r2"}

// Case is a service with the reports of three routers. One report may be stale, and list an instance that has left another router.
type Case struct {
	Service *v1alpha1.WampService
	States  map[string]*v1alpha1.RouterState
	// Truth is the actual state of the service, from which the reports are derived.
	Truth v1alpha1.RouterServiceState
	// Roles holds the expected role of each instance in Truth. Problems holds the expected problems, the most severe first.
	Roles    []string
	Problems []view.Problem
}

// Has reports whether the service has a problem with one of the reasons.
func (c *Case) Has(reasons ...view.Reason) bool {
	return slices.ContainsFunc(c.Problems, func(p view.Problem) bool { return slices.Contains(reasons, p.Reason) })
}

// ActiveName returns the name of the active instance, or "".
func (c *Case) ActiveName() string {
	for i := range c.Truth.Instances {
		if c.Truth.Instances[i].Stamp == c.Truth.Active {
			return c.Truth.Instances[i].Name()
		}
	}
	return ""
}

// Each calls check for each case, until the test has failed.
func Each(t *testing.T, check func(*Case)) {
	t.Helper()
	random := rand.New(rand.NewPCG(testrun.Seed(t), 0))
	for range cases {
		c := generate(random)
		check(c)
		if t.Failed() {
			t.Fatalf("the failed case has standbys: %d, roles %v, problems %+v, in %+v", *c.Service.Spec.Standbys, c.Roles, c.Problems, c.Truth)
		}
	}
}

func generate(random *rand.Rand) *Case {
	policies := []v1alpha1.InvocationPolicy{v1alpha1.InvokeFirst, v1alpha1.InvokeLast, v1alpha1.InvokeRoundRobin, v1alpha1.InvokeRandom}
	service := &v1alpha1.WampService{
		Name: "orders",
		Spec: v1alpha1.WampServiceSpec{
			Realm: "shop", Invoke: policies[random.IntN(len(policies))], Standbys: new(random.Int32N(3)),
			Procedures: []v1alpha1.ServiceProcedure{{URI: "orders.", Match: v1alpha1.MatchPrefix}},
		},
	}
	service.Spec.ScalesToZero = random.IntN(4) == 0
	service.Default()
	c := &Case{Service: service, Truth: generateState(random, service), States: map[string]*v1alpha1.RouterState{}}
	for i := range c.Truth.Instances {
		c.Roles = append(c.Roles, view.RoleOf(&c.Truth.Instances[i], c.Truth.Invoke, c.Truth.Active))
	}
	c.Problems = view.NewProblems(view.EvaluateService(service, &c.Truth)).Problems

	behind := random.IntN(2 * len(routers))
	for i, name := range routers {
		reported := c.Truth
		if i == behind {
			left := v1alpha1.RouterCalleeState{Stamp: 99, Session: 99, Instance: "left", Replica: routers[(i+1)%len(routers)]}
			reported.Instances = append(slices.Clone(reported.Instances), v1alpha1.RouterInstanceState{RouterCalleeState: left})
		}
		c.States[name] = &v1alpha1.RouterState{
			Complete: true,
			Router:   &v1alpha1.RouterReplicaState{Replica: name, Ready: true, Members: routers},
			Services: []v1alpha1.RouterServiceState{reported},
		}
	}
	return c
}

func generateState(random *rand.Rand, service *v1alpha1.WampService) v1alpha1.RouterServiceState {
	sometimes := func() bool { return random.IntN(5) == 0 }
	state := v1alpha1.RouterServiceState{Service: service.ID(), Realm: service.Spec.Realm, Invoke: service.Spec.Invoke}
	for i := range random.Uint64N(5) {
		instance := v1alpha1.RouterInstanceState{
			Stamp: 1 + i, Session: 1 + i, Instance: fmt.Sprint("orders-", i), Replica: routers[random.IntN(len(routers))],
			Unreachable: sometimes(), Drained: sometimes()}
		if sometimes() {
			instance.EjectedUntil = 1
		}
		instance.EjectionIgnored = instance.EjectedUntil == 0 && sometimes()
		if sometimes() {
			instance.Lacks = 1
		}
		state.Instances = append(state.Instances, instance)
	}
	if len(state.Instances) == 0 {
		return state
	}
	if state.Invoke.HasActiveCallee() {
		active := &state.Instances[random.IntN(len(state.Instances))]
		active.Lacks = 0
		state.Active = active.Stamp
	}
	if sometimes() {
		state.Missing = []string{"orders.list"}
		state.MissingCount = 1
	}
	return state
}

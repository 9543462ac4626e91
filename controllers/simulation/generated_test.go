package simulation

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// Random updates never stop more routers than allowed, and the status stays truthful. A user edits a WampCluster a few times,
// and each template may have a random flaw that the operator is not told of. Meanwhile routers crash, the operator restarts,
// and requests fail quickly or slowly. checkStop and checkStatus check every moment. Once all faults have ended, a template
// that can start must reach all routers.
func TestGeneratedUpdates(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 0, 6, 60) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			testrun.ReplayOnFailure(t, seed)
			simulate(t, seed, runRandomUpdates)
		})
	}
}

func runRandomUpdates(sim *simulator) {
	sim.writeCertificates()
	policy := pick(sim, v1alpha1.PartitionAllSides, "")
	replicas := pick[int32](sim, 1, 2, 3, 3, 3, 5)
	sim.note("%d routers with the policy %q", replicas, policy)
	c := sim.startCluster(replicas, withCertificate("web"), sim.drawMemoryLimit(), withPolicy(policy))
	original := c.spec
	if sim.IntN(6) == 0 {
		sim.disturb("all routers begin to crash")
		sim.flaws[original.Pod.Labels[editLabel]] = crashingRouter
		sim.wait(sim.seconds(0, 90))
	}

	repair := func() {}
	for range 1 + sim.IntN(3) {
		repair()
		sim.injectFailures(c, sim.IntN(2))
		repair = sim.drawEdit(c)
		sim.injectFailures(c, sim.IntN(5))
		if sim.IntN(3) == 0 {
			sim.wait(stallTimeout + 3*statusDelay)
			sim.injectFailures(c, sim.IntN(2))
		}
	}

	repair()
	sim.endFaults()
	switch {
	case sim.flawOf(c.spec.Pod.Labels).name == "":
	case sim.flawOf(original.Pod.Labels).name == "" && sim.IntN(2) == 0:
		sim.setSpec(c, original)
	default:
		sim.edit(c, flaw{})
	}
	sim.awaitUpdate(c, time.Duration(replicas)*stallTimeout)
}

// drawEdit makes a random edit to the WampCluster. It returns a function that repairs any Secrets that the edit damaged.
func (sim *simulator) drawEdit(c *cluster) (repair func()) {
	var f flaw
	switch sim.IntN(10) {
	case 0:
		return sim.editWithSecretFlaw(c, pick(sim, secretFlaws...))
	case 1, 2:
		f = sim.drawRefusal()
	case 3, 4, 5, 6:
		f = sim.drawPodFlaw()
	case 7, 8:
		f = oomKilledRouter
	}
	sim.edit(c, f, withCertificate("web"), sim.drawMemoryLimit(), func(spec *v1alpha1.WampClusterSpec) {
		mark := strconv.Itoa(sim.edits)
		switch sim.IntN(4) {
		case 0:
			spec.Image = "example.com/wamp-router:edit-" + mark
		case 1:
			spec.Listener.Port = int32(8000 + sim.edits)
		case 2:
			spec.CommonMetadata = &v1alpha1.CommonMetadata{Labels: map[string]string{"release": mark}} // makes the operator write all objects again
		}
	})
	return func() {}
}

// drawMemoryLimit returns a change that sets a random memory limit, or none.
func (sim *simulator) drawMemoryLimit() func(*v1alpha1.WampClusterSpec) {
	limit := pick(sim, "", "64Mi", "512Mi")
	sim.note("the next edit has the memory limit %q", limit)
	return withMemoryLimit(limit)
}

// injectFailures causes count random failures, one after the other.
func (sim *simulator) injectFailures(c *cluster, count int) {
	for range count {
		sim.wait(pick(sim, 0, sim.seconds(1, 10), sim.seconds(10, 70)))
		switch sim.IntN(12) {
		case 0, 1, 2:
			if len(c.pods) > 0 {
				sim.crash(pick(sim, c.pods...))
			}
		case 3, 4:
			for _, p := range c.pods {
				sim.crash(p)
			}
		case 5:
			sim.restartOperator()
		case 6, 7, 8:
			sim.beginFault(sim.drawFault())
			if sim.IntN(2) == 0 {
				sim.restartOperator() // a new operator writes all objects again
			}
		case 9:
			sim.cutOffRouters()
		default:
			sim.endFaults()
		}
	}
	sim.wait(pick(sim, 0, sim.seconds(1, 10), sim.seconds(10, 90)))
}

// drawFault returns a random fault. It spares the requests for the WampCluster's status, and those for the namespace's Lease,
// without which an operator must not write.
func (sim *simulator) drawFault() fault {
	delay := sim.drawDelay()
	switch sim.IntN(6) {
	case 0:
		resource := pick(sim, "secrets", "secrets", "statefulsets", "controllerrevisions", "events", "resourcequotas")
		return fault{failure{pick(sim, errForbidden, errUnavailable), delay}, "reads of " + resource, func(r request) bool {
			return r.Method == http.MethodGet && r.resource == resource
		}}
	case 1:
		return fault{failure{pick(sim, admissionErrors...), delay}, "all writes", func(r request) bool {
			return r.Method != http.MethodGet && r.resource != "wampclusters" && r.resource != "leases"
		}}
	}
	resource := pick(sim, "services", "services", "secrets", "configmaps", "serviceaccounts", "poddisruptionbudgets", "networkpolicies", "statefulsets", "pods")
	return writeFault(resource, failure{pick(sim, admissionErrors...), delay})
}

// writeFault returns a fault that fails all writes to a resource.
func writeFault(resource string, f failure) fault {
	return fault{f, "writes to " + resource, func(r request) bool { return r.Method != http.MethodGet && r.resource == resource }}
}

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
// and requests fail quickly or slowly. judgeStop and judgeStatus check every moment. Once all faults have ended, a template
// that can start must reach all routers.
func TestGeneratedUpdates(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 0, 6, 60) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			testrun.ReplayOnFailure(t, seed)
			simulate(t, seed, playUpdates)
		})
	}
}

func playUpdates(w *world) {
	w.writeCertificates()
	policy := pick(w, v1alpha1.PartitionAvailable, v1alpha1.PartitionMajority)
	replicas := pick[int32](w, 1, 2, 3, 3, 3, 5)
	w.note("%d routers with the policy %s", replicas, policy)
	c := w.startCluster(replicas, withCertificate("web"), func(spec *v1alpha1.WampClusterSpec) { spec.PartitionPolicy = policy })
	original := c.spec
	if w.IntN(6) == 0 {
		w.disturb("all routers begin to crash")
		w.flaws[original.Pod.Labels[editLabel]] = crashingRouter
		w.wait(w.seconds(0, 90))
	}

	repair := func() {}
	for range 1 + w.IntN(3) {
		repair()
		w.drawMishaps(c, w.IntN(2))
		repair = w.drawEdit(c)
		w.drawMishaps(c, w.IntN(5))
		if w.IntN(3) == 0 {
			w.wait(patience + 3*statusDelay)
			w.drawMishaps(c, w.IntN(2))
		}
	}

	repair()
	w.endFaults()
	switch {
	case w.flawOf(c.spec.Pod.Labels).name == "":
	case w.flawOf(original.Pod.Labels).name == "" && w.IntN(2) == 0:
		w.setSpec(c, original)
	default:
		w.edit(c, flaw{})
	}
	w.awaitUpdate(c, time.Duration(replicas)*patience)
}

// drawEdit makes a random edit to the WampCluster. It returns a function that repairs any Secrets that the edit damaged.
func (w *world) drawEdit(c *cluster) (repair func()) {
	var f flaw
	switch w.IntN(8) {
	case 0:
		return w.editWithSecretFlaw(c, pick(w, secretFlaws...))
	case 1, 2:
		f = w.drawRefusal()
	case 3, 4, 5, 6:
		f = w.drawPodFlaw()
	}
	w.edit(c, f, withCertificate("web"), func(spec *v1alpha1.WampClusterSpec) {
		mark := strconv.Itoa(w.edits)
		switch w.IntN(4) {
		case 0:
			spec.Image = "example.com/wamp-router:edit-" + mark
		case 1:
			spec.Listener.Port = int32(8000 + w.edits)
		case 2:
			spec.CommonMetadata = &v1alpha1.CommonMetadata{Labels: map[string]string{"release": mark}} // makes the operator write all objects again
		}
	})
	return func() {}
}

// drawMishaps causes count random failures, one after the other.
func (w *world) drawMishaps(c *cluster, count int) {
	for range count {
		w.wait(pick(w, 0, w.seconds(1, 10), w.seconds(10, 70)))
		switch w.IntN(12) {
		case 0, 1, 2:
			if len(c.pods) > 0 {
				w.crash(pick(w, c.pods...))
			}
		case 3, 4:
			for _, p := range c.pods {
				w.crash(p)
			}
		case 5:
			w.restartOperator()
		case 6, 7, 8:
			w.beginFault(w.drawFault())
			if w.IntN(2) == 0 {
				w.restartOperator() // a new operator writes all objects again
			}
		case 9:
			w.cutOffRouters()
		default:
			w.endFaults()
		}
	}
	w.wait(pick(w, 0, w.seconds(1, 10), w.seconds(10, 90)))
}

// drawFault returns a random fault. It spares the requests for the WampCluster's status, and those for the namespace's Lease,
// without which an operator must not write.
func (w *world) drawFault() fault {
	delay := w.drawDelay()
	switch w.IntN(6) {
	case 0:
		resource := pick(w, "secrets", "secrets", "statefulsets", "controllerrevisions", "events", "resourcequotas")
		return fault{failure{pick(w, errForbidden, errUnavailable), delay}, "reads of " + resource, func(r request) bool {
			return r.Method == http.MethodGet && r.resource == resource
		}}
	case 1:
		return fault{failure{pick(w, admissionErrors...), delay}, "all writes", func(r request) bool {
			return r.Method != http.MethodGet && r.resource != "wampclusters" && r.resource != "leases"
		}}
	}
	resource := pick(w, "services", "services", "secrets", "configmaps", "serviceaccounts", "poddisruptionbudgets", "networkpolicies", "statefulsets", "pods")
	return writeFault(resource, failure{pick(w, admissionErrors...), delay})
}

// writeFault returns a fault that fails all writes to a resource.
func writeFault(resource string, f failure) fault {
	return fault{f, "writes to " + resource, func(r request) bool { return r.Method != http.MethodGet && r.resource == resource }}
}

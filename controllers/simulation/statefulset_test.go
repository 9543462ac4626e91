package simulation

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// runStatefulSet does the work of the StatefulSet controller with the strategy OnDelete.
func (sim *simulator) runStatefulSet(c *cluster) {
	if c.set.UID == "" || sim.controllerDown {
		return
	}
	if c.set.Status.ObservedGeneration != c.set.Generation {
		revision := fmt.Sprintf("%s-%.5x", c.name, sha256.Sum256(encode(c.set.Spec.Template)))
		sim.patch(key{"controllerrevisions", revision}, object{"data": object{"spec": object{"template": c.set.Spec.Template}}})
		c.set.Status = appsv1.StatefulSetStatus{ObservedGeneration: c.set.Generation, UpdateRevision: revision, Replicas: *c.set.Spec.Replicas}
		sim.replace(key{"statefulsets", c.name}, "status", c.set.Status)
	}
	for ordinal := range int(*c.set.Spec.Replicas) {
		name := fmt.Sprint(c.name, "-", ordinal)
		if c.pod(name) == nil {
			sim.createPod(c, name)
		}
	}
	for _, p := range c.pods {
		ordinal, err := strconv.Atoi(strings.TrimPrefix(p.name, c.name+"-"))
		if err == nil && ordinal >= int(*c.set.Spec.Replicas) && p.goneAt.IsZero() {
			sim.note("the StatefulSet stops %s", p.name)
			sim.terminate(p)
		}
	}
}

// terminate begins the graceful deletion of a pod.
func (sim *simulator) terminate(p *pod) {
	p.goneAt = time.Now().Add(sim.seconds(1, 10))
	sim.patch(key{"pods", p.name}, object{"metadata": object{"deletionTimestamp": timestamp(time.Now().Add(30 * time.Second))}})
}

func (sim *simulator) createPod(c *cluster, name string) {
	template := c.set.Spec.Template.DeepCopy()
	flaw := sim.flawOf(template.Labels)
	if sim.podQuota > 0 && len(c.pods) >= sim.podQuota {
		flaw.refusal = &failure{err: errForbidden}
	}
	if flaw.refusal != nil {
		if !flaw.withoutEvent {
			now := metav1.NewTime(time.Now().Truncate(time.Minute))
			sim.patch(key{"events", c.name}, corev1.Event{Reason: "FailedCreate", Message: flaw.refusal.err.Error(), LastTimestamp: now})
		}
		return
	}
	template.Labels[appsv1.StatefulSetRevisionLabel] = c.set.Status.UpdateRevision
	template.Spec.NodeName = "node-of-" + name
	stored := decode[corev1.Pod](sim.patch(key{"pods", name}, template))
	sim.addresses++
	c.pods = append(c.pods, &pod{
		name:     name,
		uid:      stored.UID,
		ip:       fmt.Sprintf("2001:db8::%x", sim.addresses),
		template: template,
		startAt:  time.Now().Add(sim.seconds(1, 5)),
	})
	sim.note("%s is created from edit %s", name, template.Labels[editLabel])
}

func (sim *simulator) removePod(c *cluster, p *pod) {
	p.exit(0)
	sim.remove(key{"pods", p.name})
	c.pods = slices.DeleteFunc(c.pods, func(other *pod) bool { return other == p })
}

// stopPod answers a deletion or an eviction. The PodDisruptionBudget allows one unready pod.
func (sim *simulator) stopPod(r request) *http.Response {
	c, p := sim.findPod(func(p *pod) bool { return p.name == r.name })
	type options struct{ Preconditions struct{ UID types.UID } }
	uid := decode[options](r.body).Preconditions.UID
	if r.subresource == "eviction" {
		uid = decode[struct{ DeleteOptions options }](r.body).DeleteOptions.Preconditions.UID
	}
	switch {
	case uid != p.uid:
		return errorResponse(errConflict)
	case r.subresource == "eviction" && p.ready && c.readyPods() < int(*c.set.Spec.Replicas):
		return errorResponse(apierrors.NewTooManyRequestsError("the eviction would violate the pod's disruption budget"))
	case p.goneAt.IsZero():
		sim.note("the operator stops %s of edit %s", p.name, p.template.Labels[editLabel])
		sim.checkStop(c, p)
		c.stopped = append(c.stopped, p.name)
		sim.terminate(p)
	}
	return response(http.StatusOK, sim.objects[r.key])
}

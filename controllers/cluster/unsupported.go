package cluster

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// unsupported has what routers have refused, by their build. An entry lasts while a pod has that build: the
// error disappears as soon as the snapshot no longer has the cause.
type unsupported map[string][]snapshot.Unsupported

// all returns the entries in a stable order.
func (u unsupported) all() (all []snapshot.Unsupported) {
	for _, build := range slices.Sorted(maps.Keys(u)) {
		all = append(all, u[build]...)
	}
	return all
}

// updateUnsupported reads the errors of the routers, and reports whether memory.unsupported has changed.
func (r *Reconciler) updateUnsupported(s *scope) bool {
	before, now := s.memory.unsupported, unsupported{}
	serving := slices.ContainsFunc(s.pods, func(pod corev1.Pod) bool { return routerStatus(&pod).Ready })
	for i := range s.pods {
		status := routerStatus(&s.pods[i])
		build := status.Image + " " + status.ImageID
		known, seen := now[build]
		if !seen {
			known = before[build]
		}
		// A router that cannot start beside working ones stops a downgrade, and takes no realm from them.
		if replica := s.view.Replicas[s.pods[i].Name]; replica.Connected && replica.State != nil && (replica.State.Documents.Hash != "" || !serving) {
			known = r.snapshots().AppendUnsupported(known, s.name, replica.State.Documents)
		}
		if len(known) > 0 {
			now[build] = known
		}
	}
	s.memory.unsupported = now
	return !maps.EqualFunc(before, now, func(a, b []snapshot.Unsupported) bool { return len(a) == len(b) })
}

// routerStatus returns the status of the router's container, which is empty before it is created.
func routerStatus(pod *corev1.Pod) corev1.ContainerStatus {
	for i := range pod.Status.ContainerStatuses {
		if pod.Status.ContainerStatuses[i].Name == resource.ContainerName {
			return pod.Status.ContainerStatuses[i]
		}
	}
	return corev1.ContainerStatus{}
}

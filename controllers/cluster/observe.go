package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/internal/lostrouters"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// readRouters reads the router pods and what their routers report.
func (r *Reconciler) readRouters(ctx context.Context, s *scope) error {
	var pods corev1.PodList
	if err := r.Client.List(ctx, &pods, client.InNamespace(s.name.Namespace), client.MatchingLabels(resource.Selector(s.name.Name))); err != nil {
		return fmt.Errorf("listing pods: %w", err)
	}
	s.pods = pods.Items
	slices.SortFunc(s.pods, func(a, b corev1.Pod) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	s.view = r.Watcher.View(s.name)
	serving := slices.ContainsFunc(s.pods, func(pod corev1.Pod) bool { return isReady(&pod) })
	s.longOutage = s.hasLasted(&s.memory.rollout.outage, len(s.pods) > 0 && !serving, stallTimeout)
	return nil
}

// watchRouters reads the state of every router that runs, those that are being stopped included: they
// have callees until the end. A router that nobody reaches is left out: its stream would stay open for some seconds,
// with a state that is no longer true.
func (r *Reconciler) watchRouters(_ context.Context, s *scope) error {
	var targets []routerstate.Target
	for i := range s.pods {
		pod := &s.pods[i]
		if pod.Status.Phase == corev1.PodRunning && pod.Status.PodIP != "" && !lostrouters.Marked(pod) {
			targets = append(targets, routerstate.Target{Replica: pod.Name, UID: pod.UID, IP: pod.Status.PodIP})
		}
	}
	r.Watcher.Watch(s.name, targets, string(s.memory.admin.value))
	s.view = r.Watcher.View(s.name)
	r.refreshIssuers(s)
	return nil
}

// reviewSnapshot causes a compilation if the routers have released a realm's name, or refuse a part of the snapshot.
func (r *Reconciler) reviewSnapshot(_ context.Context, s *scope) error {
	if released := r.snapshots().ReleaseRealms(s.name, runningHashes(s)); r.updateUnsupported(s) || released {
		s.memory.dirty.Store(true)
		s.requeueAfter(paceMin)
	}
	return nil
}

// runningHashes returns the hash of the snapshot of each running router that may have one. It is empty for a
// router whose state cannot be read.
func runningHashes(s *scope) (hashes []string) {
	for i := range s.pods {
		replica := s.view.Replicas[s.pods[i].Name]
		switch {
		case !routerRuns(&s.pods[i]):
		case !replica.Connected || replica.State == nil:
			hashes = append(hashes, "")
		case replica.State.Documents.Hash != "":
			hashes = append(hashes, replica.State.Documents.Hash)
		}
	}
	return hashes
}

package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

const (
	// startAloneAfter is how long starting routers may wait for each other, with none serving, before the operator selects
	// one router to start the cluster alone. A majority of the routers starts by itself after ten seconds.
	startAloneAfter = 30 * time.Second
	// startAloneAfterIfUnreachable is how long starting routers wait before the operator lets one of them start the cluster
	// alone, if a running router is unreachable. It is longer than startAloneAfter, because that router may still serve clients
	// on a disconnected node.
	startAloneAfterIfUnreachable = 2 * time.Minute
)

// bootstrapState tracks, across reconciles, the start of a cluster in which all routers wait for their peers.
type bootstrapState struct {
	// since is when routers began to wait for their peers with no router serving. It is zero if they are not waiting.
	since time.Time
	// routerToStartAlone is the member name of the router that was selected to start without the others, or "". A restart changes a
	// router's member name.
	routerToStartAlone string
	// peersVersion summarizes the latest content of peers.yaml. refreshVolumes writes it to a pod annotation.
	peersVersion string
}

// routerPeers returns the content of peers.yaml: the number of routers to expect, the address at which they find each other,
// and the router that may start alone, if any.
func (r *Reconciler) routerPeers(ctx context.Context, s *scope) (*v1alpha1.RouterPeers, error) {
	address, err := r.peersAddress(ctx, s)
	if err != nil {
		return nil, err
	}
	replicas, err := r.maxRouters(ctx, s)
	if err != nil {
		return nil, err
	}
	m := &s.memory.bootstrap
	before := m.routerToStartAlone
	if m.routerToStartAlone = chooseRouterToStartAlone(s); m.routerToStartAlone != "" && m.routerToStartAlone != before {
		ctrl.LoggerFrom(ctx).Info("no router is serving: selected one to start without the others", "member", m.routerToStartAlone)
	}
	if version := fmt.Sprintf("%d %s %s", replicas, address, m.routerToStartAlone); version != m.peersVersion {
		m.peersVersion = version
		s.requeueAfter(settleDelay) // the next reconcile refreshes peers.yaml in the waiting pods
	}
	return resource.RouterPeers(s.cluster, replicas, address, m.routerToStartAlone), nil
}

// patchPeersFile updates only peers.yaml in the routers' ConfigMap. It returns s.invalidSetting if the WampCluster has no
// such ConfigMap, because none can be built from the spec.
func (r *Reconciler) patchPeersFile(ctx context.Context, s *scope, peers *v1alpha1.RouterPeers) error {
	stored := &corev1.ConfigMap{}
	name := client.ObjectKey{Namespace: s.name.Namespace, Name: resource.ConfigName(s.name.Name)}
	err := r.Live.Get(ctx, name, stored) // the cache may not show the previous patch yet
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading ConfigMap %s: %w", name, err)
	}
	if len(stored.Data) == 0 || !s.owns(stored) {
		return s.invalidSetting
	}
	content, err := yaml.Marshal(peers)
	if err != nil || stored.Data[v1alpha1.RouterPeersFile] == string(content) {
		return err
	}
	patched := stored.DeepCopy()
	patched.Data[v1alpha1.RouterPeersFile] = string(content)
	err = r.Client.Patch(ctx, patched, client.MergeFrom(stored), client.FieldOwner(kubeapi.FieldOwner))
	if err != nil {
		return fmt.Errorf("updating %s in ConfigMap %s: %w", v1alpha1.RouterPeersFile, name, err)
	}
	return nil
}

// peersAddress applies the Service through which routers find each other without DNS, and returns its cluster IP. It returns
// "" if a quota, a policy or a name conflict prevents the Service. That is not an error, because WampClusters from earlier
// releases have no such Service and must keep working.
func (r *Reconciler) peersAddress(ctx context.Context, s *scope) (string, error) {
	service := &corev1.Service{}
	err := r.applier.Apply(ctx, s.cluster, resource.PeersService(s.cluster), service)
	err = r.adoptIfNameTaken(ctx, s, err)
	if kubeapi.Classify(err).IsDenial() && service.Spec.ClusterIP != "" {
		ctrl.LoggerFrom(ctx).Info("the peers Service cannot be updated", "reason", err.Error())
		return service.Spec.ClusterIP, nil
	}
	var taken *kubeapi.NameTakenError
	if kubeapi.Classify(err).IsDenial() || errors.As(err, &taken) && !taken.Collected {
		ctrl.LoggerFrom(ctx).Info("routers find each other by DNS only: the peers Service cannot be applied", "reason", err.Error())
		return "", nil
	}
	if err != nil {
		return "", err
	}
	if service.Spec.ClusterIP == "" { // the Service has just been created, and is not cached yet
		name := client.ObjectKey{Namespace: s.name.Namespace, Name: resource.PeersServiceName(s.name.Name)}
		if err := r.Live.Get(ctx, name, service); err != nil {
			return "", fmt.Errorf("reading Service %s: %w", name, err)
		}
	}
	return service.Spec.ClusterIP, nil
}

// maxRouters returns the current or the desired number of routers, whichever is larger. If starting routers expected too
// few, a subset could mistake itself for the whole cluster. Expecting too many only makes them wait.
func (r *Reconciler) maxRouters(ctx context.Context, s *scope) (int32, error) {
	most := max(s.size(), countLivePods(s))
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil {
		return most, err
	}
	// The cache may not yet contain the pods that the StatefulSet is creating.
	if set.Spec.Replicas != nil {
		most = max(most, *set.Spec.Replicas)
	}
	return max(most, set.Status.Replicas), nil
}

// chooseRouterToStartAlone returns the member name of the router that should start the cluster without waiting for its peers. It
// returns "" if any router serves, or if the routers have not waited long enough.
func chooseRouterToStartAlone(s *scope) string {
	m := &s.memory.bootstrap
	var waiting []string
	after := startAloneAfter
	for i := range s.pods {
		pod := &s.pods[i]
		if pod.Status.Phase != corev1.PodRunning {
			continue
		}
		switch replica := s.view.Replicas[pod.Name]; {
		case isReady(pod), hasState(replica) && replica.State.Waiting == "":
			m.since = time.Time{} // this router serves, or has joined and is about to
			return ""
		case hasState(replica):
			waiting = append(waiting, replica.State.Member)
		case routerRuns(pod):
			after = startAloneAfterIfUnreachable
		}
	}
	if len(waiting) == 0 {
		m.since = time.Time{}
		return ""
	}
	if m.since.IsZero() {
		m.since = s.now
	}
	if wait := after - s.now.Sub(m.since); wait > 0 {
		s.requeueAfter(wait)
		return ""
	}
	for _, member := range waiting {
		if member == m.routerToStartAlone {
			// Keep the router that was already chosen to start alone, or two routers could start separate clusters.
			return member
		}
	}
	return waiting[0]
}

func hasState(replica routerstate.Replica) bool { return replica.Believed && replica.State != nil }

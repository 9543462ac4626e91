package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

const (
	// founderAfter is how long routers may wait for one another, while none serves, before one of them is
	// told to begin. By themselves a majority of them begins after ten seconds.
	founderAfter = 30 * time.Second
	// founderUnheard is the same while there are routers that run and are not heard: one that has lost its
	// node may still serve there.
	founderUnheard = 2 * time.Minute
)

// founding is what is remembered of routers that wait for one another.
type founding struct {
	// since is when some began to wait while none served; zero when that is not so.
	since time.Time
	// founder is the one that was told to begin, as it is called for this run of its process.
	founder string
	// told is what routers were told of one another last, as it stands in refreshes.
	told string
}

// routerPeers returns what routers are told of one another.
func (r *Reconciler) routerPeers(ctx context.Context, s *scope) (*v1alpha1.RouterPeers, error) {
	address, err := r.peersAddress(ctx, s)
	if err != nil {
		return nil, err
	}
	replicas, err := r.routersAtMost(ctx, s)
	if err != nil {
		return nil, err
	}
	m := &s.memory.founding
	before := m.founder
	if m.founder = chooseFounder(s); m.founder != "" && m.founder != before {
		ctrl.LoggerFrom(ctx).Info("no router is serving: selected one to start without the others", "member", m.founder)
	}
	if told := fmt.Sprintf("%d %s %s", replicas, address, m.founder); told != m.told {
		m.told = told
		s.requeueAfter(settle) // to refresh the pods of routers that wait
	}
	return resource.RouterPeers(s.cluster, replicas, address, m.founder), nil
}

// peersAddress applies the Service by which routers find one another without DNS, and returns its IP address.
// Clusters of an earlier operator have none: if it cannot be made, for a quota or policy or because its name is taken,
// they go on without it.
func (r *Reconciler) peersAddress(ctx context.Context, s *scope) (string, error) {
	service := &corev1.Service{}
	err := r.applier.Apply(ctx, s.cluster, resource.PeersService(s.cluster), service)
	err = r.adoptTaken(ctx, s, err)
	if apierror.Classify(err).IsRefusal() && service.Spec.ClusterIP != "" {
		ctrl.LoggerFrom(ctx).Info("the peers Service cannot be updated", "reason", err.Error())
		return service.Spec.ClusterIP, nil
	}
	var taken *ssa.NameTakenError
	if apierror.Classify(err).IsRefusal() || errors.As(err, &taken) && !taken.Collected {
		ctrl.LoggerFrom(ctx).Info("routers find each other by DNS only: the peers Service cannot be applied", "reason", err.Error())
		return "", nil
	}
	if err != nil {
		return "", err
	}
	if service.Spec.ClusterIP == "" { // it was made just now
		name := client.ObjectKey{Namespace: s.name.Namespace, Name: resource.PeersServiceName(s.name.Name)}
		if err := r.Live.Get(ctx, name, service); err != nil {
			return "", fmt.Errorf("reading Service %s: %w", name, err)
		}
	}
	return service.Spec.ClusterIP, nil
}

// routersAtMost is how many routers there are or shall be, whichever is more. With too low a number some
// routers could take themselves for all; too high a one only makes them wait.
func (r *Reconciler) routersAtMost(ctx context.Context, s *scope) (int32, error) {
	most := max(s.size(), routersThere(s))
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil {
		return most, err
	}
	// The cache may not show yet the pods that it makes.
	if set.Spec.Replicas != nil {
		most = max(most, *set.Spec.Replicas)
	}
	return max(most, set.Status.Replicas), nil
}

// chooseFounder names a router that is to begin without others, as long as that is needed.
func chooseFounder(s *scope) string {
	m := &s.memory.founding
	var waiting []string
	after := founderAfter
	for i := range s.pods {
		pod := &s.pods[i]
		if pod.Status.Phase != corev1.PodRunning {
			continue
		}
		switch replica := s.view.Replicas[pod.Name]; {
		case isReady(pod), heard(replica) && replica.State.Waiting == "":
			m.since = time.Time{} // it serves, or is of a version that does not wait
			return ""
		case heard(replica):
			waiting = append(waiting, replica.State.Member)
		case routerRuns(pod):
			after = founderUnheard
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
		if member == m.founder {
			return member // a second one could begin beside it
		}
	}
	return waiting[0]
}

func heard(replica routerstate.Replica) bool { return replica.Believed && replica.State != nil }

package cluster

import (
	"context"
	"fmt"

	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

func (s *scope) budgetName() client.ObjectKey {
	return client.ObjectKey{Namespace: s.name.Namespace, Name: resource.PodDisruptionBudgetName(s.name.Name)}
}

// applyDisruptionBudget applies the PodDisruptionBudget, or deletes it if the spec disables it.
func (r *Reconciler) applyDisruptionBudget(ctx context.Context, s *scope) error {
	name := s.budgetName()
	object := "PodDisruptionBudget " + name.Name
	removal := "the deletion of " + object
	if s.cluster.Spec.PodDisruptionBudget.Mode == v1alpha1.DisruptionBudgetNone {
		delete(s.memory.refusedObjects, object)
		return r.applyOptional(s, removal, "it stays until you delete it or set the chart value rbac.updates", func() error {
			return r.applier.Remove(ctx, s.cluster, name, &policyv1.PodDisruptionBudget{})
		})
	}
	delete(s.memory.refusedObjects, removal)
	budget := resource.PodDisruptionBudget(s.cluster, maxUnavailable(int(s.size()), s.memory.scale.largestSizeInUse))
	return r.applyOptional(s, object, "a drain can evict several routers at once", func() error {
		return r.applier.Apply(ctx, s.cluster, budget, &policyv1.PodDisruptionBudget{})
	})
}

// maxUnavailable returns how many of the StatefulSet's pods may be evicted while routers count their majority among
// clusterSize. Kubernetes measures the budget against the StatefulSet's size, which a scale-down lowers first.
//
// One or two routers that are not being scaled cannot spare a router either. Waiting would not change that, so they do not
// block a drain.
func maxUnavailable(pods, clusterSize int) int32 {
	if pods > 0 && clusterSize > pods && 2*(pods-1) <= clusterSize {
		return 0
	}
	return 1
}

// storedBudgetBlocks reports whether the stored PodDisruptionBudget allows no eviction.
func (r *Reconciler) storedBudgetBlocks(ctx context.Context, s *scope) (bool, error) {
	budget := &policyv1.PodDisruptionBudget{}
	err := r.Client.Get(ctx, s.budgetName(), budget)
	if client.IgnoreNotFound(err) != nil {
		return false, fmt.Errorf("reading PodDisruptionBudget %s: %w", s.budgetName(), err)
	}
	return budget.Spec.MaxUnavailable != nil && budget.Spec.MaxUnavailable.String() == "0", nil
}

package cluster

import (
	"context"
	"errors"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// podMonitor applies the PodMonitor, or deletes it if the spec disables it. If the PodMonitor CRD is not installed, it only
// schedules another check.
func (r *Reconciler) podMonitor(ctx context.Context, s *scope) (err error) {
	if resource.WantsPodMonitor(s.cluster) {
		_, err = r.thirdPartyApplier.Apply(ctx, s.cluster, resource.PodMonitor(s.cluster), r.Resync)
	} else {
		err = r.thirdPartyApplier.Remove(ctx, s.cluster, resource.PodMonitorKind, client.ObjectKey{
			Namespace: s.name.Namespace, Name: resource.PodMonitorName(s.name.Name)})
	}
	if missing, ok := errors.AsType[*kubeapi.KindMissingError](err); ok {
		s.requeueAfter(missing.Again)
		return nil
	}
	return err
}

package cluster

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// ReasonPaused is the reason of Progressing while spec.paused is set, and of Programmed if that withholds a change.
const ReasonPaused = "Paused"

// pausedPhases returns the phases of a paused WampCluster. They keep the status up to date and write nothing.
func (r *Reconciler) pausedPhases() []phase {
	return []phase{r.readRouters, r.planScaling, r.assessPlacement, r.readWinners, r.compileSnapshot, r.readAdminToken, r.watchRouters}
}

// readAdminToken reads the token with which routers are watched, if no earlier pass has.
func (r *Reconciler) readAdminToken(ctx context.Context, s *scope) error {
	if s.memory.admin.value != nil {
		return nil
	}
	secret := &corev1.Secret{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.AdminSecretName(s.name.Name)}
	err := r.Live.Get(ctx, name, secret)
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("reading Secret %s: %w", name, err)
	}
	if err == nil && (metav1.IsControlledBy(secret, s.cluster) || isOrphan(secret, s.cluster)) {
		s.memory.admin = credential{value: secret.Data[resource.AdminToken]}
	}
	return nil
}

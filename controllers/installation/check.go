package installation

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Check waits until the API server accepts all four custom resources and the operator is running: all replicas of the
// Deployment are updated and available, and the named Lease in the Deployment's namespace has a holder. It creates no
// objects. If ctx is done first, the error says which check has failed.
func Check(ctx context.Context, c client.Client, deployment types.NamespacedName, lease string, progress func(string)) error {
	steps := []struct {
		what string
		try  func(context.Context) error
	}{
		{"WampCluster, WampRealm, WampProcedure and WampService are served", func(ctx context.Context) error { return checkKindsServed(ctx, c, deployment.Namespace) }},
		{"the Deployment " + deployment.Name + " is ready", func(ctx context.Context) error { return checkDeploymentReady(ctx, c, deployment) }},
		{"an operator is active", func(ctx context.Context) error {
			return checkLeaseHeld(ctx, c, types.NamespacedName{Namespace: deployment.Namespace, Name: lease}, time.Now())
		}},
	}
	for _, step := range steps {
		if err := retryUntilDone(ctx, step.try); err != nil {
			return err
		}
		progress(step.what)
	}
	return nil
}

// checkKindsServed creates an object of each custom resource kind in a dry run. Unlike API discovery, that also exercises
// the CRD's schema and validation rules.
func checkKindsServed(ctx context.Context, c client.Client, namespace string) error {
	meta := metav1.ObjectMeta{Name: "wamp-operator-check", Namespace: namespace}
	reference := v1alpha1.ClusterReference{Name: meta.Name}
	for kind, object := range map[string]client.Object{
		"WampCluster":   &v1alpha1.WampCluster{ObjectMeta: meta},
		"WampRealm":     &v1alpha1.WampRealm{ObjectMeta: meta, Spec: v1alpha1.WampRealmSpec{ClusterRef: reference, Realm: "realm1"}},
		"WampProcedure": &v1alpha1.WampProcedure{ObjectMeta: meta, Spec: v1alpha1.WampProcedureSpec{ClusterRef: reference, Realm: "realm1", URI: "com.example.check"}},
		"WampService": &v1alpha1.WampService{ObjectMeta: meta, Spec: v1alpha1.WampServiceSpec{
			ClusterRef: reference, Realm: "realm1", Procedures: []v1alpha1.ServiceProcedure{{URI: "com.example.check"}},
		}},
	} {
		if err := c.Create(ctx, object, client.DryRunAll); err != nil {
			return fmt.Errorf("the API server rejected a %s: %w", kind, err)
		}
	}
	return nil
}

func checkDeploymentReady(ctx context.Context, c client.Client, name types.NamespacedName) error {
	d := &appsv1.Deployment{}
	if err := c.Get(ctx, name, d); err != nil {
		return fmt.Errorf("reading the Deployment: %w", err)
	}
	want := int32(1)
	if d.Spec.Replicas != nil {
		want = *d.Spec.Replicas
	}
	s := d.Status
	if want == 0 {
		return fmt.Errorf("the Deployment %s has no replicas", name.Name)
	}
	if s.ObservedGeneration < d.Generation || s.UpdatedReplicas < want || s.AvailableReplicas < want {
		return fmt.Errorf("of %d replicas of the Deployment %s, %d are updated and %d are available", want, name.Name, s.UpdatedReplicas, s.AvailableReplicas)
	}
	if s.Replicas > s.UpdatedReplicas { // old replicas count as available too
		return fmt.Errorf("the Deployment %s still has replicas of an earlier template: %d of %d are updated", name.Name, s.UpdatedReplicas, s.Replicas)
	}
	return nil
}

// checkLeaseHeld returns an error unless the Lease has a holder and was renewed within its duration.
func checkLeaseHeld(ctx context.Context, c client.Client, name types.NamespacedName, now time.Time) error {
	l := &coordinationv1.Lease{}
	if err := c.Get(ctx, name, l); err != nil {
		return fmt.Errorf("reading the Lease of the active operator: %w", err)
	}
	s := l.Spec
	if s.HolderIdentity == nil || *s.HolderIdentity == "" || s.RenewTime == nil || s.LeaseDurationSeconds == nil {
		return fmt.Errorf("the Lease %s has no holder: no operator is active", name.Name)
	}
	if age := now.Sub(s.RenewTime.Time); age > time.Duration(*s.LeaseDurationSeconds)*time.Second {
		return fmt.Errorf("the Lease %s was last renewed %s ago by %s: no operator is active", name.Name, age.Round(time.Second), *s.HolderIdentity)
	}
	return nil
}

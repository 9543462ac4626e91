package installation

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestDeploymentWithAnOldReplicaIsNotReady(t *testing.T) {
	for replicas, want := range map[int32]bool{1: true, 2: false} {
		deployment := &appsv1.Deployment{Status: appsv1.DeploymentStatus{Replicas: replicas, UpdatedReplicas: 1, AvailableReplicas: 1}}
		deployment.Name = "operator"
		err := checkDeploymentReady(t.Context(), fake.NewClientBuilder().WithObjects(deployment).Build(), client.ObjectKeyFromObject(deployment))
		if (err == nil) != want {
			t.Errorf("with %d replicas, of which one is updated: error = %v, want ready = %t", replicas, err, want)
		}
	}
}

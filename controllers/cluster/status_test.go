package cluster

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func clientWith(objects ...client.Object) client.WithWatch {
	return fake.NewClientBuilder().WithObjects(objects...).Build()
}

func TestUpdateIsIncompleteWhileTheCacheLacksIt(t *testing.T) {
	cached := &appsv1.StatefulSet{
		Namespace: "shop", Name: "demo", Generation: 1,
		Status: appsv1.StatefulSetStatus{ObservedGeneration: 1},
	}
	r := &Reconciler{Client: clientWith(cached)}
	for applied, want := range map[int64]bool{0: true, 1: true, 2: false} {
		s := &scope{name: client.ObjectKeyFromObject(cached), cluster: &v1alpha1.WampCluster{}, memory: &clusterState{appliedGeneration: applied}}
		got := ready(threeRouters(func(o *observation) { o.generationUnobserved = r.observation(t.Context(), s).generationUnobserved }))
		if got.IsTrue() != want {
			t.Errorf("after applying generation %d, Ready is %+v, want %t", applied, got, want)
		}
	}
}

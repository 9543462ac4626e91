package calleepods

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// podServer is a fake API server that counts requests. Its only pod is named "inside".
type podServer struct{ requests int }

func (s *podServer) Get(_ context.Context, key client.ObjectKey, into client.Object, _ ...client.GetOption) error {
	s.requests++
	if key.Name != "inside" {
		return apierrors.NewNotFound(corev1.Resource("pods"), key.Name)
	}
	into.SetName(key.Name)
	into.(*corev1.Pod).Status.PodIPs = []corev1.PodIP{{IP: "10.0.0.1"}}
	return nil
}

func (s *podServer) List(context.Context, client.ObjectList, ...client.ListOption) error {
	s.requests++
	return nil
}

func TestCalleesOutsideOfKubernetesCauseFewRequests(t *testing.T) {
	t.Parallel()
	server := &podServer{}
	now := time.Unix(1e9, 0)
	r := &Reconciler{Live: server, Now: func() time.Time { return now }}
	state := r.state("shop")
	callees := map[session]*callee{}
	add := func(instance, address string) session {
		c := &callee{}
		c.Instance = instance
		c.Address = address
		c.Stamp = uint64(len(callees) + 1)
		id := session{id: c.Stamp}
		callees[id] = c
		return id
	}
	run := func(d time.Duration) (requests int) {
		before := server.requests
		for end := now.Add(d); now.Before(end); now = now.Add(250 * time.Millisecond) {
			_, err := r.lookUpPods(t.Context(), "shop", state, callees)
			if err != nil {
				t.Fatal(err)
			}
		}
		return server.requests - before
	}
	for i := range 600 {
		add(fmt.Sprint("device-", i), fmt.Sprintf("192.0.%d.%d:4000", i/250, i%250+1))
	}
	if requests := run(time.Minute); requests > 660 {
		t.Errorf("%d requests in the first minute, want at most 660", requests)
	}
	inside := add("inside", "10.0.0.1:4000")
	run(time.Second)
	if state.lookups[inside].pod == nil {
		t.Error("a new pod was not found within a second")
	}
	run(2 * time.Minute)
	if requests := run(time.Minute); requests > 135 {
		t.Errorf("%d requests in a later minute, want at most 135", requests)
	}
}

package lostrouters

import (
	"context"
	"slices"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// Two operators on opposite sides of a partition each mark the other side's routers as lost. One router stays in the Service,
// however their writes interleave and however stale the second operator's view is.
func TestOperatorsInAPartitionLeaveOneRouter(t *testing.T) {
	for _, staleView := range []bool{true, false} {
		for secondRunsBeforeWrite := range 3 {
			store := fake.NewClientBuilder().WithObjects(newPod("a", ready), newPod("b", ready), newPod("c", ready)).Build()
			read := func() []*corev1.Pod {
				pods := []*corev1.Pod{newPod("a", ready), newPod("b", ready), newPod("c", ready)}
				for _, pod := range pods {
					if err := store.Get(t.Context(), client.ObjectKeyFromObject(pod), pod); err != nil {
						t.Fatal(err)
					}
				}
				return pods
			}
			run := func(c client.Client, p plan) {
				if err := markLost(t.Context(), c, p); err != nil && !apierrors.IsConflict(err) {
					t.Error(err)
				}
			}
			initial := read()
			writes := 0
			var mu sync.Mutex
			beforeWrite := func() {
				mu.Lock()
				defer mu.Unlock()
				if writes == secondRunsBeforeWrite {
					view := initial
					if !staleView {
						view = read()
					}
					if inService(view[1]) {
						run(store, plan{podKeptInService: view[1], lost: view[:1]})
					}
				}
				writes++
			}
			first := interceptor.NewClient(store, interceptor.Funcs{
				Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, options ...client.PatchOption) error {
					beforeWrite()
					return c.Patch(ctx, o, p, options...)
				},
				SubResourcePatch: func(ctx context.Context, c client.Client, _ string, o client.Object, p client.Patch, options ...client.SubResourcePatchOption) error {
					beforeWrite()
					return c.Status().Patch(ctx, o, p, options...)
				},
			})
			run(first, plan{podKeptInService: initial[0], lost: initial[1:]})
			pods := read()
			if !slices.ContainsFunc(pods, IsMarkedLost) { // both operators had a conflict, so the first one retries
				run(store, plan{podKeptInService: pods[0], lost: pods[1:]})
				pods = read()
			}
			if !slices.ContainsFunc(pods, inService) || !slices.ContainsFunc(pods, IsMarkedLost) {
				t.Errorf("second operator before write %d, stale view %v: want some routers in the Service and some out", secondRunsBeforeWrite, staleView)
			}
		}
	}
}

package ownership

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// kubernetes is a fake API server. It records requests, and fails those for the namespaces in refused.
type kubernetes struct {
	client.WithWatch
	mu       sync.Mutex
	requests []string
	refused  map[string]error
}

func (k *kubernetes) request(verb, namespace string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.requests = append(k.requests, verb)
	return k.refused[namespace]
}

// refuse makes requests for a namespace fail with err. A nil error makes them succeed again.
func (k *kubernetes) refuse(namespace string, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.refused[namespace] = err
}

func newKubernetes() *kubernetes {
	k := &kubernetes{refused: map[string]error{}}
	k.WithWatch = interceptor.NewClient(fake.NewClientBuilder().Build(), interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, options ...client.GetOption) error {
			if err := k.request("get", key.Namespace); err != nil {
				return err
			}
			return c.Get(ctx, key, o, options...)
		},
		Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
			if err := k.request("create", o.GetNamespace()); err != nil {
				return err
			}
			return c.Create(ctx, o, options...)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
			if err := k.request("patch", o.GetNamespace()); err != nil {
				return err
			}
			return c.Patch(ctx, o, patch, options...)
		},
	})
	return k
}

// start runs an operator until the function that it returns is called.
func (k *kubernetes) start(t *testing.T, name string, watched ...string) (*Namespaces, func()) {
	n := &Namespaces{Client: k, Live: k, Name: name, Watched: watched, Log: logr.Discard()}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- n.Start(ctx) }()
	synctest.Wait()
	return n, func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
}

func owner(t *testing.T, n *Namespaces, namespace string) string {
	t.Helper()
	got, err := n.Owner(t.Context(), namespace)
	if err != nil {
		t.Fatal(err)
	}
	return got
}

func claims(n *Namespaces) int {
	n.mu.Lock()
	defer n.mu.Unlock()
	return len(n.claims)
}

// An operator keeps its namespace across a restart or an upgrade. The namespace gets a new owner if the first one is gone for
// longer, or if a user writes another name into the Lease. Two operators never own it at once.
func TestOneOwner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKubernetes()
		first, stop := k.start(t, "first", "apps")
		second, stopSecond := k.start(t, "second")
		defer stopSecond()
		var changes atomic.Int32
		second.Subscribe(func(string) { changes.Add(1) })
		if got := owner(t, second, "apps"); got != "first" || owner(t, first, "apps") != "" {
			t.Fatalf("the second operator sees the owner %q, want both operators to agree on first", got)
		}
		if got := second.Elsewhere(); !maps.Equal(got, map[string]string{"apps": "first"}) {
			t.Errorf("Elsewhere = %v, want apps owned by first", got)
		}
		time.Sleep(10 * time.Minute)
		stop()
		time.Sleep(Duration / 2)
		first, stop = k.start(t, "first")
		if got := owner(t, first, "apps"); got != "" {
			t.Errorf("a restarted operator sees the other owner %q, want it to keep its namespace", got)
		}
		time.Sleep(10 * time.Minute)
		if got := owner(t, second, "apps"); got != "first" || changes.Load() != 0 {
			t.Errorf("the owner is %q after %d changes, want first and no change", got, changes.Load())
		}

		stop()
		time.Sleep(2 * Duration)
		if got := owner(t, second, "apps"); got != "" || changes.Load() != 1 {
			t.Errorf("after the first operator is gone, the second sees the other owner %q and %d changes, want none and 1", got, changes.Load())
		}
		first, stop = k.start(t, "first", "apps")
		defer stop()
		if got := owner(t, first, "apps"); got != "second" {
			t.Errorf("the owner is %q, want second", got)
		}

		lease := &coordinationv1.Lease{}
		if err := k.Get(t.Context(), client.ObjectKey{Namespace: "apps", Name: LeaseName}, lease); err != nil {
			t.Fatal(err)
		}
		lease.Spec.HolderIdentity = &first.Name
		if err := k.Update(t.Context(), lease); err != nil {
			t.Fatal(err)
		}
		took := time.Duration(0)
		for ; owner(t, first, "apps") != ""; took += time.Second {
			if took > Duration {
				t.Fatal("the namespace was not handed over")
			}
			time.Sleep(time.Second)
		}
		if got := owner(t, second, "apps"); got != "first" {
			t.Errorf("after %v both operators own the namespace, want only first", took)
		}
	})
}

// The claim on a deleted namespace is dropped, and is made again when the namespace is recreated.
func TestNamespaceGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKubernetes()
		n, stop := k.start(t, "first", "watched")
		defer stop()
		owner(t, n, "preview")
		k.refuse("preview", apierrors.NewNotFound(schema.GroupResource{Resource: "namespaces"}, "preview"))
		time.Sleep(Duration)
		if got := claims(n); got != 1 {
			t.Errorf("claims = %d, want 1", got)
		}
		k.refuse("preview", nil)
		if got := owner(t, n, "preview"); got != "" || claims(n) != 2 {
			t.Errorf("other owner = %q, claims = %d; want none and 2", got, claims(n))
		}
	})
}

// An operator whose role has no permission for Leases works in the namespace without a Lease.
func TestWithoutRightToLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKubernetes()
		k.refuse("apps", apierrors.NewForbidden(schema.GroupResource{Group: "coordination.k8s.io", Resource: "leases"}, LeaseName, nil))
		n, stop := k.start(t, "first", "apps")
		defer stop()
		if got := owner(t, n, "apps"); got != "" {
			t.Errorf("other owner = %q, want none", got)
		}
	})
}

// Renewing a Lease takes one request.
func TestRenewalIsOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newKubernetes()
		_, stop := k.start(t, "first", "apps")
		defer stop()
		time.Sleep(Duration + time.Second)
		synctest.Wait()
		if want := []string{"get", "create", "patch", "patch", "patch", "patch"}; !slices.Equal(k.requests, want) {
			t.Errorf("requests %q, want %q", k.requests, want)
		}
	})
}

// If admission control rejects the Lease, the operator works without it. A ValidatingAdmissionPolicy rejects with 422 by
// default, and a webhook with 400.
func TestLeaseThatAdmissionRefuses(t *testing.T) {
	for _, refusal := range []error{apierrors.NewInvalid(schema.GroupKind{Kind: "Lease"}, LeaseName, nil), apierrors.NewBadRequest("denied")} {
		synctest.Test(t, func(t *testing.T) {
			k := newKubernetes()
			k.refuse("apps", refusal)
			n, stop := k.start(t, "first", "apps")
			defer stop()
			if got := owner(t, n, "apps"); got != "" {
				t.Errorf("other owner = %q, want none", got)
			}
		})
	}
}

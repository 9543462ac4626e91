package envtest

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

var (
	// cached is an informer cache of all tests' WampClusters and the objects that they own. Polling the API server for these kinds would
	// take more processor time than the operators do.
	cached cache.Cache
	// changes maps each namespace to an *atomic.Int64 that counts the changes of its objects.
	changes sync.Map
)

// changesIn returns the counter of the changes that the informer cache has seen in a namespace.
func changesIn(namespace string) *atomic.Int64 {
	count, _ := changes.LoadOrStore(namespace, new(atomic.Int64))
	return count.(*atomic.Int64)
}

// startCache starts the informer cache, and waits until it has synced. The cache runs until ctx ends.
func startCache(ctx context.Context) (err error) {
	if cached, err = cache.New(config, cache.Options{Scheme: admin.Scheme(), DefaultTransform: cache.TransformStripManagedFields()}); err != nil {
		return err
	}
	count := func(o any) {
		if name, err := toolscache.DeletionHandlingObjectToName(o); err == nil {
			changesIn(name.Namespace).Add(1)
		}
	}
	handler := toolscache.ResourceEventHandlerFuncs{AddFunc: count, DeleteFunc: count, UpdateFunc: func(_, o any) { count(o) }}
	for _, kind := range []client.Object{
		&v1alpha1.WampCluster{}, &appsv1.StatefulSet{}, &corev1.Pod{}, &corev1.Service{}, &corev1.ConfigMap{}, &corev1.Secret{},
		&corev1.ServiceAccount{}, &policyv1.PodDisruptionBudget{}, &networkingv1.NetworkPolicy{},
	} {
		informer, err := cached.GetInformer(ctx, kind)
		if err != nil {
			return err
		}
		if _, err := informer.AddEventHandler(handler); err != nil {
			return err
		}
	}
	go func() { _ = cached.Start(ctx) }() // Start fails only if it is called twice
	if !cached.WaitForCacheSync(ctx) {
		return errors.New("the cache did not sync")
	}
	return nil
}

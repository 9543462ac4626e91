package keda

import (
	"cmp"
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// declaration holds the fields of a WampProcedure or WampService that the scaler uses.
type declaration struct {
	object     client.Object
	clusterRef v1alpha1.ClusterReference
	// concurrency is spec.instanceConcurrency, else spec.concurrency, else 0.
	concurrency int32
}

func (d *declaration) cluster() types.NamespacedName {
	return d.clusterRef.Key(d.object.GetNamespace())
}

// get reads the WampProcedure or WampService with the given key from the cache.
func (s *Server) get(ctx context.Context, key snapshot.ObjectKey) (*declaration, error) {
	if key.Kind == v1alpha1.KindWampService {
		service := &v1alpha1.WampService{}
		err := s.Resolver.Client.Get(ctx, key.NamespacedName, service)
		if err != nil {
			return nil, err
		}
		limit := cmp.Or(service.Spec.InstanceConcurrency, service.Spec.Concurrency)
		return &declaration{service, service.Spec.ClusterRef, ptr.Deref(limit, 0)}, nil
	}
	procedure := &v1alpha1.WampProcedure{}
	if err := s.Resolver.Client.Get(ctx, key.NamespacedName, procedure); err != nil {
		return nil, err
	}
	return &declaration{procedure, procedure.Spec.ClusterRef, ptr.Deref(procedure.Spec.Concurrency, 0)}, nil
}

// find returns the accepted WampProcedure or WampService that a trigger refers to. Its errors are gRPC statuses, worded for
// the author of the ScaledObject.
func (s *Server) find(ctx context.Context, t trigger) (*declaration, error) {
	namespace := t.declaration.Namespace
	// A missing object and a disallowed namespace get the same error, so that the response does not reveal which objects
	// exist in other namespaces.
	hidden := status.Errorf(codes.NotFound,
		"ScaledObject %s: there is no %s, or its WampCluster does not allow the namespace %s (spec.allowedNamespaces)",
		t.scaledObject, t.subject(), t.scaledObject.Namespace)
	if namespace == t.scaledObject.Namespace {
		hidden = status.Errorf(codes.NotFound, "ScaledObject %s: there is no %s", t.scaledObject, t.subject())
	}
	if !s.Resolver.Watches(namespace) {
		return nil, status.Errorf(codes.NotFound, "ScaledObject %s: this operator does not watch the namespace %s", t.scaledObject, namespace)
	}
	d, err := s.get(ctx, t.declaration)
	if apierrors.IsNotFound(err) {
		return nil, hidden
	}
	if err != nil {
		return nil, status.Errorf(codes.Unavailable, "reading %s: %v", t.subject(), err)
	}
	if namespace != t.scaledObject.Namespace {
		admitted, err := s.admits(ctx, d.cluster(), t.scaledObject.Namespace)
		if err != nil {
			return nil, err
		}
		if !admitted {
			return nil, hidden
		}
	}
	facts, known, err := s.Resolver.Resolve(ctx, d.object, t.declaration, d.clusterRef)
	switch {
	case err != nil:
		return nil, status.Errorf(codes.Unavailable, "%s: %v", t.subject(), err)
	case !known:
		if owner, err := s.Resolver.Namespaces.Owner(ctx, namespace); err == nil && owner != "" {
			return nil, status.Errorf(codes.FailedPrecondition, "the namespace %s belongs to the operator %s: use its scaler", namespace, owner)
		}
		return nil, status.Errorf(codes.Unavailable, "%s has not been processed yet", t.subject())
	case !facts.Accepted.IsTrue():
		return nil, status.Errorf(codes.FailedPrecondition, "%s is not accepted: %s", t.subject(), facts.Accepted.Message)
	}
	return d, nil
}

// loadOf returns the open calls of a WampProcedure or WampService, and a channel that is closed when they may have changed.
func (s *Server) loadOf(d *declaration) (routerstate.Load, <-chan struct{}, error) {
	if service, isService := d.object.(*v1alpha1.WampService); isService {
		return s.Loads.ServiceLoad(d.cluster(), service.ID())
	}
	return s.Loads.Load(d.cluster(), view.ProcedureKeyOf(d.object.(*v1alpha1.WampProcedure)))
}

// admits reports whether a WampCluster allows objects of a namespace.
func (s *Server) admits(ctx context.Context, cluster types.NamespacedName, namespace string) (bool, error) {
	if !s.Resolver.Watches(cluster.Namespace) {
		return false, nil
	}
	c := &v1alpha1.WampCluster{}
	if err := s.Resolver.Client.Get(ctx, cluster, c); apierrors.IsNotFound(err) {
		return false, nil
	} else if err != nil {
		return false, status.Errorf(codes.Unavailable, "reading WampCluster %s: %v", cluster, err)
	}
	info := snapshot.ClusterInfo{Cluster: c, NamespaceLabels: func(name string) (map[string]string, bool) {
		n := &metav1.PartialObjectMetadata{}
		n.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Namespace"))
		err := s.Resolver.Client.Get(ctx, types.NamespacedName{Name: name}, n)
		return n.Labels, err == nil
	}}
	return info.Admits(namespace).IsTrue(), nil
}

package placement

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/wamp-operator/wamp-operator/controllers/kubeapi"
)

// +kubebuilder:rbac:groups="",resources=nodes,verbs=list;watch

// The pauses before Nodes checks again whether it may list nodes: after a refusal, and after any other error.
const (
	forbiddenInterval = time.Minute
	retryInterval     = time.Second
)

// Nodes watches the nodes if the operator's RBAC role allows it. The watch is optional, because users who manage roles
// themselves may upgrade the operator before its role, and a manager never starts if it cannot list a watched kind.
type Nodes struct {
	// Live reads from the API server.
	Live  client.Reader
	Cache cache.Cache

	// checked is true once the node cache has synced or listing nodes was forbidden. cached is true only once the cache has
	// synced.
	checked atomic.Bool
	cached  atomic.Bool
}

// Checked reports whether the operator has found out yet if it may list nodes.
func (n *Nodes) Checked() bool { return n.checked.Load() }

// ByName returns all nodes, or nil if they cannot be read. The nodes share memory with the cache.
func (n *Nodes) ByName(ctx context.Context) (map[string]*corev1.Node, error) {
	if !n.cached.Load() {
		return nil, nil
	}
	var list corev1.NodeList
	err := n.Cache.List(ctx, &list, client.UnsafeDisableDeepCopy)
	if err != nil {
		return nil, fmt.Errorf("listing nodes: %w", err)
	}
	nodes := make(map[string]*corev1.Node, len(list.Items))
	for i := range list.Items {
		nodes[list.Items[i].Name] = &list.Items[i]
	}
	return nodes, nil
}

// Source returns an event source that fires whenever a node changes in a way that matters for placing routers. The function
// affected returns the requests to enqueue. The source does not delay the start of its controller.
func (n *Nodes) Source(affected func(context.Context) []ctrl.Request) source.Source {
	return source.Func(func(ctx context.Context, queue workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
		enqueue := handler.EnqueueRequestsFromMapFunc(func(ctx context.Context, _ client.Object) []ctrl.Request { return affected(ctx) })
		go n.watch(ctx, source.Kind[client.Object](n.Cache, &corev1.Node{}, enqueue, nodeChanged), queue, affected)
		return nil
	})
}

// watch waits until the operator may list nodes, and then starts the given source of node events.
func (n *Nodes) watch(ctx context.Context, nodes source.SyncingSource, queue workqueue.TypedRateLimitingInterface[ctrl.Request], affected func(context.Context) []ctrl.Request) {
	markChecked := func() {
		n.checked.Store(true)
		for _, request := range affected(ctx) {
			queue.Add(request)
		}
	}
	for {
		err := n.Live.List(ctx, &corev1.NodeList{}, client.Limit(1))
		if err == nil {
			break
		}
		pause := retryInterval
		if kubeapi.Classify(err) == kubeapi.Forbidden {
			pause = forbiddenInterval
			markChecked()
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
	}
	err := nodes.Start(ctx, queue)
	if err == nil {
		err = nodes.WaitForSync(ctx)
	}
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "watching nodes")
	}
	n.cached.Store(err == nil)
	markChecked()
}

// nodeChanged accepts changes of a node's schedulability, taints, allocatable resources and labels. It filters out kubelet
// heartbeats.
var nodeChanged = predicate.Funcs{
	CreateFunc: func(e event.CreateEvent) bool { return !e.IsInInitialList },
	UpdateFunc: func(e event.UpdateEvent) bool {
		before := e.ObjectOld.(*corev1.Node)
		after := e.ObjectNew.(*corev1.Node)
		sameTaints := slices.EqualFunc(before.Spec.Taints, after.Spec.Taints, func(a, b corev1.Taint) bool { return a.ToString() == b.ToString() })
		sameRoom := maps.EqualFunc(before.Status.Allocatable, after.Status.Allocatable, resource.Quantity.Equal)
		return isSchedulable(before) != isSchedulable(after) || IsReady(before) != IsReady(after) || !sameTaints || !sameRoom || !maps.Equal(before.Labels, after.Labels)
	},
}

// TrimNode is a cache transform that keeps only the fields of a node that this package reads.
func TrimNode(object any) (any, error) {
	node, isNode := object.(*corev1.Node)
	if !isNode {
		return object, nil
	}
	trimmed := &corev1.Node{
		Name:              node.Name,
		UID:               node.UID,
		ResourceVersion:   node.ResourceVersion,
		DeletionTimestamp: node.DeletionTimestamp,
		Labels:            node.Labels,
		Spec:              corev1.NodeSpec{Unschedulable: node.Spec.Unschedulable, Taints: node.Spec.Taints},
		Status:            corev1.NodeStatus{Allocatable: node.Status.Allocatable},
	}
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady {
			trimmed.Status.Conditions = []corev1.NodeCondition{{Type: c.Type, Status: c.Status}}
		}
	}
	return trimmed, nil
}

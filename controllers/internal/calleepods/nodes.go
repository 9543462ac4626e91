package calleepods

import (
	"context"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// NodeOf returns the node of a callee of a declaration in a namespace, or "" if its pod is not known. r may be nil.
func (r *Reconciler) NodeOf(namespace string, cluster types.NamespacedName, callee *v1alpha1.RouterCalleeState) string {
	if r == nil {
		return ""
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	state := r.namespaces[namespace]
	if state == nil {
		return ""
	}
	return state.nodes[sessionOf(cluster, callee)]
}

// NodeSource returns a source that wakes the reconciler of a kind when the node of a callee becomes known. r may be nil.
func (r *Reconciler) NodeSource(kind string) source.Source {
	return source.Func(func(_ context.Context, queue workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
		if r == nil {
			return nil
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		r.subscribers = append(r.subscribers, func(key snapshot.ObjectKey) {
			if key.Kind == kind {
				queue.Add(ctrl.Request{NamespacedName: key.NamespacedName})
			}
		})
		return nil
	})
}

// publishNodes makes the results of the lookups available to NodeOf, and notifies the subscribers of new ones.
func (r *Reconciler) publishNodes(state *namespaceState, callees map[session]*callee) {
	nodes := map[session]string{}
	for id, l := range state.lookups {
		if l.pod != nil && l.pod.node != "" {
			nodes[id] = l.pod.node
		}
	}
	r.mu.Lock()
	before := state.nodes
	state.nodes = nodes
	subscribers := r.subscribers
	r.mu.Unlock()

	for id, node := range nodes {
		if before[id] == node {
			continue
		}
		for _, key := range callees[id].declarations {
			for _, notify := range subscribers {
				notify(key)
			}
		}
	}
}

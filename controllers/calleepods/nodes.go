package calleepods

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
)

// Location holds the names of the pod and the node in which a callee runs. An unknown name is empty.
type Location struct {
	Pod, Node string
	// ReadinessGateFalse is true if the pod's ReadinessGate condition is False, because its callee has not registered the expected
	// procedures yet.
	ReadinessGateFalse bool
}

// LocationOf returns the pod and node of a callee. namespace is the namespace of its WampProcedure or WampService. r may be
// nil.
func (r *Reconciler) LocationOf(namespace string, cluster types.NamespacedName, callee *v1alpha1.RouterCalleeState) Location {
	if r == nil {
		return Location{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	state := r.namespaces[namespace]
	if state == nil {
		return Location{}
	}
	return state.locations[sessionOf(cluster, callee)]
}

// NodeOf returns the name of the node on which a callee runs, or "" if unknown.
func (r *Reconciler) NodeOf(namespace string, cluster types.NamespacedName, callee *v1alpha1.RouterCalleeState) string {
	return r.LocationOf(namespace, cluster, callee).Node
}

// NodeSource returns an event source that enqueues an object of the given kind when the Location of one of its callees is
// found or changes. r may be nil.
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

// publishLocations makes the results of the pod lookups available to LocationOf, and notifies the subscribers of each
// changed location.
func (r *Reconciler) publishLocations(state *namespaceState, callees map[session]*callee) {
	locations := map[session]Location{}
	for id, l := range state.lookups {
		if l.pod != nil && l.pod.showAsCalleeName {
			locations[id] = Location{Pod: l.pod.name.Name, Node: l.pod.node, ReadinessGateFalse: l.pod.gate == corev1.ConditionFalse}
		}
	}
	r.mu.Lock()
	before := state.locations
	state.locations = locations
	subscribers := r.subscribers
	r.mu.Unlock()

	for id, location := range locations {
		if before[id] == location {
			continue
		}
		for _, key := range callees[id].declarations {
			for _, notify := range subscribers {
				notify(key)
			}
		}
	}
}

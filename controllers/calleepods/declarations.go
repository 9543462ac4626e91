package calleepods

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/attachment"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// session identifies the session of a callee.
type session struct {
	cluster types.NamespacedName
	router  string
	id      uint64
}

func sessionOf(cluster types.NamespacedName, state *v1alpha1.RouterCalleeState) session {
	return session{cluster: cluster, router: state.Replica, id: state.Session}
}

// callee summarizes one session's registrations for the WampProcedures and WampServices of a namespace.
type callee struct {
	v1alpha1.RouterCalleeState
	// declarations are the WampProcedures and WampServices for which the session has registered procedures.
	declarations []snapshot.ObjectKey
	// active is true if the session is the active callee of at least one WampProcedure or WampService.
	active bool
	// procedures is the number of the session's registrations that belong to the namespace's WampProcedures and
	// WampServices.
	procedures int
	// missingRequired holds the procedures that a WampService requires in spec.procedures and the session has not registered.
	missingRequired missingProcedures
	// gatedPod is the callee's pod, or nil if the pod is unknown or lacks the readiness gate. podsOf sets it.
	gatedPod *gatedPod
}

// declarations is a summary of the WampProcedures and WampServices of a namespace.
type declarations struct {
	count    int
	callees  map[session]*callee
	services []service
	// clustersWithUnknownCallees is the set of WampClusters whose callees are not fully known, for example because their routers are
	// unreachable.
	clustersWithUnknownCallees map[types.NamespacedName]bool
	// optional is the set of WampProcedures and WampServices for which a new pod need not register to become ready, even if
	// older pods have registered. Each of these objects has only optional procedures, allows only one callee, or has more
	// callees than the routers report.
	optional map[snapshot.ObjectKey]bool
	// awaitingPodLookup holds the callees whose pod is unknown because a rate limit or an error has postponed the first
	// attempt to find it. It is filled after lookUpPods has run.
	awaitingPodLookup map[session]*callee
}

// readDeclarations returns the WampProcedures and WampServices of a namespace with their callees, and records their
// WampClusters in state.
func (r *Reconciler) readDeclarations(ctx context.Context, namespace string, state *namespaceState) (declarations, error) {
	var procedures v1alpha1.WampProcedureList
	err := r.Client.List(ctx, &procedures, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)
	if err != nil {
		return declarations{}, fmt.Errorf("listing WampProcedures: %w", err)
	}
	services, err := attachment.Services(ctx, r.Resolver.Client, client.InNamespace(namespace))
	if err != nil {
		return declarations{}, err
	}

	// Record which WampClusters this namespace uses before reading their routers' reports. A changed report leads to a
	// reconcile only of the namespaces recorded for its cluster, so a change in between would otherwise be missed.
	clusters := map[types.NamespacedName]bool{}
	for i := range procedures.Items {
		clusters[procedures.Items[i].Spec.ClusterRef.Key(namespace)] = true
	}
	for i := range services {
		clusters[services[i].Spec.ClusterRef.Key(namespace)] = true
	}
	r.mu.Lock()
	state.clusters = clusters
	r.mu.Unlock()

	all := declarations{count: len(procedures.Items) + len(services), callees: map[session]*callee{}}
	all.clustersWithUnknownCallees = map[types.NamespacedName]bool{}
	all.optional = map[snapshot.ObjectKey]bool{}
	for i := range procedures.Items {
		if err := r.addProcedure(ctx, &all, &procedures.Items[i]); err != nil {
			return declarations{}, err
		}
	}
	for i := range services {
		if err := r.addService(ctx, &all, &services[i]); err != nil {
			return declarations{}, err
		}
	}
	return all, nil
}

func (r *Reconciler) addProcedure(ctx context.Context, all *declarations, procedure *v1alpha1.WampProcedure) error {
	key := snapshot.ProcedureObjectKey(client.ObjectKeyFromObject(procedure))
	reported, err := r.isReported(ctx, all, procedure, key, procedure.Spec.ClusterRef)
	if !reported {
		return err
	}
	cluster := procedure.Spec.ClusterRef.Key(procedure.Namespace)
	live, _ := r.Resolver.Watcher.Procedure(cluster, view.ProcedureKeyOf(procedure))
	entry, _ := r.Resolver.Snapshots.Entry(cluster, key)
	active := live.Active()
	if entry.Service != "" {
		// Ignore this procedure's own active callee. The WampService decides which pod is labeled as active: the pod of its
		// active instance, even if that instance has not registered this procedure.
		active = nil
	}
	// A procedure of a WampService counts toward a pod's readiness as part of that service, so it is not required on its
	// own.
	all.optional[key] = entry.Service != "" || live.Invoke == v1alpha1.InvokeSingle || len(live.Callees) >= v1alpha1.MaxRouterCallees
	for i := range live.Callees {
		added := all.add(cluster, key, &live.Callees[i], active)
		added.procedures++
	}
	return nil
}

func (r *Reconciler) addService(ctx context.Context, all *declarations, object *v1alpha1.WampService) error {
	key := snapshot.ServiceKey(client.ObjectKeyFromObject(object))
	reported, err := r.isReported(ctx, all, object, key, object.Spec.ClusterRef)
	if !reported {
		return err
	}
	cluster := object.Spec.ClusterRef.Key(object.Namespace)
	live, _ := r.Resolver.Watcher.Service(cluster, object.ID())
	active := live.Active()
	required := slices.ContainsFunc(object.Spec.Procedures, func(entry v1alpha1.ServiceProcedure) bool { return !entry.Optional })
	all.optional[key] = !required || object.Spec.Invoke == v1alpha1.InvokeSingle || live.Omitted > 0
	summary := service{name: object.Name, traffic: object.Spec.Traffic.Shares(), comparisons: live.Comparisons}
	for i := range live.Instances {
		state := &live.Instances[i]
		added := all.add(cluster, key, &state.RouterCalleeState, active)
		added.procedures += state.Procedures
		added.missingRequired = added.missingRequired.or(missingProcedures{object.Name, state.LacksListed, state.LackedListed.URIs()})
		summary.instances = append(summary.instances, instance{RouterInstanceState: state, callee: added, active: active != nil && active.Stamp == state.Stamp})
	}
	all.services = append(all.services, summary)
	return nil
}

// isReported reports whether a WampProcedure or WampService is accepted, and the routers' reports of its callees are
// available. If it may have unknown callees, its cluster is added to all.clustersWithUnknownCallees.
func (r *Reconciler) isReported(ctx context.Context, all *declarations, object client.Object, key snapshot.ObjectKey, ref v1alpha1.ClusterReference) (bool, error) {
	// Accept any generation of the object, because routers serve the previous generation until an edit has been compiled
	// into the snapshot. If the object were skipped meanwhile, pods that lack its procedures would become ready.
	anyGeneration := &metav1.PartialObjectMetadata{Namespace: object.GetNamespace(), UID: object.GetUID()}
	facts, known, err := r.Resolver.Resolve(ctx, anyGeneration, key, ref)
	switch {
	case err != nil:
		return false, err
	case known && (!facts.Accepted.IsTrue() || facts.Reachability == routerstate.NoRouters):
		return false, nil
	// If no reachable router is serving, the operator may be on the minority side of a partition, and cannot see all
	// callees.
	case !known || facts.Reachability != routerstate.Reachable || facts.Serving == 0:
		all.clustersWithUnknownCallees[ref.Key(object.GetNamespace())] = true
		return false, nil
	}
	return true, nil
}

// add records a callee of the WampProcedure or WampService with the given key. active is that object's active callee, or
// nil.
func (d *declarations) add(cluster types.NamespacedName, key snapshot.ObjectKey, state, active *v1alpha1.RouterCalleeState) *callee {
	id := sessionOf(cluster, state)
	added := d.callees[id]
	if added == nil {
		added = &callee{RouterCalleeState: *state}
		d.callees[id] = added
	}
	added.declarations = append(added.declarations, key)
	if active != nil && sessionOf(cluster, active) == id {
		added.active = true
	}
	return added
}

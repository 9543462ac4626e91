package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/internal/scaling"
	"github.com/wamp-operator/wamp-operator/controllers/internal/servicekind"
	"github.com/wamp-operator/wamp-operator/controllers/issuers"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/secrets"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// +kubebuilder:rbac:groups=wamp-operator.io,resources=wampclusters,verbs=get;list;watch
// +kubebuilder:rbac:groups=wamp-operator.io,resources=wampclusters/status,verbs=patch
// +kubebuilder:rbac:groups=wamp-operator.io,resources=wamprealms;wampprocedures,verbs=get;list;watch
// +kubebuilder:rbac:groups=apps,resources=statefulsets,verbs=get;list;watch;create;patch
// +kubebuilder:rbac:groups=policy,resources=poddisruptionbudgets,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=networking.k8s.io,resources=networkpolicies,verbs=get;list;watch;create;patch;delete
// +kubebuilder:rbac:groups=monitoring.coreos.com,resources=podmonitors,verbs=get;create;patch;delete
// +kubebuilder:rbac:groups=cert-manager.io,resources=certificates,verbs=get;create;patch;delete
// +kubebuilder:rbac:groups="",resources=services;configmaps;serviceaccounts,verbs=get;list;watch;create;patch
// +kubebuilder:rbac:groups="",resources=services,verbs=delete
// +kubebuilder:rbac:groups="",resources=secrets,verbs=get;watch;create;patch
// +kubebuilder:rbac:groups="",resources=pods,verbs=get;list;watch;patch;delete
// +kubebuilder:rbac:groups="",resources=pods/eviction,verbs=create
// +kubebuilder:rbac:groups=events.k8s.io,resources=events,verbs=create;patch
// +kubebuilder:rbac:groups="",resources=events,verbs=list
// +kubebuilder:rbac:groups="",resources=namespaces,verbs=get;list;watch

// Reconciler reconciles WampClusters.
type Reconciler struct {
	// Client reads from the cache; Live reads from the API server what is not cached.
	Client client.Client
	Live   client.Reader
	// Snapshots is where decisions and snapshots are recorded for the other reconcilers.
	Snapshots *snapshot.Store
	Watcher   *routerstate.Watcher
	Secrets   *secrets.Watcher
	// Issuers reads the keys of token issuers.
	Issuers *issuers.Watcher
	Events  events.EventRecorder
	// Namespaces knows which namespaces belong to other operators.
	Namespaces *ownership.Namespaces
	// Services reads WampServices. Without it there are none.
	Services *servicekind.Gate
	// Image is the router image of clusters that name none.
	Image string
	// ImagePullSecrets are the pull Secrets of clusters that name none.
	ImagePullSecrets []string
	// Node is the node of this operator pod, if that is known.
	Node string
	// Resync is how often a cluster is looked at when nothing happens: the Secrets that it owns
	// are not watched, and a deleted one is found by it. Default one minute.
	Resync time.Duration
	// Now is the clock.
	Now func() time.Time

	applier  *ssa.Applier
	foreign  *ssa.Foreign
	memories memories
	nodes    *placement.Nodes
	trials   trials
	// constraints on pods that OpenShift has.
	constraints constraints
	// elsewhere has the clusters of other operators for which there is an event, with the operators' names.
	elsewhere sync.Map

	// Deprecated: Use Snapshots.
	Book *snapshot.Store
}

// scope is one pass.
type scope struct {
	name    types.NamespacedName
	cluster *v1alpha1.WampCluster
	memory  *memory
	now     time.Time
	// ownNode is Reconciler.Node.
	ownNode string

	pods []corev1.Pod
	view routerstate.View
	// longOutage reports that rollout.outage has lasted for stallTimeout.
	longOutage bool
	// failures are the errors of this pass, in the order of the phases.
	failures []error
	// problem is what stands in the way and does not go away by trying again at once.
	problem *conditions.State
	// certificate is what is still to be done about a certificate that cert-manager issues, or that a new template needs.
	certificate *conditions.State
	// lacksIssuedCertificate reports that the spec asks cert-manager for a certificate, and its Secret has none.
	// certificate is then not nil.
	lacksIssuedCertificate bool
	// files is what is wrong with what the port for clients is made of.
	files *conditions.State
	// refusal is why Kubernetes makes no pod of the StatefulSet, in its words.
	refusal string
	requeue time.Duration
	// rotation is the progress of the replacement of the gossip key. It is empty when none is under way.
	// keyMismatch lists the routers whose keys differ from those of the Secret.
	rotation, keyMismatch string
	// configFile is the file in the routers' ConfigMap that has the spec's configuration.
	configFile string
	// step is the size and the count of routers for this pass.
	step scaling.Step
	// decision is what becomes of the pods of an older template, and events what was done in this pass, of
	// which an event tells.
	decision decision
	events   []podEvent
	// redundant is the condition of that name, and nil until the placement has been assessed. risk is its cause, if any.
	redundant *conditions.State
	risk      *placement.Risk
}

// podEvent is something that the operator did to a pod, or to an object that it owns.
type podEvent struct {
	about client.Object
	conditions.Event
}

// recordEvent records an event, which is emitted at the end of the pass.
func (s *scope) recordEvent(about client.Object, reason, action, note string) {
	s.events = append(s.events, podEvent{about, conditions.Event{Type: corev1.EventTypeNormal, Reason: reason, Action: action, Note: note}})
}

// requeueAfter asks for another pass after d at the latest.
func (s *scope) requeueAfter(d time.Duration) {
	if s.requeue == 0 || d < s.requeue {
		s.requeue = d
	}
}

// Reconcile brings one cluster nearer to its spec.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	cluster := &v1alpha1.WampCluster{}
	if err := r.Client.Get(ctx, request.NamespacedName, cluster); err != nil {
		if apierrors.IsNotFound(err) {
			r.releaseWinners(ctx, request.NamespacedName)
			r.forget(request.NamespacedName)
			r.elsewhere.Delete(request.NamespacedName)
			return ctrl.Result{}, nil
		}
		return ctrl.Result{}, fmt.Errorf("reading WampCluster %s: %w", request.NamespacedName, err)
	}
	if !cluster.DeletionTimestamp.IsZero() {
		if !slices.Contains(cluster.Finalizers, metav1.FinalizerOrphanDependents) {
			r.releaseWinners(ctx, request.NamespacedName)
		}
		// The garbage collector is at work; making things anew would only be in its way.
		r.forget(request.NamespacedName)
		return ctrl.Result{}, nil
	}

	if owner, err := r.Namespaces.Owner(ctx, request.Namespace); err != nil || owner != "" {
		if err == nil {
			r.leave(cluster, owner)
		}
		return ctrl.Result{}, err
	}
	r.elsewhere.Delete(request.NamespacedName)

	s := &scope{
		ownNode: r.Node,
		name:    request.NamespacedName,
		cluster: cluster,
		memory:  r.memories.of(request.NamespacedName, cluster.UID),
		now:     r.Now(),
	}
	if s.memory.began.IsZero() {
		s.memory.began = s.now
	}
	s.requeueAfter(r.Resync)
	r.runPhases(ctx, s)
	if s.isAdopting() {
		r.emitEvents(s)
		return ctrl.Result{RequeueAfter: settle}, nil
	}
	err := s.reportFailures()
	if failing := s.failing(err); err != nil && failing < gracePeriod {
		// One request that fails says nothing of the cluster; the status stays as it is.
		r.emitEvents(s)
		return ctrl.Result{}, err
	}
	if statusErr := r.writeStatus(ctx, s); statusErr != nil {
		err = errors.Join(err, statusErr)
	}
	if err != nil {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: s.requeue}, nil
}

// failing takes note of how a pass ended, and says for how long passes have failed.
func (s *scope) failing(err error) time.Duration {
	since := &s.memory.failingSince
	if err == nil {
		*since = time.Time{}
	} else if since.IsZero() {
		*since = s.now
	}
	if since.IsZero() {
		return 0
	}
	return s.now.Sub(*since)
}

// leave drops a cluster in a namespace of another operator, with one event that names this operator.
func (r *Reconciler) leave(cluster *v1alpha1.WampCluster, owner string) {
	name := client.ObjectKeyFromObject(cluster)
	r.forget(name)
	if named, known := r.elsewhere.Swap(name, owner); known && named == owner {
		return
	}
	conditions.Emit(r.Events, cluster, nil, conditions.Event{
		Type: corev1.EventTypeWarning, Reason: ReasonOtherOperator, Action: "Leave",
		Note: fmt.Sprintf("The operator in namespace %s does not manage this WampCluster: its namespace is managed by the operator in namespace %s. Remove the namespace from watchNamespaces of one of them.",
			r.Namespaces.Name, owner),
	})
}

func (r *Reconciler) forget(name types.NamespacedName) {
	r.Watcher.Forget(name)
	r.Secrets.Forget(name)
	r.Issuers.Watch(name, nil)
	r.snapshots().Forget(name)
	if uid, known := r.memories.forget(name); known {
		r.applier.Forget(uid)
		r.foreign.Forget(uid)
		r.trials.forget(uid)
	}
}

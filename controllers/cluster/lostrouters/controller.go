package lostrouters

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/ownership"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

const (
	// resync is how often the controller reads the routers' admin token again, and checks whether another operator
	// installation manages the WampCluster's namespace.
	resync = time.Minute
	// probeInterval is the pause between probes while the routers' reports suggest that a router is lost or has returned.
	probeInterval = 500 * time.Millisecond
)

// Reconciler keeps the unreachable routers of each WampCluster out of the endpoints of its client Service.
type Reconciler struct {
	// Client reads from the cache; Live reads Secrets from the API server.
	Client client.Client
	Live   client.Reader
	// Namespaces tracks which namespaces are managed by other operator installations.
	Namespaces *ownership.Namespaces
	// Routers configures the connections to the routers' admin ports.
	Routers routerstate.Options
	// Node is the node of this operator's pod, or "" if that is unknown.
	Node string

	watcher *routerstate.Watcher
	prober  prober

	mu     sync.Mutex
	tokens map[types.NamespacedName]token
}

// token caches the admin token of the WampCluster with the UID owner.
type token struct {
	owner types.UID
	value string
	read  time.Time
}

// Reconcile watches the routers of one WampCluster. If a router seems to be lost or to have returned, it probes all routers
// and updates their pods' Ready conditions.
func (r *Reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	name := request.NamespacedName
	cluster := &v1alpha1.WampCluster{}
	err := r.Client.Get(ctx, name, cluster)
	if client.IgnoreNotFound(err) != nil {
		return ctrl.Result{}, fmt.Errorf("reading WampCluster %s: %w", name, err)
	}
	if err != nil || !cluster.DeletionTimestamp.IsZero() || cluster.Spec.Paused {
		r.forget(name)
		return ctrl.Result{}, nil
	}
	pods, err := r.runningPods(ctx, name)
	if err != nil {
		return ctrl.Result{}, err
	}
	if len(pods) < 2 && !slices.ContainsFunc(pods, IsMarkedLost) {
		r.forget(name)
		return ctrl.Result{}, nil
	}
	otherOperator, err := r.Namespaces.Owner(ctx, name.Namespace)
	if err != nil {
		return ctrl.Result{}, err
	}
	if otherOperator != "" {
		r.forget(name)
		return ctrl.Result{RequeueAfter: resync}, nil
	}

	prober := r.prober
	prober.token, err = r.adminToken(ctx, cluster)
	if err != nil {
		return ctrl.Result{}, err
	}
	if prober.token == "" {
		return ctrl.Result{RequeueAfter: 5 * time.Second}, nil // the leading operator has not created or adopted the token's Secret yet
	}
	targets := make([]routerstate.Target, len(pods))
	for i, pod := range pods {
		targets[i] = target(pod)
	}
	r.watcher.Watch(name, targets, prober.token)
	if !needsProbe(pods, r.watcher.View(name)) {
		return ctrl.Result{RequeueAfter: resync}, nil
	}

	err = r.updatePods(ctx, name, prober.probe(ctx, pods))
	if err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
		return ctrl.Result{}, err
	}
	return ctrl.Result{RequeueAfter: probeInterval}, nil
}

// updatePods removes lost routers from the Service and adds returned routers, according to the probe's answers. It reads the
// pods again, because they may have changed during the probe.
func (r *Reconciler) updatePods(ctx context.Context, name types.NamespacedName, answers map[types.UID]probeResult) error {
	pods, err := r.runningPods(ctx, name)
	if err != nil {
		return err
	}
	log := ctrl.LoggerFrom(ctx)
	changes := decide(pods, answers, r.Node)
	if len(changes.lost) > 0 {
		err := markLost(ctx, r.Client, changes)
		if err != nil {
			return err
		}
	}
	for _, pod := range changes.lost {
		log.Info("took an unreachable router out of the Service", "pod", pod.Name, "node", pod.Spec.NodeName)
	}
	for _, pod := range changes.toReadmit {
		err := markReady(ctx, r.Client, pod)
		if err != nil {
			return err
		}
		log.Info("put a router back into the Service", "pod", pod.Name, "node", pod.Spec.NodeName)
	}
	for _, pod := range changes.clearWasUnreachable {
		err := removeWasUnreachable(ctx, r.Client, pod)
		if err != nil {
			return err
		}
	}
	return nil
}

// runningPods returns the router pods that run and are not being deleted, sorted by name.
func (r *Reconciler) runningPods(ctx context.Context, name types.NamespacedName) ([]*corev1.Pod, error) {
	var list corev1.PodList
	err := r.Client.List(ctx, &list, client.InNamespace(name.Namespace), client.MatchingLabels(resource.Selector(name.Name)))
	if err != nil {
		return nil, fmt.Errorf("listing pods: %w", err)
	}
	var pods []*corev1.Pod
	for i := range list.Items {
		pod := &list.Items[i]
		if pod.Status.Phase == corev1.PodRunning && pod.Status.PodIP != "" && pod.DeletionTimestamp.IsZero() {
			pods = append(pods, pod)
		}
	}
	slices.SortFunc(pods, func(a, b *corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return pods, nil
}

// adminToken returns the token of the routers' admin port. It is empty if the cluster has never owned such a Secret.
func (r *Reconciler) adminToken(ctx context.Context, cluster *v1alpha1.WampCluster) (string, error) {
	name := client.ObjectKeyFromObject(cluster)
	r.mu.Lock()
	known := r.tokens[name]
	r.mu.Unlock()
	if known.owner != cluster.UID {
		known = token{owner: cluster.UID}
	}
	if known.value != "" && time.Since(known.read) < resync {
		return known.value, nil
	}
	secret := &corev1.Secret{}
	secretName := types.NamespacedName{Namespace: name.Namespace, Name: resource.AdminSecretName(name.Name)}
	err := r.Live.Get(ctx, secretName, secret)
	if client.IgnoreNotFound(err) != nil {
		return "", fmt.Errorf("reading Secret %s: %w", secretName, err)
	}
	if err == nil && metav1.IsControlledBy(secret, cluster) {
		known.value = string(secret.Data[resource.AdminToken])
	}
	known.read = time.Now()
	r.mu.Lock()
	r.tokens[name] = known
	r.mu.Unlock()
	return known.value, nil
}

func (r *Reconciler) forget(name types.NamespacedName) {
	r.watcher.Forget(name)
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.tokens, name)
}

// SetupWithManager registers the controller with mgr. It runs in every operator pod, not only in the leader.
func (r *Reconciler) SetupWithManager(mgr ctrl.Manager, options controller.Options) error {
	routers := r.Routers
	if routers.URL == nil {
		routers.URL = routerstate.StateURL
	}
	routers.URL = withoutProcedures(routers.URL)
	routers.Log = logr.Discard() // the WampCluster controller's watcher already logs broken streams
	r.watcher = routerstate.New(routers)
	r.prober = prober{
		client: cmp.Or(routers.Client, &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}),
		url:    routers.URL,
	}
	r.tokens = map[types.NamespacedName]token{}
	err := mgr.Add(withoutLeaderElection{r.watcher})
	if err != nil {
		return err
	}
	options.NeedLeaderElection = new(false)
	options.EnableWarmup = nil
	return ctrl.NewControllerManagedBy(mgr).
		Named("lostrouters").
		WithOptions(options).
		For(&v1alpha1.WampCluster{}, builder.WithPredicates(predicate.GenerationChangedPredicate{})).
		Watches(&corev1.Pod{}, handler.EnqueueRequestsFromMapFunc(clusterOfPod)).
		WatchesRawSource(source.Func(r.subscribe)).
		Complete(r)
}

// subscribe enqueues a WampCluster when one of its routers reports a change. Frequent registrations cause many reports per
// second, so they are batched for 50 ms.
func (r *Reconciler) subscribe(_ context.Context, queue workqueue.TypedRateLimitingInterface[ctrl.Request]) error {
	r.watcher.Subscribe(func(change routerstate.Change) {
		queue.AddAfter(ctrl.Request{NamespacedName: change.Cluster}, 50*time.Millisecond)
	})
	return nil
}

func clusterOfPod(_ context.Context, pod client.Object) []ctrl.Request {
	name := pod.GetLabels()[resource.LabelCluster]
	if name == "" {
		return nil
	}
	return []ctrl.Request{{Namespace: pod.GetNamespace(), Name: name}}
}

// withoutLeaderElection runs a Watcher without leader election.
type withoutLeaderElection struct{ *routerstate.Watcher }

// NeedLeaderElection implements manager.LeaderElectionRunnable.
func (withoutLeaderElection) NeedLeaderElection() bool { return false }

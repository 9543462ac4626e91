package envtest

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// fakeKubernetes fakes the components that envtest lacks: the garbage collector, the StatefulSet and PodDisruptionBudget
// controllers, and kubelets whose pods are ready at once. Its routers are connected to each other, serve the mounted snapshot,
// and each have a callee for every URI in uris.
type fakeKubernetes struct {
	*fixture
	uris []string
	stop func()
	// slow imitates a kubelet that rarely syncs: a pod's volumes are refreshed only when the pod is new or its annotations change.
	slow    bool
	mounted map[types.UID]mount
	// seen is the namespace's change count at the last full step. skipped is the number of steps that were skipped since then.
	seen    int64
	skipped int
}

// stepInterval is the pause between two steps of the fake Kubernetes.
const stepInterval = 100 * time.Millisecond

// mount records the snapshot hash and the keys that a router has mounted, and the annotations of its pod at that time.
type mount struct {
	annotations, hash string
	keys              []string
}

// startKubernetes runs a fake Kubernetes until the test ends or stop is called.
func (fx *fixture) startKubernetes(uris ...string) *fakeKubernetes {
	k := &fakeKubernetes{fixture: fx, uris: uris}
	k.start()
	return k
}

// start runs the fake Kubernetes until the test ends or stop is called.
func (k *fakeKubernetes) start() {
	fx := k.fixture
	ctx, cancel := context.WithCancel(fx.ctx)
	k.seen = -1
	k.mounted = map[types.UID]mount{}
	var running sync.WaitGroup
	running.Go(func() {
		for ctx.Err() == nil {
			if err := k.step(ctx); err != nil && ctx.Err() == nil {
				fx.t.Errorf("a step of the fake Kubernetes failed: %v", err)
				return
			}
			fx.steps.Add(1)
			select {
			case <-ctx.Done():
			case <-time.After(stepInterval):
			}
		}
	})
	k.stop = func() { cancel(); running.Wait() }
	fx.t.Cleanup(k.stop)
}

func (k *fakeKubernetes) step(ctx context.Context) error {
	// Skip the step if no object has changed. Still run every tenth step, because the routers' state changes outside the API server.
	now := changesIn(k.namespace).Load()
	if now == k.seen && k.skipped < 9 {
		k.skipped++
		// A skipped step still makes a request, so that the step counter slows down when the API server does.
		return admin.Get(ctx, client.ObjectKey{Name: k.namespace}, &corev1.Namespace{})
	}
	k.seen, k.skipped = now, 0
	if err := k.collect(ctx); err != nil {
		return err
	}
	sets := &appsv1.StatefulSetList{}
	if err := admin.List(ctx, sets, client.InNamespace(k.namespace)); err != nil {
		return err
	}
	for i := range sets.Items {
		pods, err := k.roll(ctx, &sets.Items[i])
		if err == nil {
			err = k.budget(ctx, &sets.Items[i], pods)
		}
		// Ignore errors that a concurrent write has caused. The next step sees the result of that write.
		if err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) && !apierrors.IsAlreadyExists(err) {
			return err
		}
		k.run(ctx, sets.Items[i].Name, pods)
	}
	return nil
}

// collect deletes the objects whose owner no longer exists.
func (k *fakeKubernetes) collect(ctx context.Context) error {
	alive := map[types.UID]bool{}
	// Owners are listed after their dependents, so that an object created in between is not mistaken for an orphan.
	var owned []client.Object
	for _, list := range append(ownedLists(), &corev1.PodList{}) {
		if err := cached.List(ctx, list, client.InNamespace(k.namespace)); err != nil {
			return err
		}
		owned = append(owned, items(list)...)
	}
	for _, list := range []client.ObjectList{&v1alpha1.WampClusterList{}, &appsv1.StatefulSetList{}} {
		if err := admin.List(ctx, list, client.InNamespace(k.namespace)); err != nil {
			return err
		}
		for _, o := range items(list) {
			alive[o.GetUID()] = true
		}
	}
	for _, o := range owned {
		owner := metav1.GetControllerOf(o)
		if owner == nil || alive[owner.UID] {
			continue
		}
		uid := o.GetUID()
		err := admin.Delete(ctx, o, client.Preconditions{UID: &uid}, client.GracePeriodSeconds(0))
		if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			return err
		}
	}
	return nil
}

// roll creates and deletes pods to match a StatefulSet, as the StatefulSet controller does.
func (k *fakeKubernetes) roll(ctx context.Context, set *appsv1.StatefulSet) ([]corev1.Pod, error) {
	template, err := json.Marshal(set.Spec.Template)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(template)
	revision := set.Name + "-" + hex.EncodeToString(sum[:5])
	var list corev1.PodList
	if err := admin.List(ctx, &list, client.InNamespace(k.namespace), client.MatchingLabels(resource.Selector(set.Name))); err != nil {
		return nil, err
	}
	there, outdated := map[int]bool{}, (*corev1.Pod)(nil)
	var pods []corev1.Pod
	for i := range list.Items {
		pod := &list.Items[i]
		ordinal, err := strconv.Atoi(strings.TrimPrefix(pod.Name, set.Name+"-"))
		if err != nil {
			return nil, err
		}
		if int32(ordinal) >= *set.Spec.Replicas {
			return nil, admin.Delete(ctx, pod, client.GracePeriodSeconds(0))
		}
		there[ordinal], pods = true, append(pods, *pod)
		if pod.Labels[appsv1.StatefulSetRevisionLabel] != revision {
			outdated = pod
		}
	}
	for ordinal := range int(*set.Spec.Replicas) {
		if !there[ordinal] {
			pod, err := k.pod(ctx, set, ordinal, revision)
			if err != nil {
				return nil, err
			}
			pods = append(pods, *pod)
		}
	}
	if outdated != nil && set.Spec.UpdateStrategy.Type == appsv1.RollingUpdateStatefulSetStrategyType {
		return nil, admin.Delete(ctx, outdated, client.GracePeriodSeconds(0))
	}
	before := set.Status.DeepCopy()
	set.Status.ObservedGeneration, set.Status.UpdateRevision = set.Generation, revision
	set.Status.Replicas, set.Status.ReadyReplicas = int32(len(pods)), int32(len(pods))
	set.Status.UpdatedReplicas = 0
	for i := range pods {
		if pods[i].Labels[appsv1.StatefulSetRevisionLabel] == revision {
			set.Status.UpdatedReplicas++
		}
	}
	if reflect.DeepEqual(before, &set.Status) {
		return pods, nil
	}
	return pods, admin.Status().Update(ctx, set)
}

// pod creates a running and ready pod of a StatefulSet.
func (k *fakeKubernetes) pod(ctx context.Context, set *appsv1.StatefulSet, ordinal int, revision string) (*corev1.Pod, error) {
	pod := &corev1.Pod{
		Name: fmt.Sprintf("%s-%d", set.Name, ordinal), Namespace: set.Namespace,
		Labels: set.Spec.Template.DeepCopy().Labels, Annotations: set.Spec.Template.DeepCopy().Annotations,
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("StatefulSet"))}, Spec: set.Spec.Template.Spec}
	pod.Labels[appsv1.StatefulSetRevisionLabel] = revision
	if k.nodeOf != nil {
		pod.Spec.NodeName = k.nodeOf(pod.Name)
		pod.Spec.TerminationGracePeriodSeconds = new(int64(0)) // there is no kubelet to complete a graceful deletion
	}
	if err := admin.Create(ctx, pod); err != nil {
		return nil, err
	}
	created := pod.DeepCopy()
	pod.Status = corev1.PodStatus{
		Phase: corev1.PodRunning, PodIP: "127.0.0.1", PodIPs: []corev1.PodIP{{IP: "127.0.0.1"}},
		Conditions:        []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		ContainerStatuses: []corev1.ContainerStatus{{Name: resource.ContainerName, Image: pod.Spec.Containers[0].Image, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}},
	}
	if strings.HasSuffix(pod.Spec.Containers[0].Image, brokenImage) {
		pod.Status = corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{{
			Name: resource.ContainerName, Image: brokenImage,
			State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "not found"}},
		}}}
	}
	// The operator may have annotated the pod already. An update would then conflict, and leave the pod pending for ever.
	return pod, admin.Status().Patch(ctx, pod, client.MergeFrom(created))
}

// brokenImage is an image that cannot be pulled.
const brokenImage = "example.com/wamp-router:missing"

// budget updates the status of the PodDisruptionBudget so that it allows one eviction.
func (k *fakeKubernetes) budget(ctx context.Context, set *appsv1.StatefulSet, pods []corev1.Pod) error {
	budget := &policyv1.PodDisruptionBudget{}
	if err := admin.Get(ctx, k.key(resource.PodDisruptionBudgetName(set.Name)), budget); err != nil {
		return err
	}
	before := budget.Status.DeepCopy()
	n := int32(len(pods))
	budget.Status.ObservedGeneration, budget.Status.DisruptedPods = budget.Generation, nil
	budget.Status.ExpectedPods, budget.Status.CurrentHealthy, budget.Status.DesiredHealthy = n, n, max(0, n-1)
	budget.Status.DisruptionsAllowed = min(1, n)
	if reflect.DeepEqual(before, &budget.Status) {
		return nil
	}
	return admin.Status().Update(ctx, budget)
}

// run makes the routers in the pods report their mounted snapshot, their keys and their members.
func (k *fakeKubernetes) run(_ context.Context, cluster string, pods []corev1.Pod) {
	var names []string
	for i := range pods {
		names = append(names, pods[i].Name)
	}
	slices.Sort(names)
	token := &corev1.Secret{}
	if err := admin.Get(k.ctx, k.key(resource.AdminSecretName(cluster)), token); err != nil && !apierrors.IsNotFound(err) && !errors.Is(err, context.Canceled) {
		k.t.Errorf("reading the token: %v", err)
	}
	hash, keys := k.snapshot(cluster), k.gossipKeys(cluster)
	for i := range pods {
		hash, keys := k.refresh(&pods[i], hash, keys)
		f := k.routers.of(pods[i].Name)
		f.mu.Lock()
		f.token = string(token.Data[resource.AdminToken])
		next := f.state
		next.Members, next.ListHash = names, strings.Join(names, " ")
		if hash != "" {
			next.Documents.Hash = hash
		}
		if keys != nil {
			next.Keys = keys
		}
		news := !reflect.DeepEqual(next, f.state)
		f.mu.Unlock()
		if !news {
			continue
		}
		for _, uri := range k.uris {
			f.register(k.calleesOf(cluster, uri, names))
		}
		f.report(func(s *v1alpha1.RouterReplicaState) { *s = next })
	}
}

// refresh returns the snapshot hash and the keys that a pod has mounted, given the published ones.
func (k *fakeKubernetes) refresh(pod *corev1.Pod, hash string, keys []string) (string, []string) {
	if !k.slow {
		return hash, keys
	}
	annotations := fmt.Sprint(pod.Annotations)
	if m, known := k.mounted[pod.UID]; known && m.annotations == annotations || hash == "" {
		return m.hash, m.keys
	}
	k.mounted[pod.UID] = mount{annotations, hash, keys}
	return hash, keys
}

// calleesOf returns the state that a cluster's routers report for uri. Either every router has a callee, or none has.
func (fx *fixture) calleesOf(cluster, uri string, routers []string) v1alpha1.RouterProcedureState {
	if _, gone := fx.gone.Load(cluster + " " + uri); gone {
		routers = nil
	}
	return callees(uri, v1alpha1.InvokeFirst, routers...)
}

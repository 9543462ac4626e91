package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/internal/apierror"
	"github.com/wamp-operator/wamp-operator/controllers/internal/lostrouters"
	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/ssa"
)

// roomWait is the pause between two searches for the room of a router's successor.
const roomWait = 15 * time.Second

// roomTimeout bounds one such search. The API server waits 10 s for a silent webhook by default. Only its answer after
// that shows whether pods can be created without the webhook.
const roomTimeout = 15 * time.Second

// rollout is what is remembered of the replacement of pods between passes; an operator that has
// forgotten it decides the same a little later.
type rollout struct {
	// agreed names the runs of the routers that have all held the same lists at one moment. Lists
	// that change all the time are hardly ever seen equal; it is enough that they were once.
	agreed string
	// stopped are pods that were told to stop: the cache may not show it yet.
	stopped map[types.UID]bool
	// refused is since when the PodDisruptionBudget refuses an eviction: it learns of a router that is
	// ready a moment after the operator.
	refused time.Time
	// room is the last search of updateObstacle.
	room roomSearch
	// yielding lasts while no other WampCluster tries the default image.
	yielding spell
	// outage lasts while there are pods and none is ready. The replacement of a pod restarts it.
	outage spell
	// held measures how long one cause has blocked the routers, which decides when the WampCluster is Stalled.
	// heldBy identifies that cause; see timeHold.
	held   spell
	heldBy string
}

// disableRollingUpdate makes an existing StatefulSet leave the replacement of pods to the operator. Server-side
// apply does not do it: the parameters of the other strategy have no owner who could give them up.
func (r *Reconciler) disableRollingUpdate(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || set.Spec.UpdateStrategy.RollingUpdate == nil || !metav1.IsControlledBy(set, s.cluster) {
		return err
	}
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}`))
	if err := r.Client.Patch(ctx, set.DeepCopy(), patch, client.FieldOwner(ssa.FieldOwner)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("setting the update strategy of StatefulSet %s: %w", set.Name, err)
	}
	return nil
}

// statefulSet reads the StatefulSet from the cache; nil when there is none.
func (r *Reconciler) statefulSet(ctx context.Context, s *scope) (*appsv1.StatefulSet, error) {
	set := &appsv1.StatefulSet{}
	name := types.NamespacedName{Namespace: s.name.Namespace, Name: resource.StatefulSetName(s.name.Name)}
	if err := r.Client.Get(ctx, name, set); err != nil {
		if apierrors.IsNotFound(err) {
			return nil, nil
		}
		return nil, fmt.Errorf("reading StatefulSet %s: %w", name, err)
	}
	return set, nil
}

// latestStatefulSet is like statefulSet, and reads from the API server if the cache is stale.
func (r *Reconciler) latestStatefulSet(ctx context.Context, s *scope) (*appsv1.StatefulSet, error) {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !s.isStale(set) {
		return set, err
	}
	live := &appsv1.StatefulSet{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(set), live); err != nil {
		return nil, fmt.Errorf("reading StatefulSet %s: %w", set.Name, err)
	}
	return live, nil
}

// isStale reports whether a StatefulSet from the cache lacks what this operator has applied.
func (s *scope) isStale(set *appsv1.StatefulSet) bool {
	return set.UID == s.memory.appliedUID && set.Generation < s.memory.appliedGeneration
}

// unobserved reports whether Kubernetes has still to look at the StatefulSet: which pods are of its template
// is not known then.
func unobserved(set *appsv1.StatefulSet) bool { return set.Status.ObservedGeneration < set.Generation }

// replacePods decides what becomes of the pods of an older template, and does it.
func (r *Reconciler) replacePods(ctx context.Context, s *scope) error {
	set, err := r.statefulSet(ctx, s)
	if err != nil || set == nil || !metav1.IsControlledBy(set, s.cluster) || unobserved(set) {
		return err
	}
	view := r.rolloutView(s, set)
	s.decision = decide(view)
	if s.decision.action == actionNone || s.decision.action == actionWait {
		return nil
	}
	pod := &s.pods[slices.IndexFunc(s.pods, func(pod corev1.Pod) bool { return pod.UID == s.decision.uid })]
	untried, err := r.isUntried(ctx, s, set)
	if err != nil {
		return err
	}
	beginsTrial := untried && s.decision.conditional && isReady(pod)
	if beginsTrial {
		r.trials.turn.Lock()
		defer r.trials.turn.Unlock()
	}
	if untried && s.decision.conditional {
		view.trial, err = r.awaitedTrial(ctx, s)
		if err != nil {
			return err
		}
		s.decision = decide(view)
	}
	if s.decision.conditional {
		view.obstacle = r.updateObstacle(ctx, s, set, pod)
		s.decision = decide(view)
	}
	if s.decision.action == actionWait {
		s.requeueAfter(r.recheckAfter(s))
		return nil
	}
	err = r.replace(ctx, s, set, pod)
	if err != nil || !beginsTrial || !s.memory.rollout.stopped[pod.UID] {
		return err
	}
	r.trials.begin(s.cluster.UID, s.now)
	return r.recordImages(ctx, s)
}

// recheckAfter returns when to check a trial or a dry run that holds the update. No watch reports their end.
func (r *Reconciler) recheckAfter(s *scope) time.Duration {
	switch s.decision.reason {
	case reasonImageTrial:
		return trialWait
	case reasonImageTrialFailed:
		return failedTrialWait
	}
	return max(settle, roomWait-r.Now().Sub(s.memory.rollout.room.at))
}

// replace replaces a pod, if the cache has shown the latest template.
func (r *Reconciler) replace(ctx context.Context, s *scope, set *appsv1.StatefulSet, pod *corev1.Pod) error {
	// The cache may show a template of a moment ago, and a pod would be replaced for nothing.
	live := &appsv1.StatefulSet{}
	if err := r.Live.Get(ctx, client.ObjectKeyFromObject(set), live); err != nil {
		return client.IgnoreNotFound(err)
	}
	if live.UID != set.UID || live.Generation != set.Generation || live.Status.UpdateRevision != set.Status.UpdateRevision {
		s.requeueAfter(settle)
		return nil
	}
	err := r.act(ctx, s, pod, isForced(s, set))
	if s.decision.reason == ReasonDisruptionBudget {
		s.decision.message += " " + forceAdvice(s, set)
	}
	return err
}

// updateObstacle returns why a router would lose its place. If that cannot be found out, the update goes on.
func (r *Reconciler) updateObstacle(ctx context.Context, s *scope, set *appsv1.StatefulSet, router *corev1.Pod) placement.Obstacle {
	last := &s.memory.rollout.room
	subject := string(router.UID) + " " + set.Status.UpdateRevision
	if last.subject == subject && s.now.Sub(last.at) < roomWait {
		return last.obstacle
	}
	bounded, cancel := context.WithTimeout(ctx, roomTimeout)
	defer cancel()
	var obstacle placement.Obstacle
	nodes, err := r.nodes.ByName(bounded)
	if err == nil {
		obstacle, err = placement.UpdateObstacle(bounded, r.uncached(), set, router, nodes)
	}
	if err != nil && apierror.Classify(err) != apierror.Forbidden {
		ctrl.LoggerFrom(ctx).Error(err, "checking the room for a router's successor", "pod", router.Name)
	}
	// A search that the end of ctx has cut short finds no obstacle. It is not cached, or the next pass would stop the router
	// without a check. This pass cannot stop it, since its requests fail too.
	if ctx.Err() == nil {
		*last = roomSearch{subject: subject, at: r.Now(), obstacle: obstacle}
	}
	return obstacle
}

// uncached returns a client that reads from the API server.
func (r *Reconciler) uncached() placement.API {
	return struct {
		client.Reader
		client.Writer
	}{r.Live, r.Client}
}

// act does what was decided about a pod. With force, a pod is deleted if PodDisruptionBudgets prevent its eviction. Its
// router drains in both cases.
func (r *Reconciler) act(ctx context.Context, s *scope, pod *corev1.Pod, force bool) error {
	d := s.decision
	var wait *decision
	var err error
	if d.action == actionDrain {
		wait, err = r.evict(ctx, s, pod)
	}
	// A budget also refuses for a moment after the previous router has become ready, and that is no reason for force.
	if wait != nil && (!force || wait.ordinary()) {
		s.decision = *wait
		s.requeueAfter(budgetWait)
		return nil
	}
	if d.action == actionRemove || wait != nil {
		err = r.Client.Delete(ctx, pod.DeepCopy(), client.Preconditions{UID: &pod.UID})
	}
	switch {
	case apierrors.IsNotFound(err), apierror.Classify(err) == apierror.Conflict:
		s.requeueAfter(settle) // it is gone, or another pod has its name
		return nil
	case err != nil:
		return fmt.Errorf("replacing pod %s (%s): %w", pod.Name, d.action, err)
	}
	s.memory.rollout.stopped[pod.UID], s.memory.rollout.refused = true, time.Time{}
	s.memory.rollout.outage.reset()
	ctrl.LoggerFrom(ctx).Info("replacing pod", "pod", pod.Name, "action", string(d.action), "reason", d.message)
	s.recordEvent(pod, d.reason, verbs[d.action], d.message)
	if d.action == actionRemove {
		s.requeueAfter(settle) // there may be more of them, and they do not wait for one another
	}
	return nil
}

// verbs are the actions of events.
var verbs = map[action]string{actionDrain: "Drain", actionRemove: "Remove"}

// rolloutView gathers what is decided from.
func (r *Reconciler) rolloutView(s *scope, set *appsv1.StatefulSet) rolloutView {
	m := &s.memory.rollout
	v := rolloutView{
		desired:  int(sizeOf(set)),
		scaling:  scalingWait(s),
		majority: s.cluster.Spec.PartitionPolicy == v1alpha1.PartitionMajority,
		rotation: s.rotation,
		files:    s.files,
		set:      set.Name,
		refusal:  s.refusal,
		rejected: s.memory.rejected,

		forced:       isForced(s, set),
		forceAdvice:  forceAdvice(s, set),
		defaultImage: r.Image,
		longOutage:   s.longOutage,
	}
	if s.lacksIssuedCertificate && listenerSourcesOf(&set.Spec.Template.Spec).certificate == listenerSourcesOf(&r.desiredTemplate(s).Spec).certificate {
		v.files = s.certificate
	}
	stopped := map[types.UID]bool{}
	for i := range s.pods {
		pod := &s.pods[i]
		if m.stopped[pod.UID] {
			stopped[pod.UID] = true
		}
		v.pods = append(v.pods, rolloutPodOf(s, set, pod, stopped[pod.UID]))
	}
	m.stopped = stopped
	v.disagreement = s.disagreement()
	if runs := runsOf(s.view); v.disagreement == "" {
		m.agreed = runs
	} else if lasting := s.patiently(v.disagreement); lasting != "" || m.agreed == runs {
		v.disagreement, v.lasting = lasting, lasting != ""
	}
	return v
}

func rolloutPodOf(s *scope, set *appsv1.StatefulSet, pod *corev1.Pod, stopped bool) rolloutPod {
	text, _ := trouble(pod)
	replica := s.view.Replicas[pod.Name]
	p := rolloutPod{
		name:     pod.Name,
		uid:      pod.UID,
		outdated: isOutdated(set, pod),
		surplus:  surplus(s, pod, sizeOf(set)),
		stopping: stopped || !pod.DeletionTimestamp.IsZero(),
		ready:    isReady(pod),
		running:  routerRuns(pod),
		hasRun:   routerHasRun(pod),
		marked:   lostrouters.Marked(pod) && !isLostToMostNodes(s, pod),
		trouble:  text,
		heard:    replica.Believed && replica.State != nil,
		unheard:  strings.TrimRight(replica.Trouble, "."),
	}
	if p.heard {
		p.current = s.memory.compiled.TooLarge() || replica.State.Documents.Hash == s.memory.compiled.Hash
		p.refused = strings.TrimRight(replica.State.Documents.Error, ".")
		p.keyless = len(replica.State.Keys) == 0
	}
	return p
}

// routerHasRun reports whether a pod's router has been started, and its kubelet would start it again. Such a pod is
// Pending while a sidecar waits, or while init containers run again after a reboot.
func routerHasRun(pod *corev1.Pod) bool {
	router := routerStatus(pod)
	started := router.State.Running != nil || router.State.Terminated != nil || router.LastTerminationState.Terminated != nil
	return pod.Status.Phase == corev1.PodRunning || pod.Status.Phase == corev1.PodPending && started
}

// isOutdated reports whether a pod is of an older template than the StatefulSet's.
func isOutdated(set *appsv1.StatefulSet, pod *corev1.Pod) bool {
	return set.Status.UpdateRevision != "" && pod.Labels[appsv1.StatefulSetRevisionLabel] != set.Status.UpdateRevision
}

// surplus reports whether a StatefulSet of a size does not have a pod.
func surplus(s *scope, pod *corev1.Pod, size int32) bool {
	number, own := ordinal(s, pod)
	return !own || number >= int(size)
}

// runsOf names the runs of the routers that clients may be connected to.
func runsOf(view routerstate.View) string {
	var runs []string
	for _, replica := range view.Replicas {
		if replica.Serving() {
			runs = append(runs, replica.State.Member)
		}
	}
	slices.Sort(runs)
	return strings.Join(runs, " ")
}

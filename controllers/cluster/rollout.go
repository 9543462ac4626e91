package cluster

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/internal/placement"
	"github.com/wamp-operator/wamp-operator/controllers/internal/trial"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// Reasons of what the replacement of pods waits for. The first four, and those of the condition Programmed
// that say that something takes a moment, are the ordinary course of things; the others are the reason of
// the condition Progressing as long as they last.
const (
	ReasonRouterStopping   = "RouterStopping"
	ReasonPodMissing       = "PodMissing"
	ReasonRouterStarting   = "RouterStarting"
	ReasonRoutersSettling  = "RoutersSettling"
	ReasonRouterBroken     = "RouterBroken"
	ReasonRouterNotHeard   = "RouterNotHeard"
	ReasonListsDiffer      = "ListsDiffer"
	ReasonMajorityAtRisk   = "MajorityAtRisk"
	ReasonDisruptionBudget = "DisruptionBudget"
	// ReasonDraining and ReasonRemoving are the reasons of what is done.
	ReasonDraining = "DrainingRouter"
	ReasonRemoving = "RemovingPod"
)

// reasonNoRoom is the reason of the condition Progressing while the next router would lose its place.
const reasonNoRoom = "NoRoom"

// action is what is to be done about the pods of an older template.
type action string

const (
	// actionNone: every pod is of the template.
	actionNone action = ""
	// actionWait: nothing, until what the reason says is over.
	actionWait action = "wait"
	// actionDrain: evict a router that serves. The PodDisruptionBudget is kept, and the router, which is
	// told to stop, drains itself.
	actionDrain action = "drain"
	// actionRemove: delete a pod that serves nobody.
	actionRemove action = "remove"
)

// decision is what becomes of the pods of an older template, and why.
type decision struct {
	action          action
	pod             string
	uid             types.UID
	reason, message string
	// lasting reports that only a person can end the wait.
	lasting bool
	// conditional reports that a trial or a dry run can still turn this stop of a pod into a wait.
	conditional bool
}

// ordinary reports whether there is nothing in it that people have to know.
func (d decision) ordinary() bool {
	switch d.reason {
	case ReasonRouterBroken, ReasonRouterNotHeard, ReasonSnapshotRefused, ReasonListsDiffer, ReasonReplacingKey,
		ReasonMajorityAtRisk, ReasonDisruptionBudget, reasonNoRoom, ReasonCertificateMissing, ReasonCertificateInvalid,
		reasonImageTrial, reasonImageTrialFailed:
		return false
	}
	return true
}

// rolloutView is what is decided from; nothing in it is read again.
type rolloutView struct {
	// desired is the size of the StatefulSet, and scaling what its next change waits for.
	desired int
	scaling decision
	// majority: the policy for partitions is Majority.
	majority bool
	// pods in the order of their numbers.
	pods []rolloutPod
	// disagreement is what the routers do not agree about, and rotation how far the replacement of the
	// gossip key is; both are empty when there is nothing to wait for.
	disagreement, rotation string
	// lasting: they have not agreed for a while.
	lasting bool
	// set is the name of the StatefulSet, and refusal why Kubernetes makes no pod of it.
	set, refusal string
	// rejected is the pod of the new template that kubelets reject, or nil.
	rejected *rejectedPod
	// files is what keeps a router that starts from using what the port for clients is made of.
	files *conditions.State
	// forced reports that the user has ordered this update to go on. forceAdvice is the sentence that explains how.
	forced      bool
	forceAdvice string
	// longOutage reports that no router has been ready, and no pod has been replaced, for stallTimeout.
	longOutage bool

	// The facts below cost requests, so they are read only after a conditional decision. They can hold the pod of that
	// decision, and never select another one.

	// trial is the WampCluster that tries defaultImage first, or nil.
	trial        *trial.Cluster
	defaultImage string
	// obstacle is the result of the dry run for the pod's successor.
	obstacle placement.Obstacle
}

// rolloutPod is one router pod.
type rolloutPod struct {
	name string
	uid  types.UID
	// outdated: of an older template. surplus: the StatefulSet removes it, there are to be fewer.
	outdated, surplus bool
	// stopping: it is being deleted. ready: clients are sent to it. running: a router runs in it, whether it
	// is ready or not.
	stopping, ready, running bool
	// hasRun reports that its router has been started, and that its kubelet would start it again.
	hasRun bool
	// marked reports that it is unready only because an operator does not reach it, and that operator may be cut off.
	marked bool
	// trouble is why it does not get ready, where a person has to look at it.
	trouble string
	// heard: the operator reads the state of its router; unheard is why it does not.
	heard   bool
	unheard string
	// current: it serves the snapshot that is published; refused is why it does not take it.
	current bool
	refused string
	// keyless: it is heard and reports no keys of gossip, as an older router.
	keyless bool
}

// decide returns the next step of an update, and is the only function that allows stopping a pod for one.
//
// At most one ready router is stopped at a time, and only when the new routers are as good as their predecessors. An
// unready pod does not wait for other routers, so that a corrected template takes effect. But if its router has run, it
// may be back in a second, so the pod stays while its successor is known not to start.
func decide(v rolloutView) decision {
	var outdated, updated, serving []rolloutPod
	var stopping *rolloutPod
	present := 0
	for i, p := range v.pods {
		switch {
		case p.stopping:
			stopping = &v.pods[i]
			continue
		case p.surplus:
			continue
		case p.outdated:
			outdated = append(outdated, p)
		default:
			updated = append(updated, p)
		}
		present++
		if p.ready {
			serving = append(serving, p)
		}
	}
	if len(outdated) == 0 {
		return decision{}
	}
	broken := unready(updated, func(p rolloutPod) bool { return p.trouble != "" })
	if v.rejected != nil {
		broken = &rolloutPod{name: v.rejected.name, trouble: v.rejected.trouble}
	}
	// A pod that has never run goes first, since it cannot be held.
	neverRan := unready(outdated, func(p rolloutPod) bool { return !p.running && !p.hasRun })
	betweenRuns := unready(outdated, func(p rolloutPod) bool { return !p.running })
	if p := cmp.Or(neverRan, betweenRuns); p != nil && broken == nil {
		return v.unlessHeld(*p, p.act(actionRemove, ReasonRemoving, "Replacing pod %s: it is not running a router.", p.name))
	}
	if unusable(v.files) {
		return decision{action: actionWait, reason: v.files.Reason, message: v.files.Message}
	}
	marked := unready(outdated, func(p rolloutPod) bool { return p.marked })
	switch starting := unready(updated, nil); {
	case broken != nil:
		return broken.wait(ReasonRouterBroken,
			"Pod %s was replaced and is not ready: %s The other routers are not replaced until it is: correct the spec, or revert it.", broken.name, broken.trouble)
	case stopping != nil:
		return stopping.wait(ReasonRouterStopping, "%s is being stopped.", stopping.name)
	case present < v.desired:
		return decision{action: actionWait, reason: ReasonPodMissing, message: podsMissing(present, v.desired, v.set, v.refusal)}
	case starting != nil:
		return starting.wait(ReasonRouterStarting, "Pod %s was replaced and is starting: if this persists, see its log.", starting.name)
	case marked != nil:
		return marked.wait(ReasonRouterLost, "Router %s is unreachable.", marked.name)
	}
	if p := unready(outdated, nil); p != nil {
		return v.unlessHeld(*p, p.act(actionDrain, ReasonDraining, "Replacing pod %s: it is not ready.", p.name))
	}
	if hold := v.hold(outdated, updated, serving); hold != nil {
		return *hold
	}
	p := outdated[len(outdated)-1]
	return v.unlessHeld(p, p.act(actionDrain, ReasonDraining, "Replacing pod %s: its router is draining.", p.name))
}

// unlessHeld returns stop, or the decision to keep the pod because its successor might not start.
func (v rolloutView) unlessHeld(p rolloutPod, stop decision) decision {
	// Overriding a hold may cost the pod, so it is done only while no other pod is missing.
	mayOverride := v.hasAllPods()
	switch {
	case !p.ready && !p.hasRun, v.forced && mayOverride:
		return stop
	case unusable(v.files):
		return decision{action: actionWait, reason: v.files.Reason, message: v.files.Message}
	case v.trial != nil && (p.ready || v.trial.State == trial.Failed):
		return v.awaitTrial(p)
	case v.obstacle.Uncertain && v.longOutage && mayOverride:
		return stop
	case v.obstacle.Message != "":
		return v.awaitRoom(p)
	}
	stop.conditional = true
	return stop
}

// hasAllPods reports whether each pod of the StatefulSet exists and is not being stopped.
func (v rolloutView) hasAllPods() bool {
	present := 0
	for _, p := range v.pods {
		if !p.stopping && !p.surplus {
			present++
		}
	}
	return present >= v.desired
}

// awaitTrial returns the decision to keep a pod because of v.trial.
func (v rolloutView) awaitTrial(p rolloutPod) decision {
	if v.trial.State != trial.Failed {
		return p.wait(reasonImageTrial,
			"The update waits until WampCluster %s has tried the new default image %s on one router.", v.trial.Name, v.defaultImage)
	}
	wait := p.wait(reasonImageTrialFailed,
		"The new default image %s has failed in WampCluster %s: %s Provide a working image, or roll the operator back. %s",
		v.defaultImage, v.trial.Name, v.trial.Failure, v.forceAdvice)
	wait.lasting = true
	return wait
}

// awaitRoom returns the decision to keep a pod because of v.obstacle.
func (v rolloutView) awaitRoom(p rolloutPod) decision {
	wait := p.wait(reasonNoRoom, "%s", v.obstacle.Message)
	wait.lasting = !v.obstacle.Transient
	if v.obstacle.Uncertain && !v.forced {
		wait.message += " " + v.forceAdvice
	}
	return wait
}

// hold is what keeps a router that serves from being stopped, nil when nothing does.
func (v rolloutView) hold(outdated, updated, serving []rolloutPod) *decision {
	held := func(d decision) *decision { return &d }
	// Scaling goes first, unless it is blocked by something that new pods may correct.
	if v.scaling.action == actionWait && v.scaling.ordinary() {
		return &v.scaling
	}
	for _, p := range serving {
		switch {
		case p.heard:
		case p.unheard == "":
			return held(p.wait(ReasonNotHeardYet, "Router %s has not reported its state yet.", p.name))
		case rejectsToken(p.unheard):
			return held(p.wait(ReasonRouterNotHeard, lacksToken, p.name))
		default:
			return held(p.wait(ReasonRouterNotHeard,
				"The operator cannot read the state of router %s (%s), so it replaces no other router: allow it to connect to port %d of the router pods, or delete that pod.",
				p.name, p.unheard, resource.PortAdmin))
		}
	}
	for _, p := range updated {
		switch {
		case p.refused != "":
			return held(p.wait(ReasonSnapshotRefused,
				"Router %s was replaced and cannot load the snapshot (%s): use a router image of the operator's version.", p.name, p.refused))
		case !p.current:
			return held(p.wait(ReasonPending, "Router %s was replaced and does not serve the latest snapshot yet.", p.name))
		}
	}
	if v.disagreement != "" {
		reason := ReasonRoutersSettling
		if v.lasting {
			reason = ReasonListsDiffer
		}
		return &decision{action: actionWait, reason: reason, message: "The routers do not agree: " + v.disagreement}
	}
	// Routers that know nothing of keys are replaced, whatever is being done with keys: they are what it
	// waits for.
	if v.rotation != "" && !slices.ContainsFunc(outdated, func(p rolloutPod) bool { return p.keyless }) {
		return &decision{action: actionWait, reason: ReasonReplacingKey, message: v.rotation}
	}
	// Where even all routers without one are no majority, waiting does not help.
	if left := len(serving) - 1; v.majority && 2*left <= v.desired && 2*(v.desired-1) > v.desired {
		return &decision{action: actionWait, reason: ReasonMajorityAtRisk, message: fmt.Sprintf(
			"%d of %d routers are ready: stopping one would lose the majority.", len(serving), v.desired)}
	}
	return nil
}

// unready returns the last pod that is not ready and of which also holds, nil when there is none.
func unready(pods []rolloutPod, also func(rolloutPod) bool) *rolloutPod {
	for i := len(pods) - 1; i >= 0; i-- {
		if !pods[i].ready && (also == nil || also(pods[i])) {
			return &pods[i]
		}
	}
	return nil
}

func (p rolloutPod) act(a action, reason, format string, args ...any) decision {
	return decision{action: a, pod: p.name, uid: p.uid, reason: reason, message: fmt.Sprintf(format, args...)}
}

func (p rolloutPod) wait(reason, format string, args ...any) decision {
	return p.act(actionWait, reason, format, args...)
}

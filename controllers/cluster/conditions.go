package cluster

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// Reasons of a WampCluster's conditions and events.
const (
	// ReasonRoutersReady has these uses:
	//   - WampCluster Available: at least one router is ready for clients.
	ReasonRoutersReady = "RoutersReady"
	// ReasonNoRouterReady has these uses:
	//   - WampCluster Available: no router is ready.
	ReasonNoRouterReady = "NoRouterReady"
	// ReasonScaledToZero has these uses:
	//   - WampCluster Available: `spec.replicas` is 0.
	//   - WampCluster Redundant: `spec.replicas` is 0. The condition is `True`.
	//   - WampCluster Ready: `spec.replicas` is 0 and no router runs. The condition is `True`.
	//   - Resource Available: no callee is registered or needed, so `Ready` is `True`. See docs/scaling.md#scale-to-zero.
	ReasonScaledToZero = "ScaledToZero"
	// ReasonOtherOperator has these uses:
	//   - Event: the namespace of a WampCluster belongs to another operator. See docs/install.md#several-operators.
	ReasonOtherOperator = "OtherOperator"
	// ReasonKeyReplaced has these uses:
	//   - Event: the gossip key has been replaced.
	ReasonKeyReplaced = "GossipKeyReplaced"
	// ReasonGossipKeyUnusable has these uses:
	//   - WampCluster Stalled: the Secret `<cluster>-gossip` holds no usable key, and the operator has no backup of the key.
	//     Updates and scaling wait. Correct the Secret, or delete it so that the operator creates a new key.
	ReasonGossipKeyUnusable = "GossipKeyUnusable"
	// ReasonOtherKeys has these uses:
	//   - WampCluster Consistent: some routers use a different gossip key than the one in the Secret `<cluster>-gossip`. Restart
	//     those routers. See docs/security.md#gossip-key-rotation.
	//   - WampCluster Stalled: see `Programmed` and `Consistent`.
	ReasonOtherKeys = "OtherKeys"
	// ReasonSettled has these uses:
	//   - WampCluster Progressing: every router matches the spec.
	ReasonSettled = "Settled"
	// ReasonProgrammed has these uses:
	//   - WampCluster Programmed: every ready router serves the latest realms and procedures. Check the message for warnings, for
	//     example about a field that an older router ignores.
	ReasonProgrammed = "Programmed"
	// ReasonSnapshotTooLarge has these uses:
	//   - WampCluster Programmed: the realms and procedures are too large for the routers, even without the largest ones. Report
	//     it as a bug.
	//   - WampCluster Stalled: see `Programmed` and `Consistent`.
	ReasonSnapshotTooLarge = "SnapshotTooLarge"
	// ReasonRouterUnreachable has these uses:
	//   - WampCluster Available: the operator reaches only routers in a minority, while Kubernetes calls the others ready. The
	//     condition is `Unknown`, because the operator may be cut off. Check the nodes of both sides, which the message names. See
	//     docs/production.md#node-failures.
	//   - WampCluster Programmed: the operator cannot reach a router, or that router lacks the new administration token, so the
	//     status may be out of date. Clients are not affected. Check that no NetworkPolicy blocks the operator from port 9090 of
	//     the routers.
	ReasonRouterUnreachable = "RouterUnreachable"
	// ReasonAgreed has these uses:
	//   - WampCluster Consistent: all routers agree on which callees are registered.
	ReasonAgreed = "Agreed"
	// ReasonDisagreement has these uses:
	//   - WampCluster Consistent: for five seconds, routers have been disconnected or have had different callees, so callers may
	//     not reach all callees. Callees are not compared while they change every second at all routers. Check the router or the
	//     ports that the message names.
	ReasonDisagreement = "Disagreement"
	// ReasonLookupFailed has these uses:
	//   - WampCluster Consistent: routers cannot find one another, because DNS returns no addresses or outdated addresses for
	//     `<cluster>-headless`. Check the cluster DNS: CoreDNS, node-local caches.
	ReasonLookupFailed = "LookupFailed"
	// ReasonMinority has these uses:
	//   - WampCluster Consistent: the policy is `Majority`, and some routers cannot reach more than half of the routers. They
	//     refuse work. Follow the message. See docs/guarantees.md#p6-network-partitions.
	ReasonMinority = "Minority"
	// ReasonNameTaken has these uses:
	//   - WampCluster Stalled: an object that does not belong to this WampCluster has a name that the operator needs. Delete that
	//     object, or choose another name for the WampCluster.
	ReasonNameTaken = "NameTaken"
	// ReasonCertManagerMissing has these uses:
	//   - WampCluster Stalled: `listener.tls.certificate` needs cert-manager, which is not installed. Install cert-manager (the
	//     operator notices within a minute), or use `secretName`.
	ReasonCertManagerMissing = "CertManagerMissing"
	// ReasonCertificateNotIssued has these uses:
	//   - WampCluster Progressing: cert-manager has not issued the certificate. See `Ready`.
	//   - WampCluster Ready: cert-manager has not issued the certificate; the message names the issuer, or quotes cert-manager's
	//     failure. Existing routers keep serving. Updates and scaling wait for the first certificate. Run
	//     `kubectl get certificaterequests,challenges -o wide`. Usually the issuer is missing, or refuses one of the host names.
	ReasonCertificateNotIssued = "CertificateNotIssued"
	// ReasonPodRefused has these uses:
	//   - WampCluster Stalled: Kubernetes refuses to create a pod. Check quotas, Pod Security Standards, admission webhooks and
	//     the priority class.
	ReasonPodRefused = "PodRefused"
	// ReasonRefused has these uses:
	//   - WampCluster Stalled: Kubernetes refuses an object that the routers need, routers would refuse a setting, or the memory
	//     limit is below `1Mi`. Correct the spec, the quota or the policy.
	ReasonRefused = "Refused"
	// ReasonFailed has these uses:
	//   - WampCluster Stalled: for five minutes, a failing request has kept the spec from the routers, or the update has waited
	//     for a router's report. Follow the message.
	//   - WampCluster Ready: the operator has failed to reconcile the WampCluster for five seconds, and keeps trying. Work that
	//     does not depend on the failed request goes on. See the operator's log.
	ReasonFailed = "Failed"
	// ReasonReady has these uses:
	//   - WampCluster Ready: all routers that the spec asks for are ready, and have joined one cluster. Otherwise `Ready` repeats
	//     the reason of the failing condition.
	ReasonReady = "Ready"
)

// available returns the Available condition, which is True if at least one router is ready for clients.
func available(o observation) conditions.State {
	switch {
	case o.ready() > 0:
		return conditions.True(ReasonRoutersReady, o.readinessMessage())
	case o.desired == 0:
		return conditions.False(ReasonScaledToZero, "spec.replicas is 0: set it to 1 or more to serve clients.")
	case o.operatorMayBeCutOff:
		return conditions.Unknown(ReasonRouterUnreachable, o.readinessMessage()+" "+o.unreadyMessage())
	}
	return conditions.False(ReasonNoRouterReady, "No router is ready. "+o.unreadyMessage())
}

// progressing returns the Progressing condition, which is True while the pods converge on the spec or the gossip key is
// being rotated.
func progressing(o observation) conditions.State {
	rollingOut := func(message string) conditions.State {
		reason := conditions.ReasonRollingOut
		if !o.decision.IsRoutine() {
			reason = o.decision.Reason
		}
		if message = strings.TrimSpace(message); o.rotation != "" && !strings.Contains(message, o.rotation) {
			message += " " + o.rotation
		}
		return conditions.True(reason, message)
	}
	switch {
	case o.paused:
		return conditions.False(ReasonPaused, "spec.paused is set: no change reaches the routers or their objects until it is removed.")
	case o.problem != nil:
		return conditions.False(o.problem.Reason, o.problem.Message)
	case o.pendingCertificate != nil && o.pendingCertificate.Reason == ReasonCertManagerMissing:
		return *o.pendingCertificate
	case o.pendingCertificate != nil:
		return conditions.True(o.pendingCertificate.Reason, o.pendingCertificate.Message)
	case o.lost != nil && o.outdated > 0:
		return conditions.True(o.lost.Reason, fmt.Sprintf("%d of %d routers remain to be replaced. %s", o.outdated, o.desired, o.lost.Message))
	case o.lost != nil:
		return conditions.True(o.lost.Reason, strings.TrimSpace(o.scaling.Message+" "+o.lost.Message))
	case o.scaling.Action == rollout.ActionWait && o.outdated == 0:
		return conditions.True(o.scaling.Reason, o.scalingProgress())
	case o.outdated > 0 || o.generationUnobserved:
		return rollingOut(o.rolloutMessage())
	case int32(len(o.pods)) > o.desired:
		return rollingOut(o.scaleDownMessage())
	case o.ready() < o.desired:
		return rollingOut(o.readinessMessage() + " " + o.unreadyMessage())
	case o.rotation != "":
		return conditions.True(conditions.ReasonReplacingKey, o.rotation)
	}
	return conditions.False(ReasonSettled, "All routers match the spec.")
}

// rolloutComplete returns a state that is True if all desired routers are ready and run the current pod template. It is a
// part of the Ready condition.
func rolloutComplete(o observation) conditions.State {
	if o.lost != nil && o.ready() < o.desired {
		return conditions.False(o.lost.Reason, o.readinessMessage()+" "+o.unreadyMessage())
	}
	if o.scaling.Action == rollout.ActionWait && o.outdated == 0 {
		return conditions.False(conditions.ReasonRollingOut, o.scalingProgress())
	}
	if o.outdated > 0 || o.generationUnobserved {
		return conditions.False(conditions.ReasonRollingOut, o.rolloutMessage())
	}
	if o.ready() < o.desired {
		return conditions.False(conditions.ReasonRollingOut, strings.TrimSpace(o.readinessMessage()+" "+o.unreadyMessage()))
	}
	if name := o.newUnreportedRouter(); name != "" {
		return conditions.False(conditions.ReasonRollingOut, fmt.Sprintf("Router %s is ready but has not reported its state yet.", name))
	}
	return conditions.True(ReasonRoutersReady, "")
}

// programmed returns the Programmed condition, which is True if every ready router serves the latest snapshot.
func programmed(o observation) conditions.State {
	if o.problem != nil && o.problem.Reason == ReasonSnapshotTooLarge {
		return *o.problem
	}
	if last, kept := o.previous[v1alpha1.ConditionProgrammed]; kept {
		return last
	}
	if o.view.Reachability == routerstate.Unknown {
		return conditions.Unknown(conditions.ReasonNotHeardYet, "The routers have not reported their state yet.")
	}
	if o.ready() == 0 && o.operatorMayBeCutOff {
		return conditions.False(ReasonNoRouterReady, "The operator reaches no ready router: see the condition Available.")
	}
	if o.ready() == 0 {
		return conditions.False(ReasonNoRouterReady, "No router is ready: see the condition Available.")
	}
	var behind []string
	for _, pod := range o.pods {
		replica := o.view.Replicas[pod.name]
		switch {
		case !pod.ready:
		case !replica.Believed:
			if replica.Trouble == "" {
				return conditions.Unknown(conditions.ReasonNotHeardYet, fmt.Sprintf("Router %s has not reported its state yet.", pod.name))
			}
			if replica.RejectsToken {
				return conditions.Unknown(ReasonRouterUnreachable, fmt.Sprintf(routerstate.StaleTokenMessage, pod.name))
			}
			return conditions.Unknown(ReasonRouterUnreachable, fmt.Sprintf(
				"The operator cannot read the state of %s on port %d (%s): check that node %s is up, and allow the operator to connect to that port of the router pods.",
				pod.name, resource.PortAdmin, strings.TrimRight(replica.Trouble, "."), pod.node))
		case replica.State.Documents.Error != "":
			return conditions.False(conditions.ReasonSnapshotRefused, fmt.Sprintf(
				"Router %s cannot load the latest snapshot and serves the previous one: %s. Use a router image of the operator's version.",
				pod.name, strings.TrimRight(replica.State.Documents.Error, ".")))
		case replica.State.Documents.Hash != o.hash:
			behind = append(behind, pod.name)
		}
	}
	if len(behind) > 0 && o.paused {
		return conditions.False(ReasonPaused, "Realms, procedures or credentials have changed, and spec.paused keeps the change from the routers: remove spec.paused.")
	}
	if len(behind) > 0 {
		slices.Sort(behind)
		return conditions.False(conditions.ReasonPending, fmt.Sprintf(
			"The latest snapshot has not reached %s yet: the kubelet updates it within two minutes.", strings.Join(behind, ", ")))
	}
	return conditions.True(ReasonProgrammed, strings.TrimSpace("All ready routers serve the latest snapshot. "+o.warnings()))
}

// consistent returns the Consistent condition, which is True if the routers are connected and have the same callee lists.
func consistent(o observation) conditions.State {
	if last, kept := o.previous[v1alpha1.ConditionConsistent]; kept {
		return last
	}
	serving, minority := len(o.view.ServingHashes()), o.minorityMessage()
	switch {
	case minority != "":
		return conditions.False(ReasonMinority, minority)
	case serving == 0 && o.desired == 0:
		return conditions.True(ReasonScaledToZero, "No routers are running.")
	case (serving == 0 || o.disagreement != "") && o.lookupFailure() != "":
		return conditions.False(ReasonLookupFailed, o.lookupFailure())
	case serving == 0:
		return conditions.Unknown(conditions.ReasonNotHeardYet, "No router has reported its callee lists yet.")
	case o.disagreement != "":
		return conditions.False(ReasonDisagreement, o.disagreement)
	case o.keyMismatch != "":
		return conditions.False(ReasonOtherKeys, o.keyMismatch)
	}
	return conditions.True(ReasonAgreed, "All routers have the same callee lists.")
}

// listenerUsable returns a state that is True unless the listener's certificate or client CA is missing, invalid or expired.
// It is a part of the Ready condition.
func listenerUsable(o observation) conditions.State {
	if o.listenerProblem != nil {
		return *o.listenerProblem
	}
	return conditions.True(ReasonReady, "")
}

// stalled returns the Stalled condition, which is True if progress requires a user's action. A cause that may end by itself,
// such as a missing node or a network partition, makes it True only after stallTimeout.
func stalled(o observation) conditions.State {
	state := conditions.Stalled(stuckSpec(o), stuckPod(o), stuckKeys(o))
	switch {
	case state.IsTrue(), o.blocker == nil && o.pendingCertificate == nil:
		return state
	case o.blocker != nil && o.blocker.stalled:
		return conditions.True(o.blocker.reason, o.blocker.message)
	}
	return conditions.False(conditions.ReasonNotStalled, "The operator waits, and the cause may end by itself: see the condition Progressing.")
}

// stuckSpec returns the reason why the spec cannot be applied without a user's action, or nil.
func stuckSpec(o observation) *conditions.State {
	if o.problem != nil {
		switch o.problem.Reason {
		case ReasonNameTaken, ReasonRefused, ReasonSnapshotTooLarge, ReasonGossipKeyUnusable:
			return o.problem
		}
	}
	if o.pendingCertificate != nil && o.pendingCertificate.Reason == ReasonCertManagerMissing {
		return o.pendingCertificate
	}
	return nil
}

// stuckPod returns the reason why a router pod cannot be created or become ready without a user's action, or nil.
func stuckPod(o observation) *conditions.State {
	if o.listenerProblem != nil {
		return o.listenerProblem
	}
	if o.createError != "" {
		return &conditions.State{Reason: ReasonPodRefused, Message: rollout.PodsMissing(len(o.pods), int(o.desired), o.cluster, o.createError)}
	}
	if o.decision.Action == rollout.ActionRemove || o.generationUnobserved {
		return nil
	}
	for _, p := range o.pods {
		if p.stuck && !p.ready && !p.outdated { // an outdated pod says nothing about the spec
			return &conditions.State{Reason: rollout.ReasonRouterBroken, Message: "Pod " + p.name + ": " + p.problem + " Correct the pod settings in the spec."}
		}
	}
	return nil
}

// stuckKeys returns a cause for the Stalled condition if some routers use a different gossip key than the Secret, so that
// new routers cannot connect to them. Otherwise it returns nil.
func stuckKeys(o observation) *conditions.State {
	if o.keyMismatch != "" {
		return &conditions.State{Reason: ReasonOtherKeys, Message: o.keyMismatch}
	}
	return nil
}

// ready returns the Ready condition, which summarizes the other conditions. The first failed check supplies its reason and
// message.
func ready(o observation) conditions.State {
	if o.problem != nil {
		return *o.problem
	}
	if o.pendingCertificate != nil {
		return *o.pendingCertificate
	}
	if o.desired == 0 {
		if len(o.pods) > 0 {
			return conditions.False(conditions.ReasonRollingOut, o.scaleDownMessage())
		}
		return conditions.True(ReasonScaledToZero, "spec.replicas is 0 and no routers are running.")
	}
	if o.lost != nil && o.ready() < o.desired {
		return rolloutComplete(o)
	}
	summary := fmt.Sprintf("%d routers act as one dealer.", o.desired)
	if o.desired == 1 {
		summary = "The router is ready."
	}
	all := conditions.True(ReasonReady, strings.TrimSpace(summary+" "+o.refusedObjects))
	return conditions.FirstNot(all, available(o), rolloutComplete(o), programmed(o), consistent(o), listenerUsable(o))
}

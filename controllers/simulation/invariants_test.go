package simulation

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// These are the time limits that the operator must observe.
const (
	// statusDelay is how far the status may lag behind the routers.
	statusDelay = time.Minute
	// stallTimeout is how long an update may be stuck before it needs a user, and how long no router must have been ready
	// before the operator risks another one.
	stallTimeout = 5 * time.Minute
	// dryRunTimeout is how long the operator waits for the answer to a dry run.
	dryRunTimeout = 15 * time.Second
	// watchDelay is how old the pods' state may be when the operator stops a pod, and slowReconcile how old it may be if
	// requests fail slowly.
	watchDelay    = 2 * time.Second
	slowReconcile = 30 * time.Second
)

// observations holds the history of a WampCluster that checkStop and checkStatus need.
type observations struct {
	// risked holds the names of the working routers that the operator has stopped since the StatefulSet last had a template
	// that can start. Stopping the successor of such a router risks no further one.
	risked map[string]bool
	// outageSince is when a router was last ready, or the operator last stopped a pod.
	outageSince time.Time
	// progressAt is when the spec was last edited, a pod was stopped, or a new pod became ready.
	progressAt time.Time
	// readyAt maps a number of ready routers to the last time at which there were that many.
	readyAt map[int]time.Time
	// rightAt maps each claim of the status to the last time at which the claim was true or not made.
	rightAt map[string]time.Time
}

func newObservations() observations {
	return observations{risked: map[string]bool{}, outageSince: time.Now(), readyAt: map[int]time.Time{}, rightAt: map[string]time.Time{}}
}

// checkStop fails the test if the operator stops a pod that it must keep. For a template that cannot start, the operator may
// stop one working router, and none if the API server or the Secrets reveal the cause in advance. A long outage allows one
// more.
func (sim *simulator) checkStop(c *cluster, p *pod) {
	longOutage := time.Since(c.outageSince) >= stallTimeout
	c.outageSince = time.Now()
	c.progressAt = time.Now()
	flaw := sim.flawOf(c.set.Spec.Template.Labels)
	if flaw.router == runsOutOfMemory {
		sim.checkStopAfterOOMKill(c, p)
		return
	}
	if flaw.name == "" || !p.hasWorked {
		return
	}
	c.risked[p.name] = true
	shownByDryRun := flaw.refusal != nil && !flaw.admitsDryRuns && flaw.refusal.delay < dryRunTimeout && time.Since(sim.dryRunFailedAt) > time.Minute
	switch {
	case longOutage:
	case shownByDryRun || flaw.shownBySecrets:
		sim.t.Errorf("the operator stops %s for a template whose flaw it could have seen: %s", p.name, flaw.name)
	case len(c.risked) > 1:
		sim.t.Errorf("the operator stops a second router, %s, for a template that cannot start: %s", p.name, flaw.name)
	}
}

// checkStopAfterOOMKill fails the test if the operator stops the ready router p although it could have seen an OOM kill of a
// new router. It may do so if the update raises p's memory limit, or if p was OOM-killed under the same limit.
func (sim *simulator) checkStopAfterOOMKill(c *cluster, p *pod) {
	delay := watchDelay
	if time.Since(sim.requestFailedAt) < statusDelay {
		delay = slowReconcile
	}
	oldLimit := memoryLimitOf(p.template)
	newLimit := memoryLimitOf(&c.set.Spec.Template)
	if !p.ready || time.Since(p.readyChanged) < delay || oldLimit < newLimit || oldLimit == newLimit && p.showsOOMKill() {
		return
	}
	for _, other := range c.pods {
		isNew := other.template.Labels[editLabel] == c.set.Spec.Template.Labels[editLabel]
		if isNew && other.showsOOMKill() && time.Since(other.oomKilledSince) > delay {
			sim.t.Errorf("the operator stops the ready router %s after the new router %s was OOM-killed", p.name, other.name)
		}
	}
}

// hasLowerMemoryLimit reports whether a router has a lower memory limit than the StatefulSet's template.
func (c *cluster) hasLowerMemoryLimit() bool {
	return slices.ContainsFunc(c.pods, func(p *pod) bool { return memoryLimitOf(p.template) < memoryLimitOf(&c.set.Spec.Template) })
}

// checkStatus fails the test if the status has been wrong for longer than statusDelay.
func (sim *simulator) checkStatus(c *cluster) {
	now := time.Now()
	ready := c.readyPods()
	c.readyAt[ready] = now
	if ready > 0 {
		c.outageSince = now
	}
	if flaw := sim.flawOf(c.set.Spec.Template.Labels); flaw.name == "" || flaw.router == runsOutOfMemory {
		clear(c.risked)
	}
	overdue := func(rightAt time.Time) bool {
		return now.Sub(rightAt) > statusDelay && now.Sub(sim.operatorSince) > statusDelay
	}
	if overdue(c.readyAt[int(c.status.ReadyReplicas)]) {
		sim.t.Errorf("the status lags by more than %s: %s counts %d ready routers, and there are %d", statusDelay, c.name, c.status.ReadyReplicas, ready)
	}

	exempt := c.spec.Paused || c.condition(v1alpha1.ConditionProgressing).Reason == "CertificateNotIssued"
	stuck := !exempt && !c.isUpdated() && now.Sub(c.progressAt) > stallTimeout
	// After a new disturbance, the status may take statusDelay to show it, and another five minutes to become Stalled.
	sameCause := now.Sub(sim.disturbedAt) > stallTimeout+statusDelay
	heldByOOMKill := strings.Contains(c.condition(v1alpha1.ConditionProgressing).Message, "The old routers are kept")
	for statement, wrong := range map[string]bool{
		"it is Ready, although a router is not":                             c.is(v1alpha1.ConditionReady) && ready < len(c.pods),
		"it is Available, although no router is ready":                      c.is(v1alpha1.ConditionAvailable) && ready == 0,
		"no action is required, although its update is stuck":               stuck && strings.Contains(c.condition(v1alpha1.ConditionStalled).Message, "No user action"),
		"it is not Stalled, although its update is stuck for one cause":     stuck && sameCause && !c.is(v1alpha1.ConditionStalled),
		"an OOM kill holds its update, although that raises a memory limit": heldByOOMKill && c.hasLowerMemoryLimit(),
		"it is Stalled, although all routers are updated and nothing fails": c.is(v1alpha1.ConditionStalled) && c.isUpdated() && ready == len(c.pods) && sim.isFaultless(c),
	} {
		if !wrong || c.rightAt[statement].IsZero() {
			c.rightAt[statement] = now
		} else if overdue(c.rightAt[statement]) {
			sim.t.Errorf("the status of %s has said for more than %s that %s", c.name, statusDelay, statement)
		}
	}
}

func (sim *simulator) isFaultless(c *cluster) bool {
	return sim.fault == nil && sim.flawOf(c.spec.Pod.Labels).name == ""
}

package procedure

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// status computes the status of a WampProcedure from an observation.
func status(o observation, now time.Time) v1alpha1.WampProcedureStatus {
	p := o.procedure
	out := v1alpha1.WampProcedureStatus{ObservedGeneration: p.Generation, ActiveCallee: "none"}

	programmedState, availableState, redundantState := programmed(o), available(o), redundant(o)
	if o.awaitsReport() {
		out = *p.Status.DeepCopy()
		out.ObservedGeneration = p.Generation
		if out.ActiveCallee == "" {
			out.ActiveCallee = "none"
		}
		programmedState = storedCondition(p, v1alpha1.ConditionProgrammed, programmedState)
		availableState = storedCondition(p, v1alpha1.ConditionAvailable, availableState)
		redundantState = storedCondition(p, v1alpha1.ConditionRedundant, redundantState)
	} else {
		listCallees(&out, o)
		out.ActiveInstance = cmp.Or(out.ActiveInstance, out.ActiveCallee)
		out.LastActiveChange = p.Status.LastActiveChange.DeepCopy()
		if changes := newChanges(&p.Status, o.live.ActiveChanges); len(changes) > 0 {
			out.LastActiveChange = activeChange(changes[len(changes)-1])
		}
	}
	out.ActiveName = cmp.Or(out.ActiveName, out.ActiveInstance)
	out.Service = o.Service
	resolved := resolvedRefs(o)
	out.Conditions = conditions.Merge(p.Status.Conditions, p.Generation, now,
		conditions.Typed{Type: v1alpha1.ConditionAccepted, State: o.Accepted},
		conditions.Typed{Type: v1alpha1.ConditionProgrammed, State: programmedState},
		conditions.Typed{Type: v1alpha1.ConditionAvailable, State: availableState},
		conditions.Typed{Type: v1alpha1.ConditionRedundant, State: redundantState},
		conditions.Typed{Type: v1alpha1.ConditionStalled, State: stalled(o.Accepted, resolved, programmedState)},
		conditions.Typed{Type: v1alpha1.ConditionReady, State: ready(o, resolved, programmedState, availableState)},
	)
	if p.Spec.HTTP != nil {
		out.Conditions = append(out.Conditions, conditions.Merge(p.Status.Conditions, p.Generation, now,
			conditions.Typed{Type: v1alpha1.ConditionResolvedRefs, State: resolved})...)
	}
	return out
}

func listCallees(out *v1alpha1.WampProcedureStatus, o observation) {
	live := o.live
	if len(live.Callees) == 0 {
		return
	}
	out.Registration = int64(live.Registration)
	out.Callees = int32(len(live.Callees))
	out.UnreachableCallees = int32(live.Unreachable())
	out.EjectedCallees = int32(live.Ejected())
	for _, callee := range live.Callees[:min(len(live.Callees), v1alpha1.MaxListedCallees)] {
		one := v1alpha1.CalleeStatus{
			Replica:     callee.Replica,
			Session:     int64(callee.Session),
			Stamp:       int64(callee.Stamp),
			Instance:    callee.Instance,
			AuthID:      callee.AuthID,
			Address:     callee.Address,
			Unreachable: callee.Unreachable,
			Away:        callee.Away,
			Drained:     callee.Drained,
		}
		if callee.EjectedUntil != 0 {
			one.EjectedUntil = new(metav1.Unix(callee.EjectedUntil, 0))
		}
		out.CalleeList = append(out.CalleeList, one)
	}
	if !live.Invoke.HasActiveCallee() {
		out.ActiveCallee = "all"
	}
	if active := o.active(); active != nil {
		out.ActiveCallee = fmt.Sprintf("%s/%d", active.Replica, active.Session)
		out.ActiveInstance, out.Term = active.Name(), int64(live.Term)
		out.ActivePod = o.activePod()
		out.ActiveName = cmp.Or(active.Instance, out.ActivePod)
	}
}

// statusEvents returns the events for ejected callees and for changes of the active callee. The events for conditions are
// emitted elsewhere.
func statusEvents(o observation, next *v1alpha1.WampProcedureStatus) (all []conditions.Event) {
	if e := ejectionEvent(&o.procedure.Status, next); e != nil {
		e.Note = strings.Replace(e.Note, "status.calleeList", o.calleeList(), 1)
		all = append(all, *e)
	}
	if o.Service != "" {
		return all // the WampService reports a new active instance once for all its procedures
	}
	return append(all, activeEvents(&o.procedure.Status, o.live.ActiveChanges)...)
}

// ejectionEvent returns a Warning event if the new status lists callees that routers skip after repeated failures, and the
// old status lists none. Otherwise it returns nil. The note is constant, so that repeated ejections are merged into one
// event with a count.
func ejectionEvent(before, after *v1alpha1.WampProcedureStatus) *conditions.Event {
	if before.EjectedCallees > 0 || after.EjectedCallees == 0 {
		return nil
	}
	return &conditions.Event{
		Type: corev1.EventTypeWarning, Reason: ReasonCalleeEjected, Action: "Eject",
		Note: "A callee failed several calls in a row and gets none for a while: find it in status.calleeList, or with kubectl wamp callees.",
	}
}

// storedCondition returns the condition of type kind from p's status. It returns fallback if the condition is missing or
// refers to another generation.
func storedCondition(p *v1alpha1.WampProcedure, kind string, fallback conditions.State) conditions.State {
	have := meta.FindStatusCondition(p.Status.Conditions, kind)
	if have == nil || have.ObservedGeneration != p.Generation {
		return fallback
	}
	return conditions.State{Status: have.Status, Reason: have.Reason, Message: have.Message}
}

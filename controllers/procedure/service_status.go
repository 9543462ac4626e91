package procedure

import (
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Reasons of conditions that only a WampService has.
const (
	// ReasonNoActiveInstance has these uses:
	//   - Resource Available: in a WampService, instances are registered, but none is active. For example, too few routers may be
	//     running to form a majority.
	ReasonNoActiveInstance = "NoActiveInstance"
	// ReasonProceduresMissing has these uses:
	//   - Resource Available: in a WampService, no instance that gets calls has registered the procedures in
	//     `status.missingProcedures`. Register them, or mark them `optional`.
	ReasonProceduresMissing = "ProceduresMissing"
	// ReasonLimited has these uses:
	//   - Resource Programmed: in a WampService, more than one instance could be active, or the role of the instances lacks a
	//     permission. The message gives the cause. See docs/failover.md#run-a-standby.
	ReasonLimited = "Limited"
)

// maxListedProcedures is the most missing procedures that a condition's message names.
const maxListedProcedures = 3

// asProcedure converts a WampService to a WampProcedure whose callees are the service's instances, so that the same code
// computes the status of both kinds.
func asProcedure(service *v1alpha1.WampService) *v1alpha1.WampProcedure {
	procedure := &v1alpha1.WampProcedure{
		ObjectMeta: service.ObjectMeta,
		Spec:       service.Spec.ProcedureSpec(),
		Status: v1alpha1.WampProcedureStatus{
			Callees:          service.Status.Instances,
			ActiveInstance:   service.Status.ActiveInstance,
			Term:             service.Status.Term,
			LastActiveChange: service.Status.LastActiveChange,
			Conditions:       service.Status.Conditions,
		},
	}
	for i := range service.Status.InstanceList {
		if service.Status.InstanceList[i].EjectedUntil != nil {
			procedure.Status.EjectedCallees++
		}
	}
	return procedure
}

// serviceStatus computes the status of a WampService, and the events for its changes. before is the stored status.
func serviceStatus(o observation, before *v1alpha1.WampServiceStatus, now time.Time) (v1alpha1.WampServiceStatus, []conditions.Event) {
	common := status(o, now)
	if o.awaitsReport() {
		out := *before.DeepCopy()
		out.ObservedGeneration = common.ObservedGeneration
		out.Conditions = common.Conditions
		return out, nil
	}
	out := v1alpha1.WampServiceStatus{
		ObservedGeneration: common.ObservedGeneration,
		Procedures:         int32(o.service.Procedures),
		Instances:          int32(len(o.service.Instances) + o.service.Omitted),
		Standbys:           int32(len(o.service.Standbys()) + o.service.Omitted),
		ActiveInstance:     common.ActiveInstance,
		Term:               common.Term,
		Lease:              o.service.Lease,
		LastActiveChange:   common.LastActiveChange,
		MissingProcedures:  o.service.Missing[:min(len(o.service.Missing), v1alpha1.MaxMissingProcedures)],
		Conditions:         common.Conditions,
	}
	if !o.service.Invoke.HasActiveCallee() {
		out.Term = int64(o.service.Term)
	}
	common.EjectedCallees = 0 // count only those in InstanceList, as asProcedure does for the stored status
	for i, callee := range common.CalleeList {
		out.InstanceList = append(out.InstanceList, v1alpha1.InstanceStatus{
			CalleeStatus:     callee,
			Procedures:       int32(o.service.Instances[i].Procedures),
			Lacks:            int32(o.service.Instances[i].Lacks),
			LackedProcedures: o.service.Instances[i].Lacked,
		})
		if callee.EjectedUntil != nil {
			common.EjectedCallees++
		}
	}
	return out, statusEvents(o, &common)
}

// proceduresMissing returns the Available condition of a WampService whose instances do not serve all its procedures.
func proceduresMissing(o observation) conditions.State {
	service := o.service
	hasActive := service.Active() != nil
	named := service.Missing[:min(len(service.Missing), maxListedProcedures)]
	missing := strings.Join(named, ", ")
	if more := service.MissingCount - len(named); more > 0 {
		missing += fmt.Sprintf(" and %d more", more)
	}
	drained := view.GroupInstancesByHealth(service.Instances).Drained
	if len(drained) > 0 {
		return conditions.False(ReasonProceduresMissing, fmt.Sprintf(
			"%s is drained, and no instance that gets calls has registered %s: start one that does, run kubectl wamp undrain, or mark them optional in spec.procedures.",
			drained[0].Name(), missing))
	}
	if hasActive && o.standbyWithClosedGate() != "" {
		return conditions.False(ReasonProceduresMissing, fmt.Sprintf(
			"The active instance %s has not registered %s, and the readiness gate refuses pod %s: see the conditions of that pod, and correct or undo its release.",
			service.Active().Name(), missing, o.standbyWithClosedGate()))
	}
	if hasActive {
		return conditions.False(ReasonProceduresMissing, fmt.Sprintf(
			"The active instance %s has not registered %s, and standbys get no calls: finish the rollout, run kubectl wamp switchover, or mark them optional in spec.procedures.",
			service.Active().Name(), missing))
	}
	return conditions.False(ReasonProceduresMissing, fmt.Sprintf(
		"No instance has registered %s: start one that does, or correct spec.procedures.", missing))
}

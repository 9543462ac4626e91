package view

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The reasons for which a procedure or service is unavailable, besides NoCallee and ProceduresMissing. Conditions show them as
// they are, and problems sum up all but ScaledToZero as NoUsableCallee.
const (
	// ScaledToZero is the reason for a WampProcedure or WampService that has no callee and needs none.
	ScaledToZero = "ScaledToZero"
	// CalleesUnreachable is the reason if no callee responds.
	CalleesUnreachable Reason = "CalleesUnreachable"
	// CalleesDrained is the reason if every reachable callee is drained.
	CalleesDrained Reason = "CalleesDrained"
	// NoActiveInstance is the reason if a service has usable instances, but none of them is active.
	NoActiveInstance Reason = "NoActiveInstance"
)

// Health is the judgement of a procedure or service by its callees. The operator's conditions, and the problems that routers,
// commands and the web UI show, only put it into words.
type Health struct {
	// Unavailable is the reason why calls find no callee, or "" if they find one.
	Unavailable Reason
	// LacksStandby is true if fewer than Wanted callees are healthy and complete. It is false with invoke: single, which allows
	// no standby.
	LacksStandby bool
	Wanted       int
	Callees      *CalleesByHealth
}

// JudgeProcedure returns the health of a procedure whose callees have registered with the policy invoke.
func JudgeProcedure(spec *v1alpha1.WampProcedureSpec, invoke v1alpha1.InvocationPolicy, callees []v1alpha1.RouterCalleeState) Health {
	return judge(spec, invoke, GroupCalleesByHealth(callees))
}

// JudgeService returns the health of a service. spec is the result of WampServiceSpec.ProcedureSpec. If the service has no
// instances, state must point to the zero value.
func JudgeService(spec *v1alpha1.WampProcedureSpec, state *v1alpha1.RouterServiceState) Health {
	health := judge(spec, spec.Invoke, GroupInstancesByHealth(state.Instances))
	switch {
	case health.Unavailable != "":
	case spec.Invoke.HasActiveCallee() && state.Active == 0:
		health.Unavailable = NoActiveInstance
	case state.MissingCount > 0:
		health.Unavailable = ProceduresMissing
	}
	return health
}

func judge(spec *v1alpha1.WampProcedureSpec, invoke v1alpha1.InvocationPolicy, callees *CalleesByHealth) Health {
	health := Health{Wanted: WantedCallees(spec), Callees: callees}
	health.LacksStandby = invoke != v1alpha1.InvokeSingle && len(callees.Complete) < health.Wanted
	switch {
	case callees.Len() == 0 && NeedsNoCallee(spec):
		health.Unavailable = ScaledToZero
	case callees.Len() == 0:
		health.Unavailable = NoCallee
	case callees.Available() == 0 && !slices.ContainsFunc(callees.Drained, isReachable):
		health.Unavailable = CalleesUnreachable
	case callees.Available() == 0:
		health.Unavailable = CalleesDrained
	}
	return health
}

func isReachable(callee v1alpha1.RouterCalleeState) bool { return !callee.Unreachable }

// NeedsNoCallee reports whether a procedure is healthy without callees, because an autoscaler starts them. It is false with
// spec.http, where the routers themselves are the callees.
func NeedsNoCallee(spec *v1alpha1.WampProcedureSpec) bool {
	return spec.ScalesToZero && spec.HTTP == nil
}

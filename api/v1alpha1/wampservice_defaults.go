package v1alpha1

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Defaults of a WampProcedure and of a WampService.
const (
	DefaultServiceHold              = 10 * time.Second
	DefaultServiceUnresponsiveAfter = 10 * time.Second
	DefaultUnreachableAfter         = 3 * time.Second
	DefaultFailbackAfter            = 30 * time.Second
	DefaultFinishWithin             = 20 * time.Second
	DefaultLeaseDuration            = 5 * time.Second
)

// Defaults that only a WampService has.
const (
	DefaultServiceReturnWithin = 5 * time.Second
	DefaultServiceMaxAttempts  = 3
)

// Default sets the defaults of the CRD's schema, for objects read from a file. The default of failover.exclusive depends on
// the WampCluster; see [WampProcedureSpec.Exclusive].
func (s *WampService) Default() {
	spec := &s.Spec
	spec.Invoke = cmp.Or(spec.Invoke, InvokeFirst)
	spec.Enforcement = cmp.Or(spec.Enforcement, EnforceOverride)
	spec.Rotation = cmp.Or(spec.Rotation, RotationCluster)
	spec.Hold = durationOr(spec.Hold, DefaultServiceHold)
	spec.Standbys = cmp.Or(spec.Standbys, new(int32(1)))
	spec.OutlierDetection.setDefaults()
	for i := range spec.Procedures {
		spec.Procedures[i].Match = cmp.Or(spec.Procedures[i].Match, MatchExact)
		spec.Procedures[i].OutlierDetection.setDefaults()
	}

	spec.Failover = cmp.Or(spec.Failover, &ServiceFailover{})
	f := spec.Failover
	f.UnreachableAfter = durationOr(f.UnreachableAfter, DefaultUnreachableAfter)
	f.UnresponsiveAfter = durationOr(f.UnresponsiveAfter, DefaultServiceUnresponsiveAfter)
	f.MaxAttempts = cmp.Or(f.MaxAttempts, new(int32(DefaultServiceMaxAttempts)))
	f.ReturnWithin = durationOr(f.ReturnWithin, DefaultServiceReturnWithin)
	f.FailbackAfter = durationOr(f.FailbackAfter, DefaultFailbackAfter)
	f.FinishWithin = durationOr(f.FinishWithin, DefaultFinishWithin)
	f.LeaseDuration = durationOr(f.LeaseDuration, DefaultLeaseDuration)
}

func durationOr(d *metav1.Duration, otherwise time.Duration) *metav1.Duration {
	return cmp.Or(d, &metav1.Duration{Duration: otherwise})
}

// Exclusive reports whether the active callee needs the votes of a majority of the routers, in a cluster that follows the
// given partition policy. That is the default of spec.failover.
func (s *WampProcedureSpec) Exclusive(policy PartitionPolicy) bool {
	if policy == PartitionAllSides || s.Failover == nil || !s.Invoke.HasActiveCallee() {
		return false
	}
	return s.Failover.Exclusive == nil || *s.Failover.Exclusive
}

// ProcedureSpec returns the settings that the service's procedures have, before entries of spec.procedures override them.
// URI and Match are empty. The result shares memory with s. Call Default first.
func (s *WampServiceSpec) ProcedureSpec() WampProcedureSpec {
	spec := WampProcedureSpec{
		ClusterRef:       s.ClusterRef,
		Realm:            s.Realm,
		Invoke:           s.Invoke,
		Enforcement:      s.Enforcement,
		Rotation:         s.Rotation,
		Selection:        s.Selection,
		OutlierDetection: s.OutlierDetection,
		DuringHandover:   s.DuringHandover,
		Idempotent:       &s.Idempotent,
		Hold:             s.Hold,
		Timeout:          s.Timeout,
		LatencyTarget:    s.LatencyTarget,
		Concurrency:      s.Concurrency,
		Queue:            s.Queue,
		Reroute:          &s.Reroute,
		Standbys:         s.Standbys,
		ScalesToZero:     s.ScalesToZero,
	}
	if len(s.Traffic) > 0 {
		spec.Traffic = &s.Traffic
	}
	if f := s.Failover; f != nil {
		spec.Failover = &Failover{
			UnreachableAfter:  f.UnreachableAfter,
			UnresponsiveAfter: f.UnresponsiveAfter,
			MaxAttempts:       f.MaxAttempts,
			ReturnWithin:      f.ReturnWithin,
			Prefer:            f.Prefer,
			FailbackAfter:     f.FailbackAfter,
			FinishWithin:      f.FinishWithin,
			LeaseDuration:     f.LeaseDuration,
			Exclusive:         f.Exclusive,
		}
	}
	return spec
}

// EffectiveHold returns hold, or DefaultServiceHold. For a WampProcedure inside a WampService, s must include what it inherits.
// Default does not set the field, because an unset field is inherited.
func (s *WampProcedureSpec) EffectiveHold() time.Duration {
	return durationOr(s.Hold, DefaultServiceHold).Duration
}

// Lease returns the duration of a lease: leaseDuration, or DefaultLeaseDuration.
func (f *Failover) Lease() time.Duration {
	if f == nil || f.LeaseDuration == nil {
		return DefaultLeaseDuration
	}
	return f.LeaseDuration.Duration
}

// HasActiveCallee reports whether one callee gets all calls, as with single, first and last.
func (p InvocationPolicy) HasActiveCallee() bool {
	return p == InvokeSingle || p == InvokeFirst || p == InvokeLast
}

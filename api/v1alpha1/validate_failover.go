package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

const (
	maxAttempts        = 16
	maxPreferred       = 32
	maxPreferredLength = 512
)

// setDefaults sets the defaults of the CRD's schema. f may be nil.
func (f *Failover) setDefaults() {
	if f == nil {
		return
	}
	f.UnreachableAfter = durationOr(f.UnreachableAfter, DefaultUnreachableAfter)
	f.FailbackAfter = durationOr(f.FailbackAfter, DefaultFailbackAfter)
	f.FinishWithin = durationOr(f.FinishWithin, DefaultFinishWithin)
}

func (s *WampProcedureSpec) validateFailover(path *field.Path) (errs field.ErrorList) {
	f := s.Failover
	if f == nil {
		return nil
	}
	within := func(name string, d *metav1.Duration, least, most time.Duration, bounds string) {
		if d != nil && (d.Duration < least || d.Duration > most) {
			errs = append(errs, field.Invalid(path.Child(name), d.Duration.String(), "must be a duration between "+bounds))
		}
	}
	within("unreachableAfter", f.UnreachableAfter, 2*time.Second, time.Hour, "2s and 1h, for example 3s")
	within("unresponsiveAfter", f.UnresponsiveAfter, time.Second, time.Hour, "1s and 1h, for example 10s")
	within("returnWithin", f.ReturnWithin, 0, 5*time.Minute, "0s and 5m, for example 5s")
	within("failbackAfter", f.FailbackAfter, 0, 720*time.Hour, "0s and 720h, for example 30s")
	within("finishWithin", f.FinishWithin, 100*time.Millisecond, 5*time.Minute, "100ms and 5m, for example 20s")
	within("leaseDuration", f.LeaseDuration, time.Second, 5*time.Minute, "1s and 5m, for example 5s")
	if n := f.MaxAttempts; n != nil && (*n < 1 || *n > maxAttempts) {
		errs = append(errs, field.Invalid(path.Child("maxAttempts"), *n, "must be between 1 and 16"))
	}
	ordered := s.Invoke == InvokeFirst || s.Invoke == InvokeLast
	if f.Exclusive != nil && *f.Exclusive && !ordered && s.Invoke != InvokeSingle {
		errs = append(errs, field.Invalid(path.Child("exclusive"), true, "exclusive may only be set when invoke is single, first or last"))
	}
	prefer := path.Child("prefer")
	if len(f.Prefer) > 0 && !ordered {
		errs = append(errs, field.Invalid(prefer, f.Prefer, "prefer may only be set when invoke is first or last"))
	}
	if len(f.Prefer) > maxPreferred {
		errs = append(errs, field.TooMany(prefer, len(f.Prefer), maxPreferred))
	}
	for i, name := range f.Prefer {
		if name == "" {
			errs = append(errs, field.Invalid(prefer.Index(i), name, "must be the name of an instance"))
		}
		errs = append(errs, validateLength(prefer.Index(i), name, maxPreferredLength)...)
	}
	return errs
}

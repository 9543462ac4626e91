package v1alpha1

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"
)

const (
	maxConsecutiveFailures = 1000
	minEjectionTime        = time.Second
	maxBaseEjectionTime    = time.Hour
	maxMaxEjectionTime     = 24 * time.Hour
)

// setDefaults fills in what the API server fills in from the schema.
func (o *OutlierDetection) setDefaults() {
	if o == nil {
		return
	}
	if o.ConsecutiveFailures == nil {
		o.ConsecutiveFailures = ptr.To[int32](5)
	}
	if o.BaseEjectionTime == nil {
		o.BaseEjectionTime = &metav1.Duration{Duration: 30 * time.Second}
	}
	if o.MaxEjectionTime == nil {
		o.MaxEjectionTime = &metav1.Duration{Duration: 5 * time.Minute}
	}
}

func (o *OutlierDetection) validate(path *field.Path) (errs field.ErrorList) {
	if o == nil {
		return nil
	}
	if n := *o.ConsecutiveFailures; n < 1 || n > maxConsecutiveFailures {
		errs = append(errs, field.Invalid(path.Child("consecutiveFailures"), n, "must be between 1 and 1000"))
	}
	if d := o.BaseEjectionTime.Duration; d < minEjectionTime || d > maxBaseEjectionTime {
		errs = append(errs, field.Invalid(path.Child("baseEjectionTime"), d.String(), "must be a duration between 1s and 1h, for example 30s"))
	}
	if d := o.MaxEjectionTime.Duration; d < minEjectionTime || d > maxMaxEjectionTime {
		errs = append(errs, field.Invalid(path.Child("maxEjectionTime"), d.String(), "must be a duration between 1s and 24h, for example 5m"))
	}
	return errs
}

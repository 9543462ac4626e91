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
	maxCountedErrors       = 32
)

// setDefaults sets the defaults of the CRD's schema. o may be nil.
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

func (o *OutlierDetection) validate(path *field.Path, invoke InvocationPolicy) (errs field.ErrorList) {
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
	return append(errs, validateCountedErrors(path.Child("errors"), o.CountedErrors(), invoke)...)
}

func validateCountedErrors(path *field.Path, uris []string, invoke InvocationPolicy) (errs field.ErrorList) {
	if len(uris) > 0 && invoke.HasActiveCallee() {
		errs = append(errs, field.Invalid(path, uris, "outlierDetection.errors may only be set when invoke is random or roundrobin"))
	}
	if len(uris) > maxCountedErrors {
		errs = append(errs, field.TooMany(path, len(uris), maxCountedErrors))
	}
	for i, uri := range uris {
		errs = append(errs, validateLength(path.Index(i), uri, MaxURILength)...)
		if !validURI(uri) {
			errs = append(errs, field.Invalid(path.Index(i), uri, "should match the form of a URI, without white space and '#', for example com.example.error.broken"))
		}
	}
	return errs
}

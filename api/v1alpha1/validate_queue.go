package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

func (q *CallQueue) validate(path *field.Path) (errs field.ErrorList) {
	if q == nil {
		return nil
	}
	if t := q.Timeout; t != nil && (t.Duration < 0 || t.Duration > maxTimeout) {
		errs = append(errs, field.Invalid(path.Child("timeout"), t.Duration.String(), "must be a duration between 0s and 24h, for example 1s"))
	}
	if q.Share != "" {
		errs = append(errs, validateEnum(path.Child("share"), q.Share, ShareCalls, ShareTime)...)
	}
	return append(errs, q.Fairness.validate(path.Child("fairness"))...)
}

func (f *QueueFairness) validate(path *field.Path) field.ErrorList {
	if f == nil {
		return nil
	}
	errs := validateEnum(path.Child("by"), f.By, FlowBySession, FlowByAuthID, FlowByAttribute)
	at := path.Child("attribute")
	switch {
	case (f.Attribute != "") != (f.By == FlowByAttribute):
		errs = append(errs, field.Invalid(at, f.Attribute, "attribute must be set when by is Attribute, and only then"))
	case f.Attribute != "" && !attributeName.MatchString(f.Attribute):
		errs = append(errs, field.Invalid(at, f.Attribute, "must have 1 to 63 letters, digits and '_', with a letter first, for example tenant"))
	}
	return errs
}

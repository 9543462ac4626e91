package v1alpha1

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

const maxServiceProcedures = 2000

// Validate applies the CRD's validation rules to the service, without regard to other objects. Call Default first. The error
// is an errors.Aggregate of *field.Error, each with the invalid field's path in Field and advice in Detail.
func (s *WampService) Validate() error {
	spec := field.NewPath("spec")
	settings := s.Spec.ProcedureSpec()
	return slices.Concat(
		validateName(s.Name),
		validateClusterRef(spec.Child("clusterRef"), s.Spec.ClusterRef),
		validateRealm(spec.Child("realm"), s.Spec.Realm),
		validateServiceProcedures(spec.Child("procedures"), s.Spec.Procedures, s.Spec.Invoke),
		validateInstanceConcurrency(spec.Child("instanceConcurrency"), s.Spec.InstanceConcurrency),
		settings.validateSettings(spec),
	).ToAggregate()
}

func validateInstanceConcurrency(path *field.Path, limit *int32) field.ErrorList {
	if limit != nil && (*limit < 1 || *limit > maxConcurrency) {
		return field.ErrorList{field.Invalid(path, *limit, msgConcurrency)}
	}
	return nil
}

func validateServiceProcedures(path *field.Path, entries []ServiceProcedure, invoke InvocationPolicy) (errs field.ErrorList) {
	if len(entries) == 0 {
		errs = append(errs, field.Required(path, "should have at least 1 items, for example {uri: com.example., match: prefix}"))
	}
	if len(entries) > maxServiceProcedures {
		errs = append(errs, field.TooMany(path, len(entries), maxServiceProcedures))
	}
	seen := make(map[ServiceProcedure]bool, len(entries))
	for i, entry := range entries {
		at := path.Index(i)
		key := ServiceProcedure{URI: entry.URI, Match: entry.Match}
		if seen[key] {
			errs = append(errs, field.Invalid(at, entry.URI, "an earlier entry has the same uri and match: merge the two"))
		}
		seen[key] = true
		limits := WampProcedureSpec{
			DuringHandover: entry.DuringHandover,
			Hold:           entry.Hold,
			Timeout:        entry.Timeout,
			LatencyTarget:  entry.LatencyTarget,
			Concurrency:    entry.Concurrency,
			Queue:          entry.Queue,
		}
		errs = append(errs, validateProcedureURI(at, entry.Match, entry.URI)...)
		errs = append(errs, limits.validateLimits(at)...)
		errs = append(errs, entry.OutlierDetection.validate(at.Child("outlierDetection"), invoke)...)
	}
	return errs
}

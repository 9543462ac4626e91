package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

const maxTrafficShares = 64

func (s *WampProcedureSpec) validateTraffic(path *field.Path) (errs field.ErrorList) {
	shares := s.Traffic.Shares()
	if len(shares) > maxTrafficShares {
		errs = append(errs, field.TooMany(path, len(shares), maxTrafficShares))
	}
	if s.Traffic != nil && s.HTTP != nil {
		errs = append(errs, field.Forbidden(path, "traffic may not be set together with http"))
	}
	sum := 0
	for i, share := range shares {
		instances := path.Index(i).Child("instances")
		if share.Instances == "" {
			errs = append(errs, field.Invalid(instances, share.Instances, "must be the name of an instance, or a pattern such as billing-canary-*"))
		}
		errs = append(errs, validateLength(instances, share.Instances, maxPreferredLength)...)
		errs = append(errs, validateNumber(path.Index(i).Child("percent"), &share.Percent, 0, 100)...)
		if share.Percent != 0 && s.Invoke.HasActiveCallee() {
			errs = append(errs, field.Invalid(path.Index(i).Child("percent"), share.Percent, "percent must be 0 when invoke is single, first or last"))
		}
		sum += int(share.Percent)
	}
	if sum > 100 {
		errs = append(errs, field.Invalid(path, sum, "the percentages must not add up to more than 100"))
	}
	return errs
}

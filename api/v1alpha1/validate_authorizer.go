package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

// msgAuthorizerURI matches the message of the CRD's validation rule.
const msgAuthorizerURI = "must be a URI of dot-separated components, without white space and '#', for example com.example.authorize"

// maxAuthorizerLength limits an authorizer's URI so that the topic PROCEDURE.clear, which clears its cached answers, fits
// into MaxURILength.
const maxAuthorizerLength = MaxURILength - len(".clear")

func validateAuthorizer(at *field.Path, a *Authorizer) (errs field.ErrorList) {
	errs = append(errs, validateLength(at.Child("procedure"), a.Procedure, maxAuthorizerLength)...)
	if !validURI(a.Procedure) {
		errs = append(errs, field.Invalid(at.Child("procedure"), a.Procedure, msgAuthorizerURI))
	}
	if a.Realm != "" {
		errs = append(errs, validateLength(at.Child("realm"), a.Realm, MaxURILength)...)
		if !validURI(a.Realm) {
			errs = append(errs, field.Invalid(at.Child("realm"), a.Realm, msgRealmURI))
		}
	}
	return errs
}

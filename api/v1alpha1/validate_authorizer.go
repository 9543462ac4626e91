package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

// sayAuthorizerURI is the sentence of the rule in the schema.
const sayAuthorizerURI = "must be a URI of dot-separated components, without white space and '#', for example com.example.authorize"

// maxAuthorizerLength leaves room for the topic PROCEDURE.clear.
const maxAuthorizerLength = MaxURILength - len(".clear")

func validateAuthorizer(at *field.Path, a *Authorizer) (errs field.ErrorList) {
	errs = append(errs, validateLength(at.Child("procedure"), a.Procedure, maxAuthorizerLength)...)
	if !validURI(a.Procedure) {
		errs = append(errs, field.Invalid(at.Child("procedure"), a.Procedure, sayAuthorizerURI))
	}
	if a.Realm != "" {
		errs = append(errs, validateLength(at.Child("realm"), a.Realm, MaxURILength)...)
		if !validURI(a.Realm) {
			errs = append(errs, field.Invalid(at.Child("realm"), a.Realm, sayRealmURI))
		}
	}
	return errs
}

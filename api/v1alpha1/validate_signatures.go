package v1alpha1

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

const maxSignatures = 4

var signatureSchemes = []SignatureScheme{SchemeCrossbar, SchemeGitHub, SchemeGitLab, SchemeStripe, SchemeStandardWebhooks}

func validateSignatures(list *field.Path, signatures []SignatureCredential) (errs field.ErrorList) {
	if len(signatures) == 0 {
		errs = append(errs, field.Required(list, "must contain at least one signature"))
	}
	if n := len(signatures); n > maxSignatures {
		errs = append(errs, field.TooMany(list, n, maxSignatures))
	}
	for i, s := range signatures {
		at := list.Index(i)
		if !slices.Contains(signatureSchemes, s.Scheme) {
			errs = append(errs, field.NotSupported(at.Child("scheme"), s.Scheme, signatureSchemes))
		}
		errs = append(errs, validateSecretKey(at.Child("secretRef"), s.SecretRef)...)
		if s.Action != ActionCall && s.Action != ActionPublish {
			errs = append(errs, field.Invalid(at, s.Action, "action must be call or publish"))
		}
		errs = append(errs, validateLength(at.Child("uri"), s.URI, MaxURILength)...)
		switch {
		case s.URI == "" && s.Scheme != SchemeCrossbar:
			errs = append(errs, field.Invalid(at, s.Scheme, "uri is required unless scheme is Crossbar: the signature of a webhook does not cover its URL"))
		case s.URI != "" && !validURI(s.URI):
			errs = append(errs, field.Invalid(at.Child("uri"), s.URI, "must be a URI of dot-separated components, without white space and '#'"))
		}
	}
	return errs
}

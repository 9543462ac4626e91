package v1alpha1

import (
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// These messages match the CRD's validation rules.
const (
	msgTokenRole          = "the role of each entry of tokens must be listed in roles"
	msgNoTokenRole        = "must set at least one of role, roleClaim"
	msgIssuerTwice        = "each combination of issuer and audience must be unique"
	msgIssuer             = "must be an https URL, exactly as its tokens have it in iss, for example https://login.example.com/realms/shop"
	msgPlainIssuer        = "must be an https URL unless keysRef is set"
	msgDiscoveryURL       = "must be an https URL, for example https://login.example.com/.well-known/openid-configuration"
	msgAudience           = "must be the audience that the tokens have in aud"
	msgCookie             = "must be the name of a cookie, for example session"
	msgAuthIDPrefix       = "must be text without white space, '.' and '#', for example staff:"
	msgServiceAccountName = "must be the name of a ServiceAccount"
)

// These limits match the CRD's validation markers.
const (
	maxTokenIssuers = 8
	maxIssuerLength = 512
	maxDiscoveryURL = 1024
	maxClaimLength  = 255
	maxAccountName  = 253
	maxAuthorities  = 65536
)

var (
	issuerURL    = regexp.MustCompile(`^https?://[^\t\n\f\r ?#@/]+(/[^\t\n\f\r ?#]*)?$`)
	discoveryURL = regexp.MustCompile(`^https://[^\s?#@/]+/[^\s#]*$`)
	authIDPrefix = regexp.MustCompile(`^[^\s.#]*$`)
	cookieName   = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
)

func validateTokens(spec *field.Path, realm *WampRealmSpec) (errs field.ErrorList) {
	path := spec.Child("tokens")
	if n := len(realm.Tokens); n > maxTokenIssuers {
		errs = append(errs, field.TooMany(path, n, maxTokenIssuers))
	}
	type source struct{ issuer, audience string }
	seen := map[source]bool{}
	for i := range realm.Tokens {
		t, at := &realm.Tokens[i], path.Index(i)
		errs = append(errs, validateTokenIssuer(at, t)...)
		if t.Role != "" && !slices.ContainsFunc(realm.Roles, func(role Role) bool { return role.Name == t.Role }) {
			errs = append(errs, field.Invalid(at.Child("role"), t.Role, msgTokenRole))
		}
		if seen[source{t.Issuer, t.Audience}] {
			errs = append(errs, field.Invalid(at.Child("issuer"), t.Issuer, msgIssuerTwice))
		}
		seen[source{t.Issuer, t.Audience}] = true
	}
	return errs
}

func validateTokenIssuer(at *field.Path, t *TokenIssuer) (errs field.ErrorList) {
	errs = append(errs, validateLength(at.Child("issuer"), t.Issuer, maxIssuerLength)...)
	if !issuerURL.MatchString(t.Issuer) {
		errs = append(errs, field.Invalid(at.Child("issuer"), t.Issuer, msgIssuer))
	}
	if t.KeysRef == nil && strings.HasPrefix(t.Issuer, "http://") {
		errs = append(errs, field.Invalid(at.Child("issuer"), t.Issuer, msgPlainIssuer))
	}
	errs = append(errs, validateLength(at.Child("discoveryURL"), t.DiscoveryURL, maxDiscoveryURL)...)
	if t.DiscoveryURL != "" && !discoveryURL.MatchString(t.DiscoveryURL) {
		errs = append(errs, field.Invalid(at.Child("discoveryURL"), t.DiscoveryURL, msgDiscoveryURL))
	}
	errs = append(errs, validateLength(at.Child("audienceClaim"), t.AudienceClaim, maxClaimLength)...)
	errs = append(errs, validateLength(at.Child("audience"), t.Audience, maxClaimLength)...)
	if t.Audience == "" {
		errs = append(errs, field.Required(at.Child("audience"), msgAudience))
	}
	errs = append(errs, validateLength(at.Child("authidClaim"), t.AuthIDClaim, maxClaimLength)...)
	errs = append(errs, validateLength(at.Child("authidPrefix"), t.AuthIDPrefix, maxNameLength)...)
	if !authIDPrefix.MatchString(t.AuthIDPrefix) {
		errs = append(errs, field.Invalid(at.Child("authidPrefix"), t.AuthIDPrefix, msgAuthIDPrefix))
	}
	if t.Attributes != nil {
		errs = append(errs, validateAttributePaths(at.Child("attributes", "claims"), t.Attributes.Claims)...)
	}
	errs = append(errs, validateLength(at.Child("roleClaim"), t.RoleClaim, maxClaimLength)...)
	if t.Role == "" && t.RoleClaim == "" {
		errs = append(errs, field.Invalid(at, t.Issuer, msgNoTokenRole))
	}
	errs = append(errs, validateCookie(at.Child("cookie"), t.Cookie)...)
	if t.KeysRef != nil {
		errs = append(errs, validateSecretKey(at.Child("keysRef"), *t.KeysRef)...)
	}
	return append(errs, validateLength(at.Child("certificateAuthority"), t.CertificateAuthority, maxAuthorities)...)
}

func validateCookie(at *field.Path, name string) field.ErrorList {
	errs := validateLength(at, name, maxClaimLength)
	if name != "" && !cookieName.MatchString(name) {
		errs = append(errs, field.Invalid(at, name, msgCookie))
	}
	return errs
}

func validateServiceAccount(at *field.Path, a *ServiceAccountCredential) (errs field.ErrorList) {
	if a.Name == "" {
		errs = append(errs, field.Required(at.Child("name"), msgServiceAccountName))
	}
	errs = append(errs, validateLength(at.Child("name"), a.Name, maxAccountName)...)
	return append(errs, validateLength(at.Child("namespace"), a.Namespace, maxNameLength)...)
}

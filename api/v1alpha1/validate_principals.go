package v1alpha1

import (
	"regexp"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// These messages match the CRD's validation rules.
const (
	msgAuthID            = "must be an authid of 1 to 255 characters without white space, for example alice or sensor-7@example.com"
	msgPrincipalRole     = "the role of each principal must be listed in roles"
	msgNoCredential      = "must set at least one of ticket, wampcra, scram, cryptosign, certificate, serviceAccount, http"
	msgSecretName        = "must be the name of a Secret"
	msgSecretKey         = "must be a key of the Secret's data"
	msgCRASalt           = "must be a salt of 1 to 255 characters, unique to each principal"
	msgCRAIterations     = "must be between 100 and 10000000"
	msgCRAKeyLength      = "must be between 16 and 64 bytes"
	msgMemoryKDF         = "memory is required for argon2id13 and forbidden for pbkdf2"
	msgKDFIterations     = "must be between 4096 and 10000000 for pbkdf2, or between 1 and 100000 for argon2id13"
	msgSCRAMSalt         = "must be a salt of 8 to 64 bytes in base64, unique to each principal"
	msgMemory            = "must be between 8 and 4194304 KiB"
	msgPublicKeys        = "must contain at least one public key, each of 64 hex digits"
	msgNoCertificate     = "must set at least one of fingerprints, subjects, names"
	msgFingerprint       = "each fingerprint must be 64 hex digits, for example as openssl x509 -noout -fingerprint -sha256 prints it"
	msgSubject           = "must be a subject, for example CN=sensor-7,O=Example"
	msgAlternativeName   = "must be a name, for example sensor-7.example.com"
	msgNoMethod          = "must contain at least one of anonymous, ticket, wampcra, cryptosign"
	msgCookieMethod      = "cookie requires ticket or anonymous in methods"
	msgMethodTwice       = "each method must be listed in at most one authenticator"
	msgMethodRepeated    = "this authenticator lists the method twice: " + msgMethodTwice + ", and only once"
	msgAnonymousDeclared = "anonymous and an authenticator for the method anonymous are mutually exclusive"
)

// These limits match the CRD's validation markers.
const (
	maxPrincipals     = 512
	maxAuthenticators = 4
	maxCredentials    = 16 // keys or certificates of one principal
	maxAuthIDLength   = 255
	maxSecretName     = 253
	minPBKDF2Rounds   = 4096
	maxPBKDF2Rounds   = 10000000
	maxArgon2Rounds   = 100000
	maxMemory         = 4194304 // KiB
)

// The formats of a principal's fields. White space means the same characters as in hasForbidden.
var (
	authID      = regexp.MustCompile(`^[^\t\n\f\r ]+$`)
	scramSalt   = regexp.MustCompile(`^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$`)
	publicKey   = regexp.MustCompile(`^[0-9a-fA-F]{64}$`)
	fingerprint = regexp.MustCompile(`^([0-9a-fA-F]{2}:?){31}[0-9a-fA-F]{2}$`)
)

func validatePrincipals(spec *field.Path, realm *WampRealmSpec) (errs field.ErrorList) {
	path := spec.Child("principals")
	if n := len(realm.Principals); n > maxPrincipals {
		errs = append(errs, field.TooMany(path, n, maxPrincipals))
	}
	seen := make(map[string]bool, len(realm.Principals))
	for i := range realm.Principals {
		p, at := &realm.Principals[i], path.Index(i)
		errs = append(errs, validateLength(at.Child("authid"), p.AuthID, maxAuthIDLength)...)
		if !authID.MatchString(p.AuthID) {
			errs = append(errs, field.Invalid(at.Child("authid"), p.AuthID, msgAuthID))
		}
		if seen[p.AuthID] {
			errs = append(errs, field.Invalid(at.Child("authid"), p.AuthID, "authids must be unique"))
		}
		seen[p.AuthID] = true
		if !slices.ContainsFunc(realm.Roles, func(role Role) bool { return role.Name == p.Role }) {
			errs = append(errs, field.Invalid(at.Child("role"), p.Role, msgPrincipalRole))
		}
		errs = append(errs, validateCredentials(at, p)...)
		if p.Attributes != nil {
			errs = append(errs, validateAttributeValues(at.Child("attributes", "values"), p.Attributes.Values)...)
		}
	}
	return errs
}

func validateCredentials(at *field.Path, p *Principal) (errs field.ErrorList) {
	if p.Ticket == nil && p.WampCRA == nil && p.SCRAM == nil && p.Cryptosign == nil && p.Certificate == nil && p.ServiceAccount == nil && p.HTTP == nil {
		errs = append(errs, field.Invalid(at, p.AuthID, msgNoCredential))
	}
	if p.HTTP != nil {
		errs = append(errs, validateSignatures(at.Child("http", "signatures"), p.HTTP.Signatures)...)
	}
	if p.Ticket != nil {
		errs = append(errs, validateSecretKey(at.Child("ticket", "secretRef"), p.Ticket.SecretRef)...)
	}
	if p.WampCRA != nil {
		errs = append(errs, validateSecretKey(at.Child("wampcra", "secretRef"), p.WampCRA.SecretRef)...)
		if salted := p.WampCRA.Salted; salted != nil {
			errs = append(errs, validateCRASalt(at.Child("wampcra", "salted"), salted)...)
		}
	}
	if p.SCRAM != nil {
		errs = append(errs, validateSCRAM(at.Child("scram"), p.SCRAM)...)
	}
	if p.Cryptosign != nil {
		keys := at.Child("cryptosign", "publicKeys")
		if n := len(p.Cryptosign.PublicKeys); n > maxCredentials {
			errs = append(errs, field.TooMany(keys, n, maxCredentials))
		}
		if n := len(p.Cryptosign.PublicKeys); n == 0 || !all(p.Cryptosign.PublicKeys, publicKey.MatchString) {
			errs = append(errs, field.Invalid(keys, p.Cryptosign.PublicKeys, msgPublicKeys))
		}
	}
	if p.Certificate != nil {
		errs = append(errs, validateCertificate(at.Child("certificate"), p.Certificate)...)
	}
	if p.ServiceAccount != nil {
		errs = append(errs, validateServiceAccount(at.Child("serviceAccount"), p.ServiceAccount)...)
	}
	return errs
}

func validateCRASalt(at *field.Path, s *CRASalt) (errs field.ErrorList) {
	errs = append(errs, validateLength(at.Child("salt"), s.Salt, 255)...)
	if s.Salt == "" {
		errs = append(errs, field.Invalid(at.Child("salt"), s.Salt, msgCRASalt))
	}
	if s.Iterations < 100 || s.Iterations > maxPBKDF2Rounds {
		errs = append(errs, field.Invalid(at.Child("iterations"), s.Iterations, msgCRAIterations))
	}
	if s.KeyLength < 16 || s.KeyLength > 64 {
		errs = append(errs, field.Invalid(at.Child("keyLength"), s.KeyLength, msgCRAKeyLength))
	}
	return errs
}

func validateSCRAM(at *field.Path, s *SCRAMCredential) (errs field.ErrorList) {
	errs = append(errs, validateEnum(at.Child("kdf"), s.KDF, KDFArgon2, KDFPBKDF2, KDFArgon2Old)...)
	lowest, highest := int32(1), int32(maxArgon2Rounds)
	if s.KDF == KDFPBKDF2 {
		lowest, highest = minPBKDF2Rounds, maxPBKDF2Rounds
	}
	if s.Iterations < lowest || s.Iterations > highest {
		errs = append(errs, field.Invalid(at, s.Iterations, msgKDFIterations))
	}
	if (s.KDF == KDFPBKDF2) == (s.Memory != 0) {
		errs = append(errs, field.Invalid(at, s.Memory, msgMemoryKDF))
	} else if s.Memory != 0 && (s.Memory < 8 || s.Memory > maxMemory) {
		errs = append(errs, field.Invalid(at.Child("memory"), s.Memory, msgMemory))
	}
	errs = append(errs, validateLength(at.Child("salt"), s.Salt, 88)...)
	if !scramSalt.MatchString(s.Salt) || len(s.Salt) < 12 {
		errs = append(errs, field.Invalid(at.Child("salt"), s.Salt, msgSCRAMSalt))
	}
	errs = append(errs, validateSecretKey(at.Child("storedKeyRef"), s.StoredKeyRef)...)
	return append(errs, validateSecretKey(at.Child("serverKeyRef"), s.ServerKeyRef)...)
}

func validateCertificate(at *field.Path, c *CertificateCredential) (errs field.ErrorList) {
	if len(c.Fingerprints)+len(c.Subjects)+len(c.Names) == 0 {
		errs = append(errs, field.Invalid(at, "", msgNoCertificate))
	}
	list := func(name string, values []string, length int, good func(string) bool, message string) {
		path := at.Child(name)
		if len(values) > maxCredentials {
			errs = append(errs, field.TooMany(path, len(values), maxCredentials))
		}
		for i, v := range values {
			errs = append(errs, validateLength(path.Index(i), v, length)...)
		}
		if !all(values, good) {
			errs = append(errs, field.Invalid(path, values, message))
		}
	}
	nonEmpty := func(s string) bool { return s != "" }
	list("fingerprints", c.Fingerprints, 95, fingerprint.MatchString, msgFingerprint)
	list("subjects", c.Subjects, 255, nonEmpty, msgSubject)
	list("names", c.Names, 255, nonEmpty, msgAlternativeName)
	return errs
}

func validateSecretKey(at *field.Path, ref SecretKeyReference) (errs field.ErrorList) {
	errs = append(errs, validateLength(at.Child("name"), ref.Name, maxSecretName)...)
	errs = append(errs, validateLength(at.Child("key"), ref.Key, maxSecretName)...)
	if ref.Name == "" {
		errs = append(errs, field.Invalid(at.Child("name"), ref.Name, msgSecretName))
	}
	if ref.Key == "" {
		errs = append(errs, field.Invalid(at.Child("key"), ref.Key, msgSecretKey))
	}
	return errs
}

func validateAuthenticators(spec *field.Path, realm *WampRealmSpec) (errs field.ErrorList) {
	path := spec.Child("authenticators")
	if n := len(realm.Authenticators); n > maxAuthenticators {
		errs = append(errs, field.TooMany(path, n, maxAuthenticators))
	}
	seen := map[AuthMethod]bool{}
	for i, a := range realm.Authenticators {
		at := path.Index(i)
		if len(a.Methods) == 0 {
			errs = append(errs, field.Invalid(at.Child("methods"), a.Methods, msgNoMethod))
		}
		for j, method := range a.Methods {
			errs = append(errs, validateEnum(at.Child("methods").Index(j), method, AuthAnonymous, AuthTicket, AuthWampCRA, AuthCryptosign)...)
			if slices.Contains(a.Methods[:j], method) {
				errs = append(errs, field.Invalid(at.Child("methods").Index(j), method, msgMethodRepeated))
			} else if seen[method] {
				errs = append(errs, field.Invalid(spec, method, msgMethodTwice))
			}
			seen[method] = true
		}
		errs = append(errs, validateLength(at.Child("procedure"), a.Procedure, MaxURILength)...)
		if !validURI(a.Procedure) {
			errs = append(errs, field.Invalid(at.Child("procedure"), a.Procedure, msgAuthenticatorURI))
		}
		if a.Realm != "" {
			errs = append(errs, validateLength(at.Child("realm"), a.Realm, MaxURILength)...)
			if !validURI(a.Realm) {
				errs = append(errs, field.Invalid(at.Child("realm"), a.Realm, msgRealmURI))
			}
		}
		if a.Attributes != nil {
			errs = append(errs, validateAttributePaths(at.Child("attributes", "fields"), a.Attributes.Fields)...)
		}
		errs = append(errs, validateCookie(at.Child("cookie"), a.Cookie)...)
		if a.Cookie != "" && !slices.Contains(a.Methods, AuthTicket) && !slices.Contains(a.Methods, AuthAnonymous) {
			errs = append(errs, field.Invalid(at, a.Cookie, msgCookieMethod))
		}
		if c := a.WampCRA; c != nil {
			if c.Iterations < 100 || c.Iterations > maxPBKDF2Rounds {
				errs = append(errs, field.Invalid(at.Child("wampcra", "iterations"), c.Iterations, msgCRAIterations))
			}
			if c.KeyLength < 16 || c.KeyLength > 64 {
				errs = append(errs, field.Invalid(at.Child("wampcra", "keyLength"), c.KeyLength, msgCRAKeyLength))
			}
		}
	}
	if realm.Anonymous != nil && seen[AuthAnonymous] {
		errs = append(errs, field.Invalid(spec, AuthAnonymous, msgAnonymousDeclared))
	}
	return errs
}

func all(values []string, good func(string) bool) bool {
	return !slices.ContainsFunc(values, func(v string) bool { return !good(v) })
}

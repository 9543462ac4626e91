package v1alpha1

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// These messages match the CRDs' validation rules.
const (
	msgEgressHost     = "must be a host in lower case without scheme and port, for example api.example.com, *.example.com, 10.8.0.1, 10.8.0.0/16 or *"
	msgEgressPorts    = "must be between 1 and 65535"
	msgTargetURL      = "must be an http or https URL without user, password, white space and '#', for example https://api.example.com/orders"
	msgURLSource      = "exactly one of url and urlSecretRef must be set"
	msgHeaderName     = "must be a header name of letters, digits, '-', '_' and '.', for example Authorization"
	msgHeaderReserved = "must not be a header that the router controls"
	msgHeaderSource   = "exactly one of value and secretRef must be set"
	msgHeaderValue    = "must be one line without control characters"
	msgWebhookName    = "must be a name of lower-case letters, digits and '-', for example orders"
	msgWebhookTwice   = "webhook names must be unique"
	msgWebhookMeta    = "must not be a meta topic: meta events are not sent to webhooks"
	msgServiceInvoke  = "http may only be set when invoke is random or roundrobin"
)

// MaxWebhooks is how many webhooks a realm can have.
const MaxWebhooks = 64

// These limits match the CRDs' validation markers.
const (
	maxEgressRules        = 128
	maxEgressPorts        = 16
	maxHostLength         = 253
	maxURLLength          = 2048
	maxHeaders            = 16
	maxHeaderValue        = 1024
	maxQueueLength        = 1000000
	maxWebhookConcurrency = 64
	maxRetries            = 10
	maxResponseBytes      = 16 << 20
)

var (
	hostPattern      = regexp.MustCompile(`^([*][.])?[-_a-z0-9]+([.][-_a-z0-9]+)*$`)
	targetURL        = regexp.MustCompile(`^https?://[^\s?#@/:][^\s?#@/]*([/?][^\s#]*)?$`)
	headerName       = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)
	reservedHeader   = regexp.MustCompile(`^(?i)(host|connection|content-length|transfer-encoding|accept-encoding|te|trailer|upgrade|webhook-(id|timestamp|signature))$`)
	controlCharacter = regexp.MustCompile(`[[:cntrl:]]`)
	webhookName      = regexp.MustCompile(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
)

// ValidTargetURL reports whether text can be the URL of an HTTPTarget.
func ValidTargetURL(text string) bool {
	_, err := url.ParseRequestURI(text)
	return err == nil && targetURL.MatchString(text)
}

// ValidHeaderName reports whether users may set a header of this name.
func ValidHeaderName(name string) bool {
	return headerName.MatchString(name) && !reservedHeader.MatchString(name)
}

// ValidHeaderValue reports whether value is one line without control characters.
func ValidHeaderValue(value string) bool { return !controlCharacter.MatchString(value) }

func (e *Egress) validate(path *field.Path) (errs field.ErrorList) {
	if e == nil {
		return nil
	}
	if n := len(e.Allow); n > maxEgressRules {
		errs = append(errs, field.TooMany(path.Child("allow"), n, maxEgressRules))
	}
	for i, rule := range e.Allow {
		at := path.Child("allow").Index(i)
		errs = append(errs, validateLength(at.Child("host"), rule.Host, maxHostLength)...)
		if rule.Host != anyPublicHost && !hostPattern.MatchString(rule.Host) && !rule.addresses().IsValid() {
			errs = append(errs, field.Invalid(at.Child("host"), rule.Host, msgEgressHost))
		}
		if n := len(rule.Ports); n > maxEgressPorts {
			errs = append(errs, field.TooMany(at.Child("ports"), n, maxEgressPorts))
		}
		if slices.ContainsFunc(rule.Ports, func(p int32) bool { return p < 1 || p > 65535 }) {
			errs = append(errs, field.Invalid(at.Child("ports"), rule.Ports, msgEgressPorts))
		}
	}
	return append(errs, validateLength(path.Child("certificateAuthority"), e.CertificateAuthority, maxAuthorities)...)
}

func validateWebhooks(path *field.Path, webhooks []Webhook) (errs field.ErrorList) {
	if n := len(webhooks); n > MaxWebhooks {
		errs = append(errs, field.TooMany(path, n, MaxWebhooks))
	}
	seen := map[string]bool{}
	for i := range webhooks {
		w, at := &webhooks[i], path.Index(i)
		errs = append(errs, validateLength(at.Child("name"), w.Name, maxNameLength)...)
		if !webhookName.MatchString(w.Name) {
			errs = append(errs, field.Invalid(at.Child("name"), w.Name, msgWebhookName))
		}
		if seen[w.Name] {
			errs = append(errs, field.Invalid(at.Child("name"), w.Name, msgWebhookTwice))
		}
		seen[w.Name] = true
		if reservedURI(w.URI) {
			errs = append(errs, field.Invalid(at.Child("uri"), w.URI, msgWebhookMeta))
		}
		errs = slices.Concat(errs, validatePattern(at, w.Match, w.URI), validateTarget(at, &w.HTTPTarget),
			validateTimeout(at.Child("maxAge"), w.MaxAge),
			validateNumber(at.Child("queueLength"), w.QueueLength, 1, maxQueueLength),
			validateNumber(at.Child("concurrency"), w.Concurrency, 1, maxWebhookConcurrency))
	}
	return errs
}

func (s *WampProcedureSpec) validateHTTP(at *field.Path) (errs field.ErrorList) {
	if s.HTTP == nil {
		return nil
	}
	if s.Invoke != InvokeRandom && s.Invoke != InvokeRoundRobin {
		errs = append(errs, field.Invalid(at, s.Invoke, msgServiceInvoke))
	}
	return slices.Concat(errs, validateTarget(at, &s.HTTP.HTTPTarget),
		validateEnum(at.Child("format"), s.HTTP.Format, FormatJSON, FormatRequest),
		validateNumber(at.Child("retries"), s.HTTP.Retries, 0, maxRetries),
		validateNumber(at.Child("maxResponseBytes"), s.HTTP.MaxResponseBytes, 1, maxResponseBytes))
}

func validateTarget(at *field.Path, t *HTTPTarget) field.ErrorList {
	errs := slices.Concat(validateLength(at.Child("url"), t.URL, maxURLLength),
		validateEnum(at.Child("method"), t.Method, "POST", "PUT", "PATCH"), validateTimeout(at.Child("timeout"), t.Timeout))
	switch {
	case (t.URL != "") == (t.URLSecretRef != nil):
		errs = append(errs, field.Invalid(at, t.URL, msgURLSource))
	case t.URLSecretRef != nil:
		errs = append(errs, validateSecretKey(at.Child("urlSecretRef"), *t.URLSecretRef)...)
	case !ValidTargetURL(t.URL):
		errs = append(errs, field.Invalid(at.Child("url"), t.URL, msgTargetURL))
	}
	if t.SigningSecretRef != nil {
		errs = append(errs, validateSecretKey(at.Child("signingSecretRef"), *t.SigningSecretRef)...)
	}
	if n := len(t.Headers); n > maxHeaders {
		errs = append(errs, field.TooMany(at.Child("headers"), n, maxHeaders))
	}
	for i, h := range t.Headers {
		errs = append(errs, validateHeader(at.Child("headers").Index(i), h)...)
	}
	return errs
}

func validateHeader(at *field.Path, h HTTPHeader) field.ErrorList {
	errs := slices.Concat(validateLength(at.Child("name"), h.Name, maxNameLength), validateLength(at.Child("value"), h.Value, maxHeaderValue))
	switch {
	case !headerName.MatchString(h.Name):
		errs = append(errs, field.Invalid(at.Child("name"), h.Name, msgHeaderName))
	case reservedHeader.MatchString(h.Name):
		errs = append(errs, field.Invalid(at.Child("name"), h.Name, msgHeaderReserved))
	}
	switch {
	case (h.Value != "") == (h.SecretRef != nil):
		errs = append(errs, field.Invalid(at, h.Name, msgHeaderSource))
	case h.SecretRef != nil:
		errs = append(errs, validateSecretKey(at.Child("secretRef"), *h.SecretRef)...)
	case !ValidHeaderValue(h.Value):
		errs = append(errs, field.Invalid(at.Child("value"), h.Value, msgHeaderValue))
	}
	return errs
}

func validateTimeout(at *field.Path, d *metav1.Duration) field.ErrorList {
	if d != nil && (d.Duration < minTimeout || d.Duration > maxTimeout) {
		return field.ErrorList{field.Invalid(at, d.Duration.String(), msgTimeout)}
	}
	return nil
}

func validateNumber(at *field.Path, n *int32, least, most int32) field.ErrorList {
	if n != nil && (*n < least || *n > most) {
		return field.ErrorList{field.Invalid(at, *n, fmt.Sprintf("must be between %d and %d", least, most))}
	}
	return nil
}

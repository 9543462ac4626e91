package kubeapi

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// This file classifies the errors of the API server.
//
// An HTTP status code alone is ambiguous: a webhook chooses its own code, and several permanent refusals have the code 500.
// So only Classify interprets codes and messages, and callers decide how to react to each ErrorKind.

// ErrorKind is the category of an error from the API server.
type ErrorKind int

const (
	// OtherError covers a nil error, NotFound, and failures that say nothing about the request, such as a timeout.
	OtherError ErrorKind = iota
	// Conflict means that the object has changed since it was read.
	Conflict
	// Forbidden means that a role, a quota or a policy does not allow the request.
	Forbidden
	// BadRequest is status 400. It is the default code of a webhook's denial, and the response to an undecodable object.
	BadRequest
	// DryRunUnsupported means that a webhook with side effects prevents every dry run. The object itself has not been
	// evaluated.
	DryRunUnsupported
	// Invalid means that validation or a policy has rejected the object. A retry can succeed only with a changed object.
	Invalid
	// InvalidSpec is like Invalid, and all causes are fields of the spec.
	InvalidSpec
	// QuotaRequired means that the API server admits the object only in namespaces with a quota for its scope.
	QuotaRequired
	// Unmergeable means that server-side apply cannot merge the object, for example because a list has a key twice.
	Unmergeable
	// WebhookDown means that the API server has failed to call a webhook with failurePolicy Fail.
	WebhookDown
	// WebhookDenied is a webhook's denial with a code other than 400, 403 or 422. It may be deliberate, or a transient
	// failure of the webhook.
	WebhookDenied
)

// webhookDenial matches the words that the API server puts before a webhook's message.
var webhookDenial = regexp.MustCompile(`^admission webhook "[^"]*" denied the request`)

// Classify returns the kind of an error, which may be wrapped or nil.
func Classify(err error) ErrorKind {
	answer, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok {
		return OtherError
	}
	message := answer.ErrStatus.Message
	switch {
	case apierrors.IsForbidden(answer):
		return Forbidden
	case apierrors.IsBadRequest(answer) && strings.Contains(message, "does not support dry run"):
		return DryRunUnsupported
	case apierrors.IsBadRequest(answer):
		return BadRequest
	case apierrors.IsInvalid(answer) && blamesOnlySpec(answer.ErrStatus.Details):
		return InvalidSpec
	case apierrors.IsInvalid(answer):
		return Invalid
	case webhookDenial.MatchString(message):
		return WebhookDenied
	case strings.Contains(message, "insufficient quota to match these scopes"):
		return QuotaRequired
	case apierrors.IsConflict(answer):
		return Conflict
	case strings.Contains(message, "failed to create typed patch object"):
		return Unmergeable
	case apierrors.IsInternalError(answer) && strings.Contains(message, "failed calling webhook"):
		return WebhookDown
	}
	return OtherError
}

func blamesOnlySpec(details *metav1.StatusDetails) bool {
	outside := func(cause metav1.StatusCause) bool { return !strings.HasPrefix(cause.Field, "spec") }
	return details != nil && len(details.Causes) > 0 && !slices.ContainsFunc(details.Causes, outside)
}

// IsRefusal reports whether authorization, admission or validation has refused the request, and would refuse it again.
func (k ErrorKind) IsRefusal() bool {
	return k == Forbidden || k == BadRequest || k == Invalid || k == InvalidSpec || k == QuotaRequired
}

// IsDenial reports whether the request was refused, or denied by a webhook with any status code. Use it where the operator
// can do without the request, so that a denial which turns out to be transient does no harm.
func (k ErrorKind) IsDenial() bool {
	return k.IsRefusal() || k == WebhookDenied
}

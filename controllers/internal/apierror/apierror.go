// Package apierror classifies the errors of the API server.
//
// A status code alone is ambiguous: a webhook chooses its own, and several lasting refusals have the code 500. So
// Classify is the one place that interprets codes and texts, and callers only decide what to do about each Kind.
package apierror

import (
	"errors"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Kind is the meaning of an error.
type Kind int

const (
	// Other is the kind of nil, of a missing object, and of failures that say nothing about the request, such as a timeout.
	Other Kind = iota
	// Conflict means that the object has changed since it was read.
	Conflict
	// Forbidden means that a role, a quota or a policy does not allow the request.
	Forbidden
	// BadRequest is the default denial of a webhook, and the answer to an object that cannot be decoded.
	BadRequest
	// DryRunUnsupported means that a webhook with side effects prevents every dry run. The object has not been judged.
	DryRunUnsupported
	// Invalid means that validation or a policy has rejected the object. Only another object can succeed.
	Invalid
	// Unmergeable means that server-side apply cannot merge the object, for example because a list has a key twice.
	Unmergeable
	// WebhookDown means that the API server has failed to call a webhook with failurePolicy Fail.
	WebhookDown
)

// Classify returns the kind of an error, which may be wrapped or nil.
func Classify(err error) Kind {
	answer, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok {
		return Other
	}
	message := answer.ErrStatus.Message
	switch {
	case apierrors.IsForbidden(answer):
		return Forbidden
	case apierrors.IsBadRequest(answer) && strings.Contains(message, "does not support dry run"):
		return DryRunUnsupported
	case apierrors.IsBadRequest(answer):
		return BadRequest
	case apierrors.IsInvalid(answer):
		return Invalid
	case apierrors.IsConflict(answer):
		return Conflict
	case strings.Contains(message, "failed to create typed patch object"):
		return Unmergeable
	case apierrors.IsInternalError(answer) && strings.Contains(message, "failed calling webhook"):
		return WebhookDown
	}
	return Other
}

// IsRefusal reports whether authorization, admission or validation has judged the request, and would refuse it again.
func (k Kind) IsRefusal() bool {
	return k == Forbidden || k == BadRequest || k == Invalid
}

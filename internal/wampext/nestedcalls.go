package wampext

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// IsNotExecuted reports whether an error has the keyword argument [NotExecutedKey], by which a router states that the call was not
// executed.
func IsNotExecuted(payload wamp.Payload) bool {
	_, found := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}.Get(NotExecutedKey)
	return found
}

// HasRefusalCause reports whether an error's keyword argument "cause" holds the error URI of a nested call, as set by the project's
// client packages. An application may use the same keyword for its own text, so only values that begin with "wamp." are
// recognized.
func HasRefusalCause(payload wamp.Payload) bool {
	cause, _ := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}.Str(causeKey)
	return strings.HasPrefix(cause, "wamp.")
}

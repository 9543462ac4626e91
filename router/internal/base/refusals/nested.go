package refusals

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// IsMarked reports whether the arguments of an error have the [Mark].
func IsMarked(payload wamp.Payload) bool {
	_, found := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}.Get(Mark)
	return found
}

// HasCause reports whether the arguments of an error name the error of a nested call, as the packages do. An
// application may use the same keyword for a text of its own, so only URIs of WAMP count.
func HasCause(payload wamp.Payload) bool {
	cause, _ := wamp.Dict{Format: payload.Format, Raw: payload.Kwargs}.Str(causeKey)
	return strings.HasPrefix(cause, "wamp.")
}

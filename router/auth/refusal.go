package auth

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Refusal is why a client is not admitted. URI and Message are for the client.
type Refusal struct {
	URI     string
	Message string
	// Args and Kwargs are those of the ERROR with which an authenticator refused.
	Args   []any
	Kwargs map[string]any
	// Relayed is set when URI is that of an authenticator's ERROR.
	Relayed bool
	// Denied is set when the client or an authenticator is the reason, and not the router.
	Denied bool
	// Logged is set when the message helps administrators and has no secret.
	Logged bool
	// Temporary is set when the client may be admitted at its next attempt.
	Temporary bool
	// Cause is the error for administrators; nil when there is nothing to fix.
	Cause error
}

func (e *Refusal) Error() string { return e.Message + " (" + e.URI + ")" }

// Unwrap returns the cause.
func (e *Refusal) Unwrap() error { return e.Cause }

// denied returns the refusal for wrong credentials. It is the same for an unknown name and a wrong
// secret.
func denied() error {
	return &Refusal{URI: wamp.ErrAuthenticationDenied, Message: "these credentials are not accepted", Denied: true}
}

// failed returns the refusal when the router cannot decide, or when the client's request is
// invalid.
func failed(cause error, format string, args ...any) error {
	return &Refusal{URI: wamp.ErrAuthenticationFailed, Message: fmt.Sprintf(format, args...), Cause: cause}
}

// unmatched returns the refusal when the realm supports none of the client's methods. missing is
// what the client did not send for a supported method.
func unmatched(methods []string, missing string) error {
	switch {
	case missing != "":
		return &Refusal{URI: wamp.ErrAuthenticationRequired, Message: missing}
	case len(methods) == 1 && methods[0] == Anonymous:
		return &Refusal{URI: wamp.ErrAuthenticationRequired,
			Message: "the realm does not admit anonymous clients: spec.anonymous of its WampRealm is not set, and the client has sent no usable credentials"}
	}
	return &Refusal{URI: wamp.ErrNoMatchingAuthMethod,
		Message: fmt.Sprintf("the realm does not support authentication by %s", shorten(methods))}
}

// shorten returns the start of a client's list of methods.
func shorten(methods []string) string {
	const most = 5
	text := ""
	for i, m := range methods {
		if i == most {
			return text + " and more"
		}
		if i > 0 {
			text += ", "
		}
		if len(m) > 40 {
			m = m[:40] + "…"
		}
		text += m
	}
	return text
}

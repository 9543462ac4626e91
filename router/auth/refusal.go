package auth

import (
	"fmt"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Refusal is the error of a failed log-in. URI and Message are sent to the client.
type Refusal struct {
	URI     string
	Message string
	// Args and Kwargs are the arguments of the ERROR with which an authenticator refused the client.
	Args   []any
	Kwargs map[string]any
	// Relayed is true if URI comes from an authenticator's ERROR.
	Relayed bool
	// Denied is true if the credentials are wrong or an authenticator has refused them, as opposed to a failure of the
	// router.
	Denied bool
	// Logged is true if Message should be logged, because it helps administrators and contains no secret.
	Logged bool
	// Temporary is set when the client may be admitted at its next attempt.
	Temporary bool
	// Cause is the error for administrators; nil when there is nothing to fix.
	Cause error
}

func (r *Refusal) Error() string { return r.Message + " (" + r.URI + ")" }

// Unwrap returns the cause.
func (r *Refusal) Unwrap() error { return r.Cause }

// denied returns the refusal for wrong credentials. It is the same for an unknown name and a wrong
// secret.
func denied() error {
	return &Refusal{URI: wamp.ErrAuthenticationDenied, Message: "these credentials are not accepted", Denied: true}
}

// failed returns the refusal for a log-in that the router cannot verify, or whose request is invalid.
func failed(cause error, format string, args ...any) error {
	return &Refusal{URI: wamp.ErrAuthenticationFailed, Message: fmt.Sprintf(format, args...), Cause: cause}
}

// noMatchingMethod returns the refusal for a client that offers no usable authentication method. If HELLO only lacked a
// detail that a supported method needs, the second argument is the message that says so.
func noMatchingMethod(methods []string, missing string) error {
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

// shorten formats a client's list of methods for an error message. It truncates long lists and long names.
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

package dealer

import (
	"errors"
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/internal/tracing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Payload passthru mode (WAMP advanced profile, "Payload Passthru Mode") is for a payload that only
// the clients understand. It is a single binary argument. The router forwards its attributes, and
// sends such payloads only to clients that announced the feature.

const (
	callerPPT = session.CallerPPT
	calleePPT = session.CalleePPT
)

// errPassthru is why an answer in payload passthru mode is not sent to a caller.
var errPassthru = errors.New("the client did not announce payload passthru mode")

func unannouncedPPT(role string) string {
	return "the client did not announce HELLO.Details.roles." + role + ".features.payload_passthru_mode"
}

// isPassthru reports whether options or details are those of a message in payload passthru mode.
func isPassthru(d wamp.Dict) bool {
	scheme, _ := d.Get("ppt_scheme")
	return isScheme(scheme)
}

func isScheme(value wamp.Value) bool {
	scheme, _ := value.Str()
	return scheme != ""
}

// schemeOption reads ppt_scheme; null and "" count as not given.
func schemeOption(value wamp.Value) (bool, error) {
	_, ok := value.Str()
	if !ok && !value.IsNull() {
		return false, errors.New("option ppt_scheme must be a string, not " + value.Kind())
	}
	return isScheme(value), nil
}

// copyPassthru copies the attributes of payload passthru mode, and those of payload transparency:
// see wamp/transparent.go.
func copyPassthru(w *wamp.DictWriter, from wamp.Dict) {
	for key, value := range from.All() {
		if isPassthruAttribute(key) {
			w.Value(key, value)
		}
	}
}

// lacksAlgorithm reports whether payload is an opaque value, as in payload transparency, although details contain no
// enc_algo. Such a message is invalid.
func lacksAlgorithm(payload wamp.Payload, details wamp.Dict) bool {
	args := wamp.Value{Format: payload.Format, Raw: payload.Args}
	if !args.Scalar() {
		return false
	}
	algorithm, _ := details.Str("enc_algo")
	return algorithm == ""
}

func isPassthruAttribute(key string) bool {
	return strings.HasPrefix(key, "ppt_") || strings.HasPrefix(key, "enc_")
}

// isCustom reports whether key names a custom option of CALL. That applies to names of at least four bytes that begin with an
// underscore, which are left to implementations (WAMP basic profile, "Extensibility"), except for the trace context. It does not apply
// to _term: callees trust that detail, so only the router may set it.
func isCustom(key string) bool {
	return len(key) > 3 && key[0] == '_' && key != termDetail && !tracing.IsContextKey(key)
}

package login

import (
	"errors"
	"slices"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// errNoAuthMethod is Crossbar.io's URI for wamp.ErrNoMatchingAuthMethod.
const errNoAuthMethod = "wamp.error.no_auth_method"

// asCrossbar returns the log-in error err with the reason URI that Crossbar.io would send. Applications written for
// Crossbar.io rely on those URIs: they show "wrong password" for not_authorized.
func asCrossbar(err error, hello *session.Hello) error {
	var refused *auth.Refusal
	if !errors.As(err, &refused) || refused.Relayed {
		return err
	}
	anonymous := !slices.ContainsFunc(hello.AuthMethods, func(method string) bool { return method != auth.Anonymous })
	unmatched := refused.URI == wamp.ErrNoMatchingAuthMethod || refused.URI == wamp.ErrAuthenticationRequired && anonymous
	renamed := *refused
	switch {
	case unmatched && hello.Realm == "":
		renamed.URI = wamp.ErrNoSuchRealm
	case unmatched:
		renamed.URI = errNoAuthMethod
	case refused.URI == wamp.ErrAuthenticationDenied || refused.URI == wamp.ErrAuthenticationRequired:
		renamed.URI = wamp.ErrNotAuthorized
	}
	return &renamed
}

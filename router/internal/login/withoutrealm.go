package login

import (
	"errors"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// realmAdvice ends the refusal of a client that names no realm, if no realm could be selected for it.
const realmAdvice = "name the realm in HELLO: only a WampRealm in the WampCluster's namespace can admit a client that names none"

// adviseRealm adds realmAdvice to the log-in error of a client that names no realm, if none of its methods is available.
func adviseRealm(err error) error {
	refused, ok := errors.AsType[*auth.Refusal](err)
	if !ok || refused.Relayed || refused.URI != wamp.ErrNoMatchingAuthMethod && refused.URI != wamp.ErrAuthenticationRequired {
		return err
	}
	advised := *refused
	advised.Message += "; " + realmAdvice
	return &advised
}

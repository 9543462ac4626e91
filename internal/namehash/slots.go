package namehash

import (
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// RegistrationID returns the hash of a procedure's name, which selects the same bucket (slot) on every replica. Different
// names can have the same hash: Table.IDOf returns an id that identifies the procedure.
func RegistrationID(realm string, match wamp.Match, uri string) wamp.ID {
	return sum('r', realm, match, uri)
}

// SubscriptionID returns the hash of the name of a topic or pattern. Different names can have the same hash.
func SubscriptionID(realm string, match wamp.Match, topic string) wamp.ID {
	return sum('s', realm, match, topic)
}

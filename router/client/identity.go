package client

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/router/internal/base/contract"
)

// Identity is what the router has verified about a caller or publisher. It is the zero value unless that client is disclosed.
type Identity struct {
	Session          uint64
	AuthID, AuthRole string
	// Attributes are the facts that the realm takes from the client's token, principal or authenticator.
	Attributes map[string]string
}

// Caller returns the identity of the caller.
func (i *Invocation) Caller() Identity { return i.identity("caller", contract.CallerAttributes) }

// Publisher returns the identity of the publisher.
func (e *Event) Publisher() Identity { return e.identity("publisher", contract.PublisherAttributes) }

func (m *Message) identity(role, attributesKey string) Identity {
	session, _ := m.details.Uint(role)
	authID, _ := m.details.Str(role + "_authid")
	authRole, _ := m.details.Str(role + "_authrole")
	who := Identity{Session: session, AuthID: strings.Clone(authID), AuthRole: strings.Clone(authRole)}
	value, _ := m.details.Get(attributesKey)
	attributes, ok := value.Dict()
	if !ok {
		return who
	}
	who.Attributes = map[string]string{}
	for name, value := range attributes.All() {
		if text, ok := value.Str(); ok {
			who.Attributes[strings.Clone(name)] = strings.Clone(text)
		}
	}
	return who
}

package client

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
)

// Identity identifies a caller or publisher, as verified by the router. It is the zero value unless the router discloses
// that client.
type Identity struct {
	Session          uint64
	AuthID, AuthRole string
	// Attributes are facts about the client, such as its tenant, that the router derived at log-in from its token, principal
	// or authenticator.
	Attributes map[string]string
}

// Caller returns the identity of the caller.
func (i *Invocation) Caller() Identity { return i.identity("caller", wampext.CallerAttributes) }

// Publisher returns the identity of the publisher.
func (e *Event) Publisher() Identity { return e.identity("publisher", wampext.PublisherAttributes) }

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

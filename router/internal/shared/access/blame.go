package access

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/ownuris"
	"github.com/wamp-operator/wamp-operator/router/auth"
)

// Blame returns a sentence if a client's authid or attribute is why the placeholders of a role do not allow a request.
// Otherwise it returns "". The role is as declared, and attributes may be nil.
func Blame(role *auth.Role, authID string, attributes ownuris.Attributes, r Request) string {
	if attributes == nil {
		attributes = ownuris.Value("")
	}
	return cmp.Or(blameAuthID(role, authID, attributes, r), blameAttribute(role, authID, attributes, r))
}

func allows(role *auth.Role, r Request) bool { return Decide(role, r, nil).Allows(r.Action) }

// blameAuthID explains a request that would be allowed, were the authid one plain component of a URI.
func blameAuthID(role *auth.Role, authID string, attributes ownuris.Attributes, r Request) string {
	flaw := ownuris.Flaw(authID)
	if authID == "" || flaw == "" || !strings.Contains(r.URI, authID) {
		return ""
	}
	r.URI = strings.ReplaceAll(r.URI, authID, ownuris.StandIn)
	if allows(role.ForClient("", attributes), r) || !allows(role.ForClient(ownuris.StandIn, attributes), r) {
		return ""
	}
	return fmt.Sprintf("%s does not stand for the authid %q, because that %s", ownuris.Placeholder, authID, flaw)
}

// blameAttribute explains a request that another value would allow. Denials are listed, so it omits the client's value.
func blameAttribute(role *auth.Role, authID string, attributes ownuris.Attributes, r Request) string {
	name := role.UnfilledAttribute()
	if name == "" || allows(role.ForClient(authID, attributes), r) {
		return ""
	}
	value := attributes.Get(name)
	flaw := ownuris.ValueFlaw(value)
	others := role.AttributeValues(r.Match, r.URI)
	if flaw != "" {
		others = append(others, ownuris.StandIn)
	}
	helps := func(other string) bool { return allows(role.ForClient(authID, ownuris.Value(other)), r) }
	helped := slices.ContainsFunc(others, helps)
	if !helped && strings.Contains(value, ".") { // it takes several components of the URI
		r.URI = strings.ReplaceAll(r.URI, value, ownuris.StandIn)
		helped = helps(ownuris.StandIn)
	}
	if !helped {
		return ""
	}
	return fmt.Sprintf("the permission has %s, and the client's attribute %s %s", ownuris.AttributePlaceholder(name), name, cmp.Or(flaw, "has another value"))
}

package auth

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// missingAttributeRules evaluates a role's permissions with {attribute:NAME} for a client that has no usable value for the attribute.
//
// Such permissions grant nothing. But if they were ignored, a wider permission or the authorizer would decide instead, and
// the client could do more than a client with a value. So an action is allowed only if it would be allowed with every value.
type missingAttributeRules struct {
	// declared is the role before its placeholders are expanded.
	declared  *Role
	attribute string
	// positions lists the indexes of the URI components at which any permission has the attribute's placeholder. It is never
	// empty.
	positions []int
	// literalPrefixes lists, for each permission that uses the attribute, its URI up to the first placeholder or empty component.
	literalPrefixes []string
	// authID is the client's authid if that is one plain URI component, and otherwise "".
	authID string
}

// newMissingAttributeRules indexes the attribute placeholders in a role's permissions. It returns nil if there are none.
func newMissingAttributeRules(declared *Role) *missingAttributeRules {
	u := &missingAttributeRules{declared: declared}
	for _, p := range declared.templated {
		for i, component := range strings.Split(p.URI, ".") {
			if name := permissions.AttributeIn(component); name != "" {
				u.attribute = name
				u.positions = append(u.positions, i)
				u.literalPrefixes = append(u.literalPrefixes, permissions.LiteralHead(p))
			}
		}
	}
	if u.attribute == "" {
		return nil
	}
	slices.Sort(u.positions)
	u.positions = slices.Compact(u.positions)
	return u
}

// UnfilledAttribute returns the NAME of an {attribute:NAME} placeholder in the role's permissions that has not been replaced
// by a value, or "". r may be nil.
func (r *Role) UnfilledAttribute() string {
	if r == nil || r.missingAttribute == nil {
		return ""
	}
	return r.missingAttribute.attribute
}

// AttributeValues returns the values for the role's unexpanded {attribute:NAME} placeholder with which a permission could
// match uri, or some URIs of a pattern. If the pattern allows any value in a component, one sample value represents them
// all. r may be nil.
func (r *Role) AttributeValues(match wamp.Match, uri string) []string {
	if r == nil {
		return nil
	}
	return r.missingAttribute.values(match, uri)
}

func (r *missingAttributeRules) values(match wamp.Match, uri string) (values []string) {
	if r == nil || match == wamp.Exact && !slices.ContainsFunc(r.literalPrefixes, func(head string) bool { return strings.HasPrefix(uri, head) }) {
		return nil
	}
	components := strings.Split(uri, ".")
	for _, i := range r.positions {
		if i < len(components) && components[i] != "" {
			values = append(values, components[i])
		}
	}
	switch match {
	case wamp.Prefix: // the last component of a prefix may be incomplete
		values = append(values, components[len(components)-1]+permissions.DummyValue)
	case wamp.Wildcard:
		values = append(values, permissions.DummyValue)
	}
	return values
}

// forSomeValue fills the role's {attribute:NAME} placeholder with each value that could affect the URI or pattern, and
// reports whether the given predicate is true for any of the resulting roles. r may be nil.
func (r *missingAttributeRules) forSomeValue(match wamp.Match, uri string, holds func(filled *Role) bool) bool {
	return slices.ContainsFunc(r.values(match, uri), func(value string) bool { return holds(r.declared.expand(r.authID, value)) })
}

// restrict returns those of the given actions that the role permits on uri, whichever value fills its {attribute:NAME}
// placeholder. It adds NameCaller or NamePublisher if any value forces the disclosure of the client's identity.
func (r *missingAttributeRules) restrict(allow Action, uri string) Action {
	either := allow
	for _, value := range r.values(wamp.Exact, uri) {
		filled := r.declared.expand(r.authID, value).granted(uri)
		allow &= filled
		either |= filled
	}
	if allow&Call != 0 {
		allow |= either & NameCaller
	}
	if allow&Publish != 0 {
		allow |= either & NamePublisher
	}
	return allow
}

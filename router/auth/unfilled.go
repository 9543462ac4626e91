package auth

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/ownuris"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// unfilled stands for the permissions with {attribute:NAME} in the role of a client without a usable value.
//
// They grant nothing. But if they were left out, a wider permission or the authorizer would decide in their place, and
// the client could do more than one with a value. So it may do only what it could do with every value.
type unfilled struct {
	// declared is the role with all its placeholders.
	declared  *Role
	attribute string
	// places are the indexes of the components at which any permission has the attribute. There is at least one.
	places []int
	// heads has the text before the first placeholder or empty component of each such permission.
	heads []string
	// authID is the client's plain authid, or empty.
	authID string
}

// newUnfilled returns nil for a role that uses no attribute.
func newUnfilled(declared *Role) *unfilled {
	u := &unfilled{declared: declared}
	for _, p := range declared.own {
		for i, component := range strings.Split(p.URI, ".") {
			if name := ownuris.AttributeIn(component); name != "" {
				u.attribute = name
				u.places = append(u.places, i)
				u.heads = append(u.heads, ownuris.LiteralHead(p))
			}
		}
	}
	if u.attribute == "" {
		return nil
	}
	slices.Sort(u.places)
	u.places = slices.Compact(u.places)
	return u
}

// UnfilledAttribute returns the name of the attribute whose value the role's permissions lack, or "". r may be nil.
func (r *Role) UnfilledAttribute() string {
	if r == nil || r.unfilled == nil {
		return ""
	}
	return r.unfilled.attribute
}

// AttributeValues returns values of UnfilledAttribute with which permissions can match a URI or a part of a pattern.
// Where a pattern leaves a component open, one value stands for all. r may be nil.
func (r *Role) AttributeValues(match wamp.Match, uri string) []string {
	if r == nil {
		return nil
	}
	return r.unfilled.values(match, uri)
}

func (u *unfilled) values(match wamp.Match, uri string) (values []string) {
	if u == nil || match == wamp.Exact && !slices.ContainsFunc(u.heads, func(head string) bool { return strings.HasPrefix(uri, head) }) {
		return nil
	}
	components := strings.Split(uri, ".")
	for _, i := range u.places {
		if i < len(components) && components[i] != "" {
			values = append(values, components[i])
		}
	}
	switch match {
	case wamp.Prefix: // its last component can go on
		values = append(values, components[len(components)-1]+ownuris.StandIn)
	case wamp.Wildcard:
		values = append(values, ownuris.StandIn)
	}
	return values
}

// forSomeValue reports whether holds is true for the role with some value that matters for a pattern. u may be nil.
func (u *unfilled) forSomeValue(match wamp.Match, uri string, holds func(filled *Role) bool) bool {
	return slices.ContainsFunc(u.values(match, uri), func(value string) bool { return holds(u.declared.expand(u.authID, value)) })
}

// restrict returns those of the actions that every value allows on a URI. The client is disclosed if any value says so.
func (u *unfilled) restrict(allow Action, uri string) Action {
	either := allow
	for _, value := range u.values(wamp.Exact, uri) {
		filled := u.declared.expand(u.authID, value).granted(uri)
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

package auth

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Authorizer is a procedure that decides where no permission of a role matches.
type Authorizer struct{ Realm, Procedure string }

// clearSuffix makes the topic whose events clear cached answers from the procedure.
const clearSuffix = ".clear"

// ClearTopic returns the topic whose events clear the cached answers of the authorizer.
func (a Authorizer) ClearTopic() string { return a.Procedure + clearSuffix }

func newAuthorizer(declared *v1alpha1.Authorizer, realm string) *Authorizer {
	if declared == nil {
		return nil
	}
	return &Authorizer{Realm: orElse(declared.Realm, realm), Procedure: declared.Procedure}
}

// Authorizers yields the authorizers of all roles. A nil Realm has none.
func (r *Realm) Authorizers(yield func(Authorizer) bool) {
	if r == nil {
		return
	}
	for _, role := range r.roles {
		if role.authorizer != nil && !yield(*role.authorizer) {
			return
		}
	}
}

// HasAuthorizer reports whether the role has an authorizer. A nil Role has none.
func (r *Role) HasAuthorizer() bool { return r != nil && r.authorizer != nil }

// Asks returns the authorizer that decides on the URIs of a pattern, or nil if permissions do.
// Permissions for some of the URIs decide on the whole pattern.
func (r *Role) Asks(match wamp.Match, uri string) *Authorizer {
	if r == nil || r.authorizer == nil || r.decides(match, uri) {
		return nil
	}
	return r.authorizer
}

// AsksAboutRest returns the authorizer of the role, unless one permission matches all URIs of the
// pattern. Unlike Asks it does so also where permissions match some of them.
func (r *Role) AsksAboutRest(match wamp.Match, uri string) *Authorizer {
	if r == nil || r.authorizer == nil {
		return nil
	}
	head := uri
	components := strings.Split(uri, ".")
	if match == wamp.Exact || match == wamp.Wildcard && !slices.Contains(components, "") {
		return r.Asks(wamp.Exact, uri)
	}
	if match == wamp.Wildcard {
		head = v1alpha1.LiteralHead(uri)
		for i := range r.wildcard {
			if _, covers := wildcardsMeet(r.wildcard[i].components, components); covers {
				return nil
			}
		}
	}
	if _, covered := r.byPrefix(head); covered {
		return nil
	}
	return r.authorizer
}

// Keeps reports whether the role keeps what it was allowed to do earlier: a permission still allows it,
// or an authorizer decided on it then. A nil Role keeps nothing.
func (r *Role) Keeps(action Action, match wamp.Match, uri string) bool {
	return r.Asks(match, uri) != nil || r.AllowsPattern(action, match, uri)
}

// decides reports whether a permission matches the URI, or one that the pattern matches.
func (r *Role) decides(match wamp.Match, uri string) bool {
	if _, exact := r.exact[uri]; exact && match == wamp.Exact {
		return true
	}
	if match != wamp.Exact {
		for permitted := range r.exact {
			if pattern.Matches(match, uri, permitted) {
				return true
			}
		}
	}
	for i := range r.prefix {
		permitted := r.prefix[i].uri
		if strings.HasPrefix(uri, permitted) || match == wamp.Prefix && strings.HasPrefix(permitted, uri) ||
			match == wamp.Wildcard && v1alpha1.PrefixMeetsWildcard(permitted, uri) {
			return true
		}
	}
	for i := range r.wildcard {
		w := &r.wildcard[i]
		switch match {
		case wamp.Exact:
			if pattern.Matches(wamp.Wildcard, w.uri, uri) {
				return true
			}
		case wamp.Prefix:
			if v1alpha1.PrefixMeetsWildcard(uri, w.uri) {
				return true
			}
		default:
			if meet, _ := wildcardsMeet(w.components, strings.Split(uri, ".")); meet {
				return true
			}
		}
	}
	return r.unfilled.forSomeValue(match, uri, func(filled *Role) bool { return filled.decides(match, uri) })
}

package auth

import (
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Authorizer names a procedure that allows or denies the requests that no permission of a role matches.
type Authorizer struct{ Realm, Procedure string }

// clearSuffix is appended to an authorizer's procedure to name the topic whose events clear its cached answers.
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

// DeclaresAuthorizer reports whether the role has an authorizer, or declares one that it may not use. A nil Role does not.
func (r *Role) DeclaresAuthorizer() bool {
	return r != nil && (r.authorizer != nil || r.lostAuthorizer)
}

// Asks returns the authorizer procedure that must decide on a request for a URI or pattern. It returns nil if the role has
// no authorizer, or if one of the role's permissions matches any URI of the pattern. The permissions then decide on the
// whole pattern.
func (r *Role) Asks(match wamp.Match, uri string) *Authorizer {
	if r == nil || r.authorizer == nil || r.anyPermissionMatches(match, uri) {
		return nil
	}
	return r.authorizer
}

// AsksAboutRest returns the authorizer procedure that decides on those URIs of a pattern that no permission of the role
// matches. It returns nil if the role has no authorizer, or if a single permission matches the whole pattern. Unlike Asks,
// it returns the authorizer even if permissions match some of the URIs.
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
			if _, covers := wildcardsOverlap(r.wildcard[i].components, components); covers {
				return nil
			}
		}
	}
	if _, covered := r.byPrefix(head); covered {
		return nil
	}
	return r.authorizer
}

// anyPermissionMatches reports whether a permission of the role matches uri or, if uri is a pattern, any URI of that
// pattern.
func (r *Role) anyPermissionMatches(match wamp.Match, uri string) bool {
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
	if r.anyWildcardMatches(match, uri) {
		return true
	}
	return r.missingAttribute.forSomeValue(match, uri, func(filled *Role) bool { return filled.anyPermissionMatches(match, uri) })
}

// anyWildcardMatches is like anyPermissionMatches, for the wildcard permissions alone.
func (r *Role) anyWildcardMatches(match wamp.Match, uri string) bool {
	switch match {
	case wamp.Exact:
		return r.byWildcard(uri) != nil
	case wamp.Prefix:
		return slices.ContainsFunc(r.wildcard, func(w wildcardPermission) bool { return v1alpha1.PrefixMeetsWildcard(uri, w.uri) })
	}
	components := strings.Split(uri, ".")
	return slices.ContainsFunc(r.wildcard, func(w wildcardPermission) bool {
		meet, _ := wildcardsOverlap(w.components, components)
		return meet
	})
}

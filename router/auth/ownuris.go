package auth

import (
	"maps"
	"slices"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/permissions"
)

// ProvenAuthID returns the authid if the client has proved it, and "" if it was generated or if the client was free
// to choose it.
func (id Identity) ProvenAuthID() string {
	if id.Provider == dynamic && id.verificationOrZero().authIDVerified || id.Provider != dynamic && id.Method != Anonymous {
		return id.AuthID
	}
	return ""
}

// verifiesAuthID reports whether the authenticator has verified the session's authid, so that the client could not choose it
// freely.
func (r *authenticatorResult) verifiesAuthID(a *Attempt, method string) bool {
	switch {
	case method == Anonymous: // an authenticator often just echoes the authid that it was passed
		return r.authID != "" && r.authID != a.AuthID && r.authID != a.Guest
	case r.authID != "":
		return true
	case method == Cryptosign: // a claimed authid is verified only if the authenticator returned public keys for it
		return a.AuthID == "" || r.keys != nil
	}
	return a.AuthID != ""
}

// CheckAuthID returns a *Refusal if a client with that authid cannot have the role, because a permission would give its URIs
// to a client with a shorter authid.
func (r *Role) CheckAuthID(authID string) error {
	if r.hasAuthIDPrefix && strings.Contains(authID, ".") {
		return refusedToken("%s", permissions.DottedAuthIDRefusal(authID, r.Name))
	}
	return nil
}

// ForClient returns the role with the placeholders in its permissions replaced for one client: {authid} by authID, and
// {attribute:NAME} by the value in attributes, which may be nil. A permission grants nothing if its value is not one plain
// URI component.
func (r *Role) ForClient(authID string, attributes permissions.Attributes) *Role {
	if r == nil || len(r.templated) == 0 {
		return r
	}
	if !permissions.IsPlainComponent(authID) {
		authID = ""
	}
	if r.missingAttribute != nil && attributes != nil {
		if value := attributes.Get(r.missingAttribute.attribute); permissions.ValueProblem(value) == "" {
			return r.expand(authID, value)
		}
	}
	if authID == "" {
		return r
	}
	role := r.expand(authID, "")
	if r.missingAttribute != nil {
		role.missingAttribute = new(*r.missingAttribute)
		role.missingAttribute.authID = authID
	}
	return role
}

// expand returns a copy of r in whose permissions {authid} is replaced by authID, and {attribute:NAME} by value. It leaves
// out a permission if the replacement for one of its placeholders is empty.
func (r *Role) expand(authID, value string) *Role {
	role := *r
	role.templated = nil
	role.missingAttribute = nil
	if r.withoutMeta != nil {
		role.withoutMeta = r.withoutMeta.expand(authID, value)
	}
	var exact []v1alpha1.Permission
	var ends map[string]Action
	for _, p := range r.templated {
		endsWithName := p.Match == v1alpha1.PatternPrefix && permissions.EndsWithPlaceholder(p.URI)
		var ok bool
		if p.URI, ok = permissions.Expand(p.URI, authID, value); !ok {
			continue
		}
		switch {
		case endsWithName:
			if ends == nil {
				ends = map[string]Action{}
			}
			ends[p.URI] |= actions(&p)
		case p.Match == v1alpha1.PatternPrefix:
			role.addPrefix(p.URI, actions(&p))
		case p.Match == v1alpha1.PatternWildcard:
			role.addWildcard(p.URI, actions(&p))
		default:
			exact = append(exact, p)
		}
	}
	if len(exact)+len(ends) > 0 {
		role.exact = maps.Clone(r.exact)
	}
	for i := range exact {
		role.exact[exact[i].URI] |= actions(&exact[i])
	}
	for uri, allow := range ends {
		role.addPlaceholderPrefix(uri, allow)
	}
	return &role
}

// addPlaceholderPrefix adds a prefix permission whose URI ended with a placeholder, such as {authid}. As a plain prefix,
// "user.al" would also match "user.alice". So it adds one permission for uri itself and one for the prefix uri+".", each
// with the actions that the plain prefix would allow there.
func (r *Role) addPlaceholderPrefix(uri string, allow Action) {
	asText := *r
	asText.addPrefix(uri, allow)
	r.exact[uri] = asText.Actions(uri)
	below, _ := asText.byPrefix(uri + ".")
	r.addPrefix(uri+".", below)
}

// addPrefix adds a prefix permission. It copies r.prefix first, because other roles may share that slice.
func (r *Role) addPrefix(uri string, allow Action) {
	added := prefixPermission{uri, allow}
	at, found := slices.BinarySearchFunc(r.prefix, added, comparePrefixes)
	if found {
		r.prefix = slices.Clone(r.prefix)
		r.prefix[at].allow |= allow
		return
	}
	r.prefix = slices.Concat(r.prefix[:at], []prefixPermission{added}, r.prefix[at:])
}

// addWildcard adds a wildcard permission. It copies r.wildcard first, because other roles may share that slice.
func (r *Role) addWildcard(uri string, allow Action) {
	added := newWildcard(uri, allow)
	at, found := slices.BinarySearchFunc(r.wildcard, added, compareWildcards)
	if found {
		r.wildcard = slices.Clone(r.wildcard)
		r.wildcard[at].allow |= allow
		return
	}
	r.wildcard = slices.Concat(r.wildcard[:at], []wildcardPermission{added}, r.wildcard[at:])
}

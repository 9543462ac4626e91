package auth

import (
	"maps"
	"slices"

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

// sessionAuthID returns the authid of a client that the authenticator has admitted, and reports whether it is verified, so that the
// client could not choose it freely.
func (r *authenticatorResult) sessionAuthID(a *Attempt, method string) (authID string, verified bool) {
	switch {
	case method == Anonymous: // an authenticator often just echoes the authid that it was passed
		return orElse(r.authID, a.Guest), r.authID != "" && r.authID != a.AuthID && r.authID != a.Guest
	case r.authID != "":
		return r.authID, true
	case method == Cryptosign && r.keys == nil: // nothing ties the claimed authid to the key that the client has proved
		return a.publicKey(), true
	case method == Cryptosign:
		return a.name(), true
	}
	return orElse(a.AuthID, a.Guest), a.AuthID != ""
}

// CheckDots returns a *Refusal if a client cannot have the role, because a permission would give its URIs to a client with a
// shorter authid or attribute value.
func (r *Role) CheckDots(id *Identity) error {
	text := r.dotRule.AuthIDRefusal(id.AuthID)
	if text == "" && r.dotRule.Attribute != "" {
		text = r.dotRule.ValueRefusal(id.Attributes.Get(r.dotRule.Attribute))
	}
	if text != "" {
		return refusedToken("%s", text)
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

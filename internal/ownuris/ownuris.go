// Package ownuris has the rules for permissions whose URI has the component {authid}.
package ownuris

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Placeholder stands for the authid of a client, where it is a whole component.
const Placeholder = "{authid}"

// Has reports whether the URI of a permission has the placeholder.
func Has(p v1alpha1.Permission) bool {
	return strings.Contains(p.URI, Placeholder) && slices.Contains(strings.Split(p.URI, "."), Placeholder)
}

// Plain reports whether an authid is one plain component of a URI.
func Plain(authID string) bool {
	return authID != "" && authID != Placeholder && utf8.ValidString(authID) &&
		!strings.ContainsFunc(authID, func(r rune) bool { return r == '.' || r == '#' || r == ' ' || !unicode.IsPrint(r) })
}

// Expand returns a URI with a plain authid in place of the placeholder. It reports false if the authid would turn the
// URI into one of the meta API.
func Expand(uri, authID string) (string, bool) {
	components := strings.Split(uri, ".")
	if components[0] == Placeholder && authID == "wamp" {
		return "", false
	}
	for i, component := range components {
		if component == Placeholder {
			components[i] = authID
		}
	}
	return strings.Join(components, "."), true
}

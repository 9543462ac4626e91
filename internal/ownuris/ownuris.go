// Package ownuris has the rules for permissions whose URI has the component {authid} or {attribute:NAME}.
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

// HasAny reports whether the URI of a permission has a placeholder for the authid or for an attribute.
func HasAny(p v1alpha1.Permission) bool { return Has(p) || HasAttribute(p) }

func isPlaceholder(component string) bool {
	return component == Placeholder || AttributeIn(component) != ""
}

// EndsWithPlaceholder reports whether the last component of a URI is a placeholder.
func EndsWithPlaceholder(uri string) bool {
	return isPlaceholder(uri[strings.LastIndexByte(uri, '.')+1:])
}

// StandIn is a plain authid or value that no permission is likely to name.
const StandIn = "\u2205"

// Expand returns a URI with an authid and an attribute's value in place of their placeholders. It reports false if one
// that it needs is empty, or would turn the URI into one of the meta API.
func Expand(uri, authID, value string) (string, bool) {
	components := strings.Split(uri, ".")
	for i, component := range components {
		switch {
		case component == Placeholder:
			components[i] = authID
		case AttributeIn(component) != "":
			components[i] = value
		default:
			continue
		}
		if components[i] == "" || i == 0 && components[i] == "wamp" {
			return "", false
		}
	}
	return strings.Join(components, "."), true
}

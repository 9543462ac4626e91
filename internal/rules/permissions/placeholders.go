package permissions

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// This file has the rules for permissions whose URI has the component {authid} or {attribute:NAME}.

// Placeholder is replaced with the client's authid when it is a whole component of a permission's URI.
const Placeholder = "{authid}"

// HasAuthID reports whether the permission's URI has the component {authid}.
func HasAuthID(p v1alpha1.Permission) bool {
	return strings.Contains(p.URI, Placeholder) && slices.Contains(strings.Split(p.URI, "."), Placeholder)
}

// IsPlainComponent reports whether authID can be used as a single component of a URI.
func IsPlainComponent(authID string) bool {
	return authID != "" && authID != Placeholder && utf8.ValidString(authID) &&
		!strings.ContainsFunc(authID, func(r rune) bool { return r == '.' || r == '#' || r == ' ' || !unicode.IsPrint(r) })
}

// HasPlaceholder reports whether the permission's URI has the component {authid} or {attribute:NAME}.
func HasPlaceholder(p v1alpha1.Permission) bool { return HasAuthID(p) || HasAttribute(p) }

func isPlaceholder(component string) bool {
	return component == Placeholder || AttributeIn(component) != ""
}

// EndsWithPlaceholder reports whether the last component of a URI is a placeholder.
func EndsWithPlaceholder(uri string) bool {
	return isPlaceholder(uri[strings.LastIndexByte(uri, '.')+1:])
}

// DummyValue is a dummy authid or attribute value. It is valid, but no real permission is likely to contain it.
const DummyValue = "\u2205"

// Expand replaces {authid} in uri with authID, and {attribute:NAME} with value. It reports false if a needed replacement is
// empty, or would make "wamp" the first component, which is reserved for the meta API.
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

package v1alpha1

import "strings"

// MaxURILength is the maximum length, in characters, of the URI of a realm, a procedure or a permission.
const MaxURILength = 255

// These messages match the CRDs' validation rules, so that users get the same error from the API server and from a router
// that reads a file.
const (
	msgRealmURI          = "must be a URI of dot-separated components, without white space and '#', for example realm1 or com.example.realm"
	msgRealmReserved     = "must not begin with 'wamp.', which is reserved; use another realm, for example realm1"
	msgProcedureURI      = "must be a URI of dot-separated components, without white space and '#', for example com.example.add; a pattern needs match: prefix or wildcard"
	msgProcedureReserved = "must not begin with 'wamp.', which is reserved; use a domain of your own, for example com.example.add"
	msgProcedurePrefix   = "with match: prefix, must be the beginning of a URI, without white space and '#', for example com.example. (with the dot it matches whole components only)"
	msgProcedureWildcard = "with match: wildcard, must be a URI in which an empty component stands for any, without white space and '#', for example com..add"
	msgAuthenticatorURI  = "must be a URI of dot-separated components, without white space and '#', for example com.example.authenticate"
	msgPatternExact      = "with match: exact, must be a URI of dot-separated components, without white space and '#', for example com.example.add"
	msgPatternPrefix     = "with match: prefix, must be the beginning of a URI, for example com.example. (an empty uri matches every URI)"
	msgPatternWildcard   = "with match: wildcard, must be a URI in which an empty component stands for any, for example com..add"
)

// validURI follows the loose rule of the WAMP basic profile, "URIs": components that are not
// empty, separated by dots, without white space and '#'.
func validURI(uri string) bool {
	return uri != "" && validPrefix(uri) && !strings.HasSuffix(uri, ".")
}

// validPrefix reports whether uri can be the beginning of a valid URI; the empty string can.
func validPrefix(uri string) bool {
	return !hasForbidden(uri) && !strings.HasPrefix(uri, ".") && !strings.Contains(uri, "..")
}

// validWildcard reports whether uri is a valid wildcard pattern, which may have empty components (WAMP advanced profile,
// "Pattern-based Registration").
func validWildcard(uri string) bool {
	return uri != "" && !hasForbidden(uri)
}

// hasForbidden reports whether uri contains '#' or white space. White space is defined as \s in the CRDs' patterns: tab,
// line feed, form feed, carriage return and space.
func hasForbidden(uri string) bool {
	return strings.ContainsAny(uri, "\t\n\f\r #")
}

// reservedURI reports whether uri is in the namespace "wamp", which the protocol reserves.
func reservedURI(uri string) bool {
	return uri == "wamp" || strings.HasPrefix(uri, "wamp.")
}

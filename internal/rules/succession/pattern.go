package succession

import "strings"

// This file matches the names of instances with the patterns of failover.prefer and traffic.

// MatchInstance reports whether a pattern selects a callee. In a pattern, '*' matches any text, including none. A pattern
// of the form instance@authid also requires that authid, which is compared literally. A callee without an instance
// name has the empty name, so "*@billing" selects every callee of the principal billing.
func MatchInstance(pattern, instance, authID string) bool {
	namePattern, wantAuthID, qualified := strings.Cut(pattern, "@")
	if qualified && wantAuthID != authID {
		return false
	}
	return MatchName(namePattern, instance)
}

// Principal returns the authid to compare with the "@authid" part of a pattern. It returns "" for an anonymous session,
// whose authid is unverified, unless a dynamic authenticator has assigned the authid.
func Principal(authID, method, provider string) string {
	named := provider == "dynamic" && !strings.HasPrefix(authID, "anonymous-")
	if method == "anonymous" && !named {
		return ""
	}
	return authID
}

// MatchName reports whether name matches pattern, in which '*' matches any text. pattern must not have an "@authid" part.
func MatchName(pattern, name string) bool {
	head, pattern, found := strings.Cut(pattern, "*")
	if !found {
		return head == name
	}
	name, found = strings.CutPrefix(name, head)
	if !found {
		return false
	}
	for {
		literal, rest, more := strings.Cut(pattern, "*")
		if !more {
			return strings.HasSuffix(name, literal)
		}
		_, name, found = strings.Cut(name, literal)
		if !found {
			return false
		}
		pattern = rest
	}
}

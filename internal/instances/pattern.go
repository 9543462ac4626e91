// Package instances matches the names of instances with the patterns of failover.prefer and traffic.
package instances

import "strings"

// Match reports whether a pattern selects a callee. In a pattern, '*' matches any text, including none. A pattern
// of the form instance@authid also requires that authid, which is compared literally. A callee without an instance
// name has the empty name, so "*@billing" selects every callee of the principal billing.
func Match(pattern, instance, authID string) bool {
	namePattern, wantAuthID, qualified := strings.Cut(pattern, "@")
	if qualified && wantAuthID != authID {
		return false
	}
	return MatchName(namePattern, instance)
}

// Principal returns the authid that the part "@authid" of a pattern is compared with. It is empty for an anonymous
// session, whose authid proves nothing, unless an authenticator has named the session.
func Principal(authID, method, provider string) string {
	named := provider == "dynamic" && !strings.HasPrefix(authID, "anonymous-")
	if method == "anonymous" && !named {
		return ""
	}
	return authID
}

// MatchName reports whether a name matches a pattern without the part "@authid".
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

// IsPattern reports whether an entry can match more than one instance name.
func IsPattern(entry string) bool {
	name, _, _ := strings.Cut(entry, "@")
	return strings.Contains(name, "*")
}

package wamp

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Match is how a registration or subscription matches URIs.
type Match uint8

const (
	Exact Match = iota
	Prefix
	Wildcard
)

// String is the value of the match option: "exact", "prefix" or "wildcard".
func (m Match) String() string {
	switch m {
	case Prefix:
		return "prefix"
	case Wildcard:
		return "wildcard"
	}
	return "exact"
}

// ParseMatch is the inverse of [Match.String]; an empty string is [Exact].
func ParseMatch(s string) (Match, error) {
	switch s {
	case "", "exact":
		return Exact, nil
	case "prefix":
		return Prefix, nil
	case "wildcard":
		return Wildcard, nil
	}
	return 0, fmt.Errorf("unknown match %q: write exact, prefix or wildcard", shorten(s))
}

// URILimits bounds the URIs of clients. A field that is 0 is no limit.
type URILimits struct {
	Length     int // in bytes; limits.uriLength in the configuration
	Components int // number of dot-separated parts; limits.uriComponents in the configuration
}

// Check returns an error, worded for the client, if uri is invalid or exceeds the limits. With [Exact], a URI consists of
// non-empty components joined by dots (WAMP basic profile, "URIs"). As in the specification's loose rule, a component has no
// white space, dot or #. Invisible characters are refused too, since two different URIs would look the same. A prefix may
// end in a dot, or be empty to match everything. A wildcard pattern may have empty components, which match any one component
// (WAMP advanced profile, "Pattern-based Registrations"). The caller must check for the reserved prefix "wamp.".
func (l URILimits) Check(uri string, match Match) error {
	switch {
	case uri == "" && match == Prefix:
		return nil
	case uri == "" && match == Wildcard:
		return errors.New("the URI is empty: for all that there are write match: prefix")
	case uri == "":
		return errors.New("the URI is empty")
	}
	if l.Length > 0 && len(uri) > l.Length {
		return l.tooLong(uri)
	}
	components, start := 1, 0 // start of the last component
	for i := 0; i < len(uri); i++ {
		c := uri[i]
		switch {
		case plainURIByte[c]:
		case c == '.':
			if i == start && match != Wildcard {
				return uriError(uri, "has an empty component")
			}
			components, start = components+1, i+1
		default:
			r, size := utf8.DecodeRuneInString(uri[i:])
			if why := whyForbidden(r, size); why != "" {
				return uriError(uri, why)
			}
			i += size - 1
		}
	}
	if start == len(uri) && match == Exact {
		return uriError(uri, "has an empty component at its end (a prefix needs match: prefix)")
	}
	if l.Components > 0 && components > l.Components {
		return l.tooMany(uri, components)
	}
	return nil
}

// Fits returns an error if uri exceeds the limits. Unlike Check, it does not validate the syntax.
func (l URILimits) Fits(uri string) error {
	if l.Length > 0 && len(uri) > l.Length {
		return l.tooLong(uri)
	}
	if l.Components > 0 && len(uri) >= l.Components {
		if n := strings.Count(uri, ".") + 1; n > l.Components {
			return l.tooMany(uri, n)
		}
	}
	return nil
}

func (l URILimits) tooLong(uri string) error {
	return uriError(uri, fmt.Sprintf("has %d bytes, and this router allows %d (limits.uriLength)", len(uri), l.Length))
}

func (l URILimits) tooMany(uri string, components int) error {
	return uriError(uri, fmt.Sprintf("has %d components, and this router allows %d (limits.uriComponents)", components, l.Components))
}

// plainURIByte marks the bytes that are always valid in a URI component: visible ASCII except for the dot and #.
var plainURIByte = func() (ok [256]bool) {
	for c := byte('!'); c <= '~'; c++ {
		ok[c] = c != '.' && c != '#'
	}
	return ok
}()

// whyForbidden returns the reason why r is not allowed in a URI, or "". size is the width that utf8.DecodeRuneInString returned
// for r.
func whyForbidden(r rune, size int) string {
	switch {
	case r == '#':
		return "has a #"
	case r == utf8.RuneError && size == 1:
		return "is not valid UTF-8"
	case unicode.IsSpace(r):
		return "has white space"
	case unicode.In(r, unicode.Cc, unicode.Cf):
		return fmt.Sprintf("has the character %s, which cannot be seen: write it without", strings.Trim(fmt.Sprintf("%+q", r), "'"))
	}
	return ""
}

func uriError(uri, why string) error {
	return fmt.Errorf("the URI %q %s", shorten(uri), why)
}

// shorten truncates a peer's input for quoting in an error message.
func shorten(s string) string {
	const most = 40
	if len(s) <= most {
		return s
	}
	end := most
	for end > most-utf8.UTFMax && !utf8.RuneStart(s[end]) {
		end--
	}
	return s[:end] + "…"
}

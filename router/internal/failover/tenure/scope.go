package tenure

import (
	"slices"
	"strings"

	"github.com/fxamacker/cbor/v2"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Scope is a set of procedures. Both lists are sorted, and are never modified.
type Scope struct {
	// Procedures lists individual procedures. Patterns lists prefixes and wildcards, which match any number of procedures.
	Procedures, Patterns []Key
}

// NewScope returns the scope with the given procedures and patterns. It omits entries that another pattern already covers,
// so that a WampService entry which only overrides a procedure's settings does not change the scope.
func NewScope(procedures, patterns []Key) Scope {
	var s Scope
	slices.SortFunc(patterns, Key.Compare)
	// prefix is the index of the last prefix pattern kept. The patterns that it covers sort directly after it.
	prefix := -1
	for _, key := range patterns {
		if prefix >= 0 && Selects(s.Patterns[prefix], key) {
			continue
		}
		if key.Match == wamp.Prefix {
			prefix = len(s.Patterns)
		}
		s.Patterns = append(s.Patterns, key)
	}
	s.Procedures = slices.DeleteFunc(procedures, s.Contains)
	slices.SortFunc(s.Procedures, Key.Compare)
	return s
}

// ScopeOf returns the scope that contains only the procedure key.
func ScopeOf(key Key) Scope { return Scope{Procedures: []Key{key}} }

// Contains reports whether a procedure is in the scope.
func (s Scope) Contains(key Key) bool {
	_, named := slices.BinarySearchFunc(s.Procedures, key, Key.Compare)
	return named || slices.ContainsFunc(s.Patterns, func(pattern Key) bool { return Selects(pattern, key) })
}

func (s Scope) isEmpty() bool { return len(s.Procedures)+len(s.Patterns) == 0 }

func asEntry(key Key) *v1alpha1.ServiceProcedure {
	return &v1alpha1.ServiceProcedure{URI: key.URI, Match: v1alpha1.MatchPolicy(key.Match.String())}
}

// Selects reports whether the procedure key matches pattern, a prefix or wildcard entry of a WampService.
func Selects(pattern, key Key) bool {
	if pattern.Realm != key.Realm || !strings.HasPrefix(key.URI, literalPrefix(pattern)) {
		return false
	}
	return services.Selects(asEntry(pattern), v1alpha1.MatchPolicy(key.Match.String()), key.URI)
}

// literalPrefix returns the literal prefix that all URIs matching pattern share.
func literalPrefix(pattern Key) string {
	if pattern.Match == wamp.Wildcard {
		return v1alpha1.LiteralHead(pattern.URI)
	}
	return pattern.URI
}

// encodedScope is the wire format of a Scope. It omits the realm.
type encodedScope struct {
	_                    struct{} `cbor:",toarray"`
	Procedures, Patterns []encodedKey
}

type encodedKey struct {
	_     struct{} `cbor:",toarray"`
	Match wamp.Match
	URI   string
}

// Encode returns the set of procedures in CBOR, the form in which routers exchange it. Equal sets have equal encodings.
func (s Scope) Encode() cbor.ByteString {
	short := func(keys []Key) (encoded []encodedKey) {
		for _, key := range keys {
			encoded = append(encoded, encodedKey{Match: key.Match, URI: key.URI})
		}
		return encoded
	}
	b, err := cbor.Marshal(encodedScope{Procedures: short(s.Procedures), Patterns: short(s.Patterns)})
	if err != nil {
		panic(err) // numbers and strings can always be encoded
	}
	return cbor.ByteString(b)
}

// decodeScope parses a set of procedures that Scope.Encode has encoded. If text is invalid, it returns a set that covers the
// whole realm.
func decodeScope(realm string, text cbor.ByteString) Scope {
	var encoded encodedScope
	err := cbor.Unmarshal([]byte(text), &encoded)
	if err != nil {
		return Scope{Patterns: []Key{{Realm: realm, Match: wamp.Prefix}}}
	}
	full := func(short []encodedKey) (keys []Key) {
		for _, key := range short {
			keys = append(keys, Key{Realm: realm, Match: key.Match, URI: key.URI})
		}
		return keys
	}
	return Scope{Procedures: full(encoded.Procedures), Patterns: full(encoded.Patterns)}
}

// Package jwks reads the signing keys of a token issuer. Routers and the operator share it, so that both accept the same keys.
package jwks

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/go-jose/go-jose/v4"
)

// Set is the usable part of a JSON Web Key Set (RFC 7517).
type Set struct {
	// Keys holds the public keys for signatures, at least one.
	Keys []jose.JSONWebKey
	// Skipped has the reason for each of the first keys that are unusable.
	Skipped []string
}

// maxSkipped limits Set.Skipped, because the reasons appear in conditions and logs.
const maxSkipped = 3

// Parse returns the public signing keys in a JSON Web Key Set. It skips all other keys, including those of unknown types.
func Parse(text []byte) (Set, error) {
	var all struct {
		Keys []json.RawMessage `json:"keys"`
	}
	if json.Unmarshal(text, &all) != nil {
		return Set{}, errors.New("its keys are not a JSON Web Key Set")
	}
	var set Set
	for i, raw := range all.Keys {
		key, err := signingKey(raw)
		switch {
		case err == nil:
			set.Keys = append(set.Keys, key)
		case len(set.Skipped) < maxSkipped:
			set.Skipped = append(set.Skipped, fmt.Sprintf("keys[%d] is skipped: %.200v", i, err))
		}
	}
	if len(set.Keys) == 0 {
		return Set{}, errors.New(set.Explain("its JSON Web Key Set has no public key for signatures"))
	}
	return set, nil
}

// Explain returns problem, followed by the reasons for the skipped keys.
func (s Set) Explain(problem string) string {
	return strings.Join(append([]string{problem}, s.Skipped...), "; ")
}

// signingKey parses one key without its certificates and thumbprints. Verification does not use them, and go-jose refuses
// the whole key for a flaw in them, such as a negative serial number.
func signingKey(raw json.RawMessage) (key jose.JSONWebKey, err error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(raw, &fields) != nil {
		return key, errors.New("it is not a JSON object")
	}
	for _, name := range []string{"x5c", "x5t", "x5t#S256", "x5u"} {
		delete(fields, name)
	}
	text, err := json.Marshal(fields)
	if err == nil {
		err = key.UnmarshalJSON(text)
	}
	switch {
	case err != nil:
		return key, err
	case !key.IsPublic() || !key.Valid():
		return key, errors.New("it is not a public key")
	case key.Use == "enc":
		return key, errors.New("it is a key for encryption")
	}
	return key, nil
}

package jwks

import (
	"strings"
	"testing"
)

const ed25519Fields = `"kty": "OKP", "crv": "Ed25519", "x": "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"`

func TestFlawInAnUnusedFieldKeepsTheKey(t *testing.T) {
	for _, flaw := range []string{
		`"x5c": ["bm8gY2VydGlmaWNhdGU="]`,
		`"x5t": "2jmj7l5rSw0yVb_vlWAYkK_YBwk="`,
		`"x5t#S256": "c2hvcnQ"`,
		`"x5u": "://"`,
	} {
		set, err := Parse([]byte(`{"keys": [{"kid": "a", ` + ed25519Fields + `, ` + flaw + `}]}`))
		if err != nil || set.Keys[0].KeyID != "a" {
			t.Errorf("%s: Parse() = %v, %v, want the key a", flaw, set, err)
		}
	}
}

func TestUnusableKeysAreSkippedWithAReason(t *testing.T) {
	for key, want := range map[string]string{
		`{"kty": "new"}`:                        "keys[0] is skipped",
		`{"kty": "oct", "k": "c2VjcmV0"}`:       "it is not a public key",
		`{"use": "enc", ` + ed25519Fields + `}`: "it is a key for encryption",
		`null`:                                  "keys[0] is skipped",
	} {
		if _, err := Parse([]byte(`{"keys": [` + key + `]}`)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s alone: got error %v, want %q", key, err, want)
		}
		set, err := Parse([]byte(`{"keys": [` + key + `, {` + ed25519Fields + `}]}`))
		if err != nil || len(set.Keys) != 1 || !strings.Contains(set.Explain(""), want) {
			t.Errorf("%s beside a good key: Parse() = %v, %v, want one key and the reason %q", key, set, err, want)
		}
	}
}

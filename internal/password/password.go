// Package password derives keys from passwords for WAMP-CRA and SCRAM. Routers and clients use the same
// functions.
package password

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"golang.org/x/crypto/argon2"
	"golang.org/x/text/unicode/norm"
)

// The key derivation functions of SCRAM, as named in a CHALLENGE. Argon2Old is the variant of Crossbar.io and
// Autobahn|Python.
const (
	PBKDF2    = "pbkdf2"
	Argon2    = "argon2id13"
	Argon2Old = "argon2id-13"
)

const keySize = 32

// CRA derives the key of a salted WAMP-CRA credential: PBKDF2 with SHA-256, in base64. length is in bytes.
func CRA(password, salt string, iterations, length int) (string, error) {
	key, err := pbkdf2.Key(sha256.New, password, []byte(salt), iterations, length)
	if err != nil {
		return "", fmt.Errorf("deriving a key: %w", err)
	}
	return base64.StdEncoding.EncodeToString(key), nil
}

// NameSalt returns a WAMP-CRA salt that depends only on authID, for generated credentials that must be reproducible. It is
// 16 bytes in base64. Anybody can compute it, so a router with such principals has to give unknown names their NameSalt too.
// Routers recognize these salts in stored realms, so the result must never change.
func NameSalt(authID string) string {
	digest := sha256.Sum256([]byte("wamp-operator wampcra salt\x00" + authID))
	return base64.StdEncoding.EncodeToString(digest[:16])
}

// Salted returns the SaltedPassword of RFC 5802, section 3. memory is in KiB, and is used by Argon2.
func Salted(password, kdf string, salt []byte, iterations, memory uint32) ([]byte, error) {
	if kdf == Argon2Old {
		// Autobahn|Python uses the base64 text of the Argon2 hash, and does not normalize the password.
		hash := argon2.IDKey([]byte(password), salt, iterations, memory, 1, keySize)
		return []byte(base64.RawStdEncoding.EncodeToString(hash)), nil
	}
	password, err := Normalize(password)
	if err != nil {
		return nil, err
	}
	switch kdf {
	case PBKDF2:
		key, err := pbkdf2.Key(sha256.New, password, salt, int(iterations), keySize)
		if err != nil {
			return nil, fmt.Errorf("deriving a key: %w", err)
		}
		return key, nil
	case Argon2:
		return argon2.IDKey([]byte(password), salt, iterations, memory, 1, keySize), nil
	}
	return nil, fmt.Errorf("no key derivation function %q: write %s or %s", kdf, Argon2, PBKDF2)
}

// Normalize applies SASLprep (RFC 4013), without its checks for unassigned code points and for right-to-left text. So it
// refuses only passwords that every client refuses too.
func Normalize(password string) (string, error) {
	mapped := strings.Map(func(c rune) rune {
		switch {
		case c == '\u00ad' || c == '\u034f' || c == '\u1806' || c == '\u2060' || c == '\ufeff',
			c >= '\u180b' && c <= '\u180d', c >= '\u200b' && c <= '\u200d', c >= '\ufe00' && c <= '\ufe0f':
			return -1 // SASLprep removes these characters
		case unicode.Is(unicode.Zs, c):
			return ' '
		}
		return c
	}, password)
	out := norm.NFKC.String(mapped)
	if out == "" {
		return "", errors.New("a password cannot be empty")
	}
	if strings.ContainsFunc(out, func(c rune) bool {
		return unicode.IsControl(c) || unicode.Is(unicode.Co, c) || c == unicode.ReplacementChar
	}) {
		return "", errors.New("a password cannot have control characters in it")
	}
	return out, nil
}

package auth

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// ErrKeysNotFetched means that the keys of a token issuer are missing, which only the operator fetches.
var ErrKeysNotFetched = errors.New("the operator has not read the keys of the issuer; without an operator, set keysRef in spec.tokens")

// MissingSecretError means that a Secret does not exist, or lacks a value that the wrapping error names.
type MissingSecretError struct{ Namespace, Name string }

// Secret returns NAMESPACE/NAME, or NAME if there is no namespace.
func (e *MissingSecretError) Secret() string {
	if e.Namespace == "" {
		return e.Name
	}
	return e.Namespace + "/" + e.Name
}

func (e *MissingSecretError) Error() string { return "there is no Secret " + e.Secret() }

// secrets reads the Secrets of a realm's principals.
type secrets struct {
	namespace  string
	get        func(namespace, name string) (map[string][]byte, bool)
	valuesHash hash.Hash // hash of all secret values that were read
	valuesRead int       // number of secret values that were read
}

// value returns the value that ref points to, without surrounding white space such as a final line feed. If that is missing
// or empty, it returns random bytes together with the error. Errors name the Secret and key, and never contain a value.
func (s *secrets) value(ref v1alpha1.SecretKeyReference) ([]byte, error) {
	if s.get == nil {
		return randomSecret(), s.missing(ref)
	}
	data, ok := s.get(s.namespace, ref.Name)
	if !ok {
		return randomSecret(), s.missing(ref)
	}
	content, ok := data[ref.Key]
	if !ok {
		return randomSecret(), fmt.Errorf("the Secret %s has no key %s", s.qualifiedName(ref), ref.Key)
	}
	content = bytes.TrimSpace(content)
	if len(content) == 0 {
		return randomSecret(), fmt.Errorf("the key %s of the Secret %s is empty", ref.Key, s.qualifiedName(ref))
	}
	_, _ = fmt.Fprintf(s.valuesHash, "%d ", len(content))
	_, _ = s.valuesHash.Write(content)
	s.valuesRead++
	return content, nil
}

// publicValue returns a non-confidential value, such as public keys, from a Secret. It does not add the value to
// s.valuesHash. The fake principals that stand in for unknown authids at log-in are derived from that hash, and must not
// change when a public value does.
func (s *secrets) publicValue(ref v1alpha1.SecretKeyReference) ([]byte, error) {
	if s.get != nil {
		if data, ok := s.get(s.namespace, ref.Name); ok && len(data[ref.Key]) > 0 {
			return data[ref.Key], nil
		}
	}
	if ref.Name == v1alpha1.IssuerKeysName {
		return nil, ErrKeysNotFetched
	}
	return nil, fmt.Errorf("%w with the key %s", s.missing(ref), ref.Key)
}

// key returns the 32-byte key that ref points to, decoded from base64 or hex.
func (s *secrets) key(ref v1alpha1.SecretKeyReference) ([]byte, error) {
	text, err := s.value(ref)
	if err != nil {
		return text, err
	}
	key, err := parseKey(string(text))
	if err != nil {
		return randomSecret(), fmt.Errorf("the key %s of the Secret %s %w", ref.Key, s.qualifiedName(ref), err)
	}
	return key, nil
}

func (s *secrets) missing(ref v1alpha1.SecretKeyReference) *MissingSecretError {
	return &MissingSecretError{Namespace: s.namespace, Name: ref.Name}
}

func (s *secrets) qualifiedName(ref v1alpha1.SecretKeyReference) string {
	return s.missing(ref).Secret()
}

var errNoKey = errors.New("is not 32 bytes in base64 or hex")

func parseKey(text string) ([]byte, error) {
	key, err := base64.StdEncoding.DecodeString(text)
	if len(text) == 2*keySize {
		key, err = hex.DecodeString(text)
	}
	if err != nil || len(key) != keySize {
		return nil, errNoKey
	}
	return key, nil
}

// keySize is the size of SHA-256 hashes and Ed25519 public keys in bytes.
const keySize = 32

func randomSecret() []byte {
	secret := make([]byte, keySize)
	_, _ = rand.Read(secret)
	return secret
}

package v1alpha1

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
)

// maxKeys is the maximum number of keys in the gossip key file. A key rotation needs only two.
const maxKeys = 8

// KeyFileError says what is wrong with the file that RouterClusterConfiguration.KeyFile names.
type KeyFileError struct {
	Line    int // 1-based; 0 if the error concerns the whole file
	Message string
}

func (e *KeyFileError) Error() string {
	if e.Line == 0 {
		return e.Message
	}
	return fmt.Sprintf("line %d: %s", e.Line, e.Message)
}

// ParseKeys parses the file that RouterClusterConfiguration.KeyFile names. Each line holds a base64-encoded key of 16, 24 or
// 32 bytes, and there may be at most 8 keys. Empty lines, lines that begin with # and duplicate keys are ignored. The error
// is a *KeyFileError, and never contains a key.
func ParseKeys(content []byte) ([][]byte, error) {
	var keys [][]byte
	number := 0
	for line := range strings.Lines(string(content)) {
		number++
		line = strings.TrimSpace(line)
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		key, err := base64.StdEncoding.DecodeString(line)
		if err != nil {
			return nil, &KeyFileError{number, "the key is not base64: write what `openssl rand -base64 32` prints"}
		}
		switch len(key) {
		case 16, 24, 32:
		default:
			return nil, &KeyFileError{number, fmt.Sprintf("the key has %d bytes: it must have 16, 24 or 32, for example what `openssl rand -base64 32` prints", len(key))}
		}
		if !slices.ContainsFunc(keys, func(other []byte) bool { return bytes.Equal(other, key) }) {
			keys = append(keys, key)
		}
		if len(keys) > maxKeys {
			return nil, &KeyFileError{number, fmt.Sprintf("there are more than %d keys: remove those that no router uses any more", maxKeys)}
		}
	}
	if len(keys) == 0 {
		return nil, &KeyFileError{Message: "there is no key in the file: write what `openssl rand -base64 32` prints"}
	}
	return keys, nil
}

// FormatKeys encodes keys in base64, one per line, as ParseKeys expects.
func FormatKeys(keys [][]byte) []byte {
	lines := make([]string, len(keys))
	for i, key := range keys {
		lines[i] = base64.StdEncoding.EncodeToString(key)
	}
	return []byte(strings.Join(lines, "\n"))
}

// KeyFingerprints returns the first 16 hex digits of each key's SHA-256, as reported in RouterReplicaState.Keys.
func KeyFingerprints(keys [][]byte) []string {
	var out []string
	for _, key := range keys {
		sum := sha256.Sum256(key)
		out = append(out, hex.EncodeToString(sum[:])[:16])
	}
	return out
}

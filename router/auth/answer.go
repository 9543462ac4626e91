package auth

import (
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Limits for the WAMP-CRA key derivation that an authenticator may ask a client to perform. With more iterations, the log-in
// would time out.
const (
	maxCRAIterations = 10_000_000
	maxCRAKeyLength  = 1024
	// maxPasswordIterations is the most iterations with which the router itself derives a WAMP-CRA key from a password that
	// an authenticator returns. With more iterations, the authenticator must return the derived key.
	maxPasswordIterations = 100_000
)

// readDerivation reads the parameters of the key derivation from an authenticator's answer.
func (k *craKey) readDerivation(answer map[string]any) (err error) {
	if answer["salt"] == nil || answer["salt"] == "" {
		return nil
	}
	salt, ok := answer["salt"].(string)
	if !ok {
		return fmt.Errorf("its answer has a salt that is %s: write text", describeValue(answer["salt"]))
	}
	k.salt = salt
	if k.iterations, err = intField(answer, "iterations", 1000, maxCRAIterations); err != nil {
		return err
	}
	if k.keyLength, err = intField(answer, "keylen", 32, maxCRAKeyLength); err != nil {
		return err
	}
	k.isPassword = k.iterations <= maxPasswordIterations && !Derived(string(k.secret), int(k.keyLength))
	return nil
}

// intField returns answer[field], which must be an integer from 1 to limit. It returns fallback if the field is absent.
func intField(answer map[string]any, field string, fallback, limit int64) (int64, error) {
	n := int64(0)
	switch v := answer[field].(type) {
	case nil:
		return fallback, nil
	case int64:
		n = v
	case int:
		n = int64(v)
	case float64:
		if v == math.Trunc(v) && math.Abs(v) <= float64(limit) {
			n = int64(v)
		}
	}
	if n < 1 || n > limit {
		return 0, fmt.Errorf("its answer has %s %s: write a whole number from 1 to %d", field, describeValue(answer[field]), limit)
	}
	return n, nil
}

// checkExtra returns an error when extra cannot be encoded in every serialization.
func checkExtra(extra map[string]any) error {
	if field, value, found := findNonFinite("extra", extra); found {
		return fmt.Errorf("its answer has %s %s, which not every serialization can encode", field, describeValue(value))
	}
	for _, f := range wamp.Formats {
		if _, err := wamp.NewDict(f, extra); err != nil {
			return fmt.Errorf("its answer has an extra that cannot be encoded in %s: %w", f, err)
		}
	}
	return nil
}

// findNonFinite returns the first NaN or infinite number, which JSON cannot encode.
func findNonFinite(field string, value any) (where string, what any, found bool) {
	switch v := value.(type) {
	case float64:
		return field, v, math.IsNaN(v) || math.IsInf(v, 0)
	case map[string]any:
		for key, item := range v {
			if where, what, found = findNonFinite(field+"."+key, item); found {
				return where, what, true
			}
		}
	case []any:
		for i, item := range v {
			if where, what, found = findNonFinite(fmt.Sprintf("%s[%d]", field, i), item); found {
				return where, what, true
			}
		}
	}
	return "", nil, false
}

// describeValue returns a short text of a value for logs.
func describeValue(value any) string {
	text := fmt.Sprintf("%v", value)
	if s, ok := value.(string); ok {
		text = fmt.Sprintf("%q", s)
	}
	if len(text) > 64 {
		cut := 64
		for !utf8.RuneStart(text[cut]) {
			cut--
		}
		text = text[:cut] + "…"
	}
	return text
}

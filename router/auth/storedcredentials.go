package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"slices"
)

// storedCredentials are the credentials in an authenticator's answer. An authenticator that returns them may have looked up
// the authid without verifying the client, so the router must check that the client holds one of them.
type storedCredentials struct {
	ticket string
	cra    *craKey         // nil without a secret
	keys   map[string]bool // nil without public keys
}

// credentialFields maps each method to the fields of an authenticator's answer that hold credentials for that method.
var credentialFields = map[string][]string{
	Ticket:     {"ticket", "secret"},
	WampCRA:    {"secret"},
	Cryptosign: {"pubkey", "authorized_keys"},
}

// readCredentials reads the credentials in an authenticator's answer. It returns an error if the answer has credential
// fields, but none is usable with the client's authentication method. That includes a null field for this method, which a
// database returns for an account without the credential.
func readCredentials(answer map[string]any, method string) (c storedCredentials, err error) {
	switch method {
	case Cryptosign:
		c.keys, err = readKeys(answer)
	case Ticket:
		if c.ticket, err = textField(answer, "ticket"); err == nil && c.ticket == "" {
			c.cra, err = readSecret(answer)
		}
	case WampCRA:
		c.cra, err = readSecret(answer)
		return c, err // admitDynamic refuses an answer without a secret
	}
	if err != nil || c.ticket != "" || c.cra != nil || c.keys != nil {
		return c, err
	}
	for _, field := range slices.Concat(credentialFields[Ticket], credentialFields[Cryptosign], []string{"stored-key", "server-key"}) {
		value, has := answer[field]
		if has && (value != nil || slices.Contains(credentialFields[method], field)) {
			return c, fmt.Errorf("its answer has a field %s that the client cannot prove by %s: leave it out if the authenticator has verified the client", field, method)
		}
	}
	return c, nil
}

func readSecret(answer map[string]any) (*craKey, error) {
	secret, err := textField(answer, "secret")
	if secret == "" {
		return nil, err
	}
	key := &craKey{secret: []byte(secret)}
	return key, key.readDerivation(answer)
}

// readKeys returns the public keys in the answer's field pubkey, or else in authorized_keys. It returns nil if both are
// absent.
func readKeys(answer map[string]any) (map[string]bool, error) {
	listed, isList := answer["authorized_keys"].([]any)
	if key := answer["pubkey"]; key != nil {
		listed = []any{key}
	} else if !isList {
		return nil, nil
	}
	keys := make(map[string]bool, len(listed))
	for _, value := range listed {
		key := parsePublicKey(value)
		if key == "" {
			return nil, fmt.Errorf("its answer has the public key %s: write 64 hex digits", describeValue(value))
		}
		keys[key] = true
	}
	return keys, nil
}

// textField returns a field of an answer, or "" when it is absent. The error omits the value, which
// may be a secret.
func textField(answer map[string]any, field string) (string, error) {
	text, ok := answer[field].(string)
	if !ok && answer[field] != nil {
		return "", fmt.Errorf("the field %s of its answer is not text", field)
	}
	return text, nil
}

// acceptsTicket reports whether ticket matches the ticket or secret that the authenticator returned. It also returns true if
// the authenticator returned neither.
func (c *storedCredentials) acceptsTicket(ticket string) bool {
	stored, given := []byte(c.ticket), []byte(ticket)
	if c.cra != nil {
		stored = c.cra.secret
		if c.cra.salt != "" && !c.cra.isPassword { // the secret is the derived key
			password := *c.cra
			password.secret, password.isPassword = given, true
			given = password.hmacKey()
		}
	}
	want, got := sha256.Sum256(stored), sha256.Sum256(given)
	return len(stored) == 0 || subtle.ConstantTimeCompare(want[:], got[:]) == 1
}

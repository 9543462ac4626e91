package auth

import (
	"crypto/hmac"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// craKey is the secret with which a client signs a WAMP-CRA challenge. With a salt, the HMAC key is the base64 text of the
// derived key, and not its raw bytes.
type craKey struct {
	secret                []byte
	salt                  string // empty: not salted
	iterations, keyLength int64
	// isPassword is set when secret is the password, from which the key must be derived.
	isPassword bool
}

// hmacKey returns the key that signs challenges. It derives the key from the password if necessary.
func (k *craKey) hmacKey() []byte {
	if !k.isPassword || k.salt == "" {
		return k.secret
	}
	key, err := DeriveCRA(string(k.secret), v1alpha1.CRASalt{Salt: k.salt, Iterations: int32(k.iterations), KeyLength: int32(k.keyLength)})
	if err != nil {
		return randomSecret()
	}
	return []byte(key)
}

// Derived reports whether secret has the form of a derived WAMP-CRA key: keyLength bytes in base64, as DeriveCRA returns.
func Derived(secret string, keyLength int) bool {
	key, err := base64.StdEncoding.DecodeString(secret)
	return err == nil && len(key) == keyLength
}

// craChallenge is the text that the client signs (WAMP advanced profile, "Challenge Response
// Authentication").
type craChallenge struct {
	AuthID       string `json:"authid"`
	AuthRole     string `json:"authrole"`
	AuthMethod   string `json:"authmethod"`
	AuthProvider string `json:"authprovider"`
	Nonce        string `json:"nonce"`
	Timestamp    string `json:"timestamp"`
	Session      uint64 `json:"session"`
}

// challengeProvider is the authprovider in every WAMP-CRA challenge. The client learns the real provider only after
// authentication.
const challengeProvider = "wamp-router"

// proveCRA challenges the client, and reports whether it has p's secret. See the WAMP advanced profile, "Challenge Response
// Authentication".
func proveCRA(a *Attempt, p *principal) (bool, error) {
	challenge, err := json.Marshal(craChallenge{
		AuthID: p.authID, AuthRole: p.role.Name, AuthMethod: WampCRA, AuthProvider: challengeProvider,
		Nonce: nonce(), Timestamp: time.Now().UTC().Format("2006-01-02T15:04:05.000Z"), Session: a.Session,
	})
	if err != nil {
		return false, failed(err, "the challenge cannot be written")
	}
	extra := map[string]any{"challenge": string(challenge)}
	if p.cra.salt != "" {
		extra["salt"], extra["iterations"], extra["keylen"] = p.cra.salt, p.cra.iterations, p.cra.keyLength
	}
	answer, _, err := a.Challenge(WampCRA, extra)
	if err != nil {
		return false, err
	}
	want := mac(p.cra.hmacKey(), string(challenge))
	got, err := base64.StdEncoding.DecodeString(answer)
	return hmac.Equal(got, want) && err == nil, nil
}

// nonce returns 16 random bytes in base64.
func nonce() string {
	random := make([]byte, 16)
	_, _ = rand.Read(random)
	return base64.StdEncoding.EncodeToString(random)
}

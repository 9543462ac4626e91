package auth

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
)

// proveCryptosign follows the WAMP advanced profile, "Cryptosign-based Authentication". It returns
// the principal's key with which the client signed, or "".
func proveCryptosign(a *Attempt, p *principal) (string, error) {
	binding, data, err := a.channelBinding()
	if err != nil {
		return "", err
	}
	challenge := make([]byte, keySize)
	_, _ = rand.Read(challenge)
	extra := map[string]any{"challenge": hex.EncodeToString(challenge), "channel_binding": nil}
	message := challenge
	if binding != "" {
		extra["channel_binding"] = binding
		message = make([]byte, keySize)
		subtle.XORBytes(message, challenge, channelID(binding, data))
	}
	answer, _, err := a.Challenge(Cryptosign, extra)
	if err != nil {
		return "", err
	}
	candidates := []string{orElse(a.publicKey(), decoyPublicKey)}
	if a.publicKey() == "" && len(p.keys) > 0 {
		candidates = slices.Collect(maps.Keys(p.keys))
	}
	for _, name := range candidates {
		key, err := hex.DecodeString(name)
		if err == nil && isValidSignature(key, message, answer) && p.keys[name] { // verify the signature first, so that timing does not reveal whether the key is known
			return name, nil
		}
	}
	return "", nil
}

// decoyPublicKey is used to verify a signature if there is no real key to try. It is a valid key, the base point of Ed25519.
var decoyPublicKey = "58" + strings.Repeat("66", keySize-1)

// parsePublicKey returns a public key in lower-case hex, or "" when it is invalid.
func parsePublicKey(value any) string {
	text, _ := value.(string)
	if key, err := hex.DecodeString(text); err != nil || len(key) != keySize {
		return ""
	}
	return strings.ToLower(text)
}

// mayOmitPublicKey reports whether a client that sent its name may leave out its public key, as in Crossbar.io.
func (r *Realm) mayOmitPublicKey(method string, a *Attempt) bool {
	return method == Cryptosign && a.AuthID != "" && a.Extra["pubkey"] == nil && (r.crossbar || r.authenticators[Cryptosign] != nil)
}

// isValidSignature reports whether an answer, in hex, is a signature of the message, optionally followed by
// the message.
func isValidSignature(key ed25519.PublicKey, message []byte, answer string) bool {
	raw, err := hex.DecodeString(answer)
	if err != nil || len(raw) != ed25519.SignatureSize && len(raw) != ed25519.SignatureSize+len(message) {
		return false
	}
	signature, rest := raw[:ed25519.SignatureSize], raw[ed25519.SignatureSize:]
	if len(rest) > 0 && subtle.ConstantTimeCompare(rest, message) != 1 {
		return false
	}
	return ed25519.Verify(key, message, signature)
}

// channelID converts the data of a channel binding to the 32 bytes that cryptosign needs. tls-unique usually has 12 bytes,
// so implementations hash it.
func channelID(binding string, data []byte) []byte {
	if binding == "tls-unique" {
		digest := sha256.Sum256(data)
		return digest[:]
	}
	return data
}

package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"hash"
	"maps"
	"slices"

	"github.com/wamp-operator/wamp-operator/internal/password"
)

func newMAC(key []byte) hash.Hash { return hmac.New(sha256.New, key) }

func mac(key []byte, message string) []byte {
	h := newMAC(key)
	h.Write([]byte(message))
	return h.Sum(nil)
}

// processKey is the secret from which decoys (fake principals for unknown names) are derived in a realm that has no other
// secret.
var processKey = randomSecret()

// decoyKey returns the secret from which the realm's decoys (fake principals for unknown names) are derived.
func (r *Realm) decoyKey(given []byte, secrets *secrets) []byte {
	switch {
	case len(given) > 0:
	case secrets.valuesRead > 0:
		given = secrets.valuesHash.Sum(nil)
	default:
		given = processKey
	}
	return mac(given, "decoys of realm "+r.name)
}

// decoy returns a fake principal for an unknown name, so that the challenge does not reveal which names exist. The result is
// the same for each attempt. It copies the methods and parameters of a real principal, and has its own salt and
// pseudo-random secrets. If an authentication method is given, it copies a principal that supports that method, if there is
// any.
func (r *Realm) decoy(name, method string) *principal {
	like := r.decoyTemplate(name, method)
	d := &principal{authID: name, decoy: true, role: like.role}
	secret := func(what string) []byte { return r.decoySecret(what, name) }
	if like.ticket != nil {
		d.ticket = &ticketKey{digest: [keySize]byte(secret("ticket"))}
	}
	if like.cra != nil {
		d.cra = r.decoyCRA(name, like.cra)
		if like.cra.salt == password.NameSalt(like.authID) { // clients can compute such salts, so any other would reveal the decoy
			d.cra.salt = password.NameSalt(name)
		}
	}
	if c := like.scram; c != nil {
		d.scram = &scramKeys{
			kdf: c.kdf, salt: fakeSalt(c.salt, secret("scram salt")), iterations: c.iterations, memory: c.memory,
			stored: secret("stored"), server: secret("server"),
		}
	}
	if like.keys != nil {
		d.keys = map[string]bool{}
	}
	return d
}

// decoyCRA returns a fake WAMP-CRA key for an unknown name, with the same key derivation parameters as the given key.
func (r *Realm) decoyCRA(name string, like *craKey) *craKey {
	return &craKey{
		secret: r.decoySecret("wampcra", name), salt: fakeSalt(like.salt, r.decoySecret("wampcra salt", name)),
		iterations: like.iterations, keyLength: like.keyLength, isPassword: like.isPassword,
	}
}

// decoySecret derives a fake secret from a label and an unknown name. The result is the same for each attempt.
func (r *Realm) decoySecret(what, name string) []byte { return mac(r.key, what+"\x00"+name) }

// decoyTemplate returns the real principal to imitate when a client with an unknown name is challenged. If no principal
// supports the given method, because only an authenticator provides it, the result is a principal with default parameters.
func (r *Realm) decoyTemplate(name, method string) *principal {
	able := r.orderedPrincipals
	if method != "" {
		able = nil
		for _, p := range r.orderedPrincipals {
			if p.supports(method) {
				able = append(able, p)
			}
		}
	}
	if len(able) == 0 {
		return &principal{role: r.decoyRole(name), ticket: &ticketKey{}, cra: &craKey{}, keys: map[string]bool{}}
	}
	return able[r.keyedHash("like\x00"+name)%uint64(len(able))]
}

// decoyRole picks a role of the realm for the fake principal of an unknown name, the same for each attempt.
func (r *Realm) decoyRole(name string) *Role {
	names := slices.Sorted(maps.Keys(r.roles))
	if len(names) == 0 {
		return &Role{}
	}
	return r.roles[names[r.keyedHash("role\x00"+name)%uint64(len(names))]]
}

// keyedHash returns a pseudo-random number that depends only on text and the realm's secret key.
func (r *Realm) keyedHash(text string) uint64 { return binary.BigEndian.Uint64(mac(r.key, text)) }

// fakeSalt returns random bytes in the encoding and length of another salt.
func fakeSalt(like string, random []byte) string {
	if like == "" {
		return ""
	}
	for len(random) < len(like) {
		random = append(random, mac(random, "more")...)
	}
	if raw, err := base64.StdEncoding.DecodeString(like); err == nil && !isHex(like) {
		return base64.StdEncoding.EncodeToString(random[:len(raw)])
	}
	if isHex(like) {
		return hex.EncodeToString(random)[:len(like)]
	}
	return base64.RawURLEncoding.EncodeToString(random)[:len(like)]
}

func isHex(s string) bool {
	_, err := hex.DecodeString(s)
	return err == nil
}

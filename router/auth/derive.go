package auth

import (
	"crypto/sha256"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/password"
)

// DeriveCRA derives the key of a salted WAMP-CRA credential as it is stored in a Secret: PBKDF2
// with SHA-256, in base64. The key length is in bytes.
func DeriveCRA(secret string, salt v1alpha1.CRASalt) (string, error) {
	return password.CRA(secret, salt.Salt, int(salt.Iterations), int(salt.KeyLength))
}

// KDF holds the parameters of the key derivation for a SCRAM password. Memory is in KiB, and is used by Argon2.
type KDF struct {
	Name       v1alpha1.KDF
	Salt       []byte
	Iterations uint32
	Memory     uint32
}

// SaltedPassword returns the SaltedPassword of RFC 5802, section 3.
func (k KDF) SaltedPassword(secret string) ([]byte, error) {
	return password.Salted(secret, string(k.Name), k.Salt, k.Iterations, k.Memory)
}

// ScramKeys are the keys of RFC 5802, section 3. A client has all three, and a router only Stored and Server.
type ScramKeys struct{ Client, Stored, Server []byte }

// DeriveSCRAM derives the keys of a SCRAM credential.
func DeriveSCRAM(secret string, kdf KDF) (ScramKeys, error) {
	salted, err := kdf.SaltedPassword(secret)
	if err != nil {
		return ScramKeys{}, err
	}
	client := mac(salted, "Client Key")
	stored := sha256.Sum256(client)
	return ScramKeys{Client: client, Stored: stored[:], Server: mac(salted, "Server Key")}, nil
}

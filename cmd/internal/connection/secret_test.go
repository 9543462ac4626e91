package connection

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"testing"
)

func TestKeysForCryptosign(t *testing.T) {
	key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{hex.EncodeToString(key.Seed()), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))} {
		if got, err := parseKey(text); err != nil || !got.Equal(key) {
			t.Errorf("%s: %v", text, err)
		}
	}
	if _, err := parseKey("open sesame"); err == nil {
		t.Error("a password is a key")
	}
}

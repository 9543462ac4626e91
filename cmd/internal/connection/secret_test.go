package connection

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"
)

// AdminToken keeps a byte order mark, because a router keeps it too when it reads its copy of the file.
func TestAdminTokenKeepsItsByteOrderMark(t *testing.T) {
	const marked = "\ufeffeyJh.e30.c2ln"
	file := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(file, []byte(marked+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	token, err := AdminToken(file)
	if err != nil {
		t.Fatal(err)
	}
	if got := token(); got != marked {
		t.Errorf("the token is %q, want %q", got, marked)
	}
}

func TestKeysForCryptosign(t *testing.T) {
	key := ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{hex.EncodeToString(key.Seed()), string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))} {
		if got, err := parseKey(text); err != nil || !got.Equal(key) {
			t.Errorf("parseKey(%q) did not return the original key (error: %v)", text, err)
		}
	}
	if _, err := parseKey("open sesame"); err == nil {
		t.Error("parseKey accepts a password, want an error")
	}
}

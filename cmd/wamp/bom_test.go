package main

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// The command and the Go client both accept credential files with a byte order mark. They read the same variables with separate code.
func TestFilesWithAByteOrderMark(t *testing.T) {
	const mark = "\ufeff"
	const token = "eyJhbGciOiJub25lIn0.e30.c2ln"
	documents := filepath.Join(t.TempDir(), "realm.yaml")
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	if err := os.WriteFile(documents, fmt.Appendf(nil, `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: marked}
spec:
  clusterRef: {name: dev}
  realm: marked
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [publish]}]}]
  principals:
  - {authid: token, role: all, ticket: {secretRef: {name: marked, key: token}}}
  - {authid: password, role: all, ticket: {secretRef: {name: marked, key: password}}}
  - {authid: key, role: all, cryptosign: {publicKeys: ["%x"]}}
---
apiVersion: v1
kind: Secret
metadata: {name: marked}
stringData: {token: %q, password: %q}
`, key.Public(), mark+token, mark+"sesame"), 0o600); err != nil {
		t.Fatal(err)
	}
	host := strings.Split(start(t, documents), "/")[2]
	front := httptest.NewTLSServer(httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: host}))
	defer front.Close()
	t.Setenv("WAMP_ADDRESS", "wss://"+front.Listener.Addr().String()+"/ws")
	t.Setenv("WAMP_REALM", "marked")
	setFile := func(variable string, content []byte) {
		file := filepath.Join(t.TempDir(), "file")
		if err := os.WriteFile(file, []byte(mark+string(content)+"\r\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		t.Setenv(variable, file)
	}
	private, err := x509.MarshalPKCS8PrivateKey(front.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})
	setFile("WAMP_CA_FILE", certificate)
	setFile("WAMP_CERT_FILE", certificate)
	setFile("WAMP_KEY_FILE", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}))
	for _, login := range []struct{ authID, method, secret string }{
		// In both logins with a ticket, the byte order mark counts as part of the ticket.
		{"token", "ticket", token},
		{"password", "ticket", "sesame"},
		{"key", "cryptosign", fmt.Sprintf("%x", key.Seed())},
	} {
		t.Setenv("WAMP_AUTHID", login.authID)
		t.Setenv("WAMP_AUTHMETHOD", login.method)
		setFile("WAMP_SECRET_FILE", []byte(login.secret))
		if code, _, stderr := execute(t, "", "publish", "news"); code != 0 {
			t.Errorf("publish with a %s failed: %s", login.authID, stderr)
		}
		cfg, err := client.ConfigFromEnv()
		if err != nil {
			t.Fatalf("ConfigFromEnv with a %s failed: %v", login.authID, err)
		}
		c, err := client.Dial(t.Context(), cfg)
		if err != nil {
			t.Fatalf("Dial with a %s failed: %v", login.authID, err)
		}
		c.Close()
	}
}

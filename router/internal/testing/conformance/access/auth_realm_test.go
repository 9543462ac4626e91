package access_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"text/template"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// authDocuments declares a realm with every authentication method. The principal alice uses most methods, and bob uses variants such as
// salted WAMP-CRA. An authenticator in the realm "people" handles all other principals.
var authDocuments = template.Must(template.New("gates").Parse(`
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: gates}
spec:
  clusterRef: {name: dev}
  realm: gates
  roles:
  - name: user
    trustLevel: 3
    permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe, disclose]}]
  - name: guest
  principals:
{{- if not .NoAlice }}
  - authid: alice
    role: user
    ticket: {secretRef: {name: alice, key: password}}
    wampcra: {secretRef: {name: alice, key: password}}
    scram:
      kdf: argon2id13
      salt: {{.Salt}}
      iterations: 1
      memory: 64
      storedKeyRef: {name: alice, key: stored}
      serverKeyRef: {name: alice, key: server}
    cryptosign: {publicKeys: [{{.Key}}]}
    certificate: {fingerprints: [{{.Fingerprint}}], subjects: ["CN=alice"]}
{{- end }}
  - authid: bob
    role: user
    wampcra: {secretRef: {name: bob, key: derived}, salted: {salt: saltsalt, iterations: 100}}
    scram:
      kdf: pbkdf2
      salt: {{.Salt}}
      iterations: 4096
      storedKeyRef: {name: bob, key: stored}
      serverKeyRef: {name: bob, key: server}
  - authid: dora
    role: user
    scram:
      kdf: argon2id-13
      salt: {{.Salt}}
      iterations: 1
      memory: 64
      storedKeyRef: {name: dora, key: stored}
      serverKeyRef: {name: dora, key: server}
  - authid: carol
    role: user
    ticket: {secretRef: {name: carol, key: password}}
  authenticators:
  - {methods: [anonymous], procedure: com.example.authenticate, realm: people}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: dynamic}
spec:
  clusterRef: {name: dev}
  realm: dynamic
  roles: [{name: user}]
  authenticators:
  - {methods: [ticket, wampcra, cryptosign], procedure: com.example.authenticate, realm: people}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: people}
spec:
  clusterRef: {name: dev}
  realm: people
  anonymous: {role: backend}
  roles:
  - {name: backend, permissions: [{uri: com.example.authenticate, allow: [register]}]}
---
apiVersion: v1
kind: Secret
metadata: {name: alice}
stringData: {password: {{.Password}}, stored: {{.Alice.Stored}}, server: {{.Alice.Server}}}
---
apiVersion: v1
kind: Secret
metadata: {name: bob}
stringData: {derived: {{.Derived}}, stored: {{.Bob.Stored}}, server: {{.Bob.Server}}}
---
apiVersion: v1
kind: Secret
metadata: {name: dora}
stringData: {stored: {{.Dora.Stored}}, server: {{.Dora.Server}}}
`))

// authCluster holds the routers that serve the authDocuments template, and the values that fill in the template.
type authCluster struct {
	dev  *router.Dev
	file string
	fill map[string]any
	// tls is the configuration of a client that trusts the routers. authority signs client certificates that the routers trust.
	tls       *tls.Config
	authority *suite.Certificate
	alice     *suite.Certificate
}

func base64Keys(t testing.TB, kdf auth.KDF) map[string]string {
	t.Helper()
	keys, err := auth.DeriveSCRAM(suite.Password, kdf)
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{
		"Stored": base64.StdEncoding.EncodeToString(keys.Stored), "Server": base64.StdEncoding.EncodeToString(keys.Server),
	}
}

// startAuthCluster starts routers that serve the authDocuments template. If secure is true, they accept only TLS.
func startAuthCluster(t *testing.T, replicas int, secure bool) *authCluster {
	t.Helper()
	dir, salt := t.TempDir(), []byte("salt of a test")
	s := &authCluster{file: filepath.Join(dir, "realms.yaml")}
	derived, err := auth.DeriveCRA(suite.Password, v1alpha1.CRASalt{Salt: "saltsalt", Iterations: 100, KeyLength: 32})
	if err != nil {
		t.Fatal(err)
	}
	s.alice = suite.NewCertificate("somebody", nil)
	fingerprint := sha256.Sum256(s.alice.Leaf.Raw)
	s.fill = map[string]any{
		"Password": suite.Password, "Derived": derived, "Salt": base64.StdEncoding.EncodeToString(salt),
		"Alice": base64Keys(t, auth.KDF{Name: v1alpha1.KDFArgon2, Salt: salt, Iterations: 1, Memory: 64}),
		"Dora":  base64Keys(t, auth.KDF{Name: v1alpha1.KDFArgon2Old, Salt: salt, Iterations: 1, Memory: 64}),
		"Bob":   base64Keys(t, auth.KDF{Name: v1alpha1.KDFPBKDF2, Salt: salt, Iterations: 4096}),
		"Key":   hex.EncodeToString(suite.AliceKey.Public().(ed25519.PublicKey)), "Fingerprint": hex.EncodeToString(fingerprint[:]),
	}
	s.write(t)
	s.authority = suite.NewCertificate("authority", nil)
	server := suite.NewCertificate("router", s.authority)
	s.tls = &tls.Config{RootCAs: x509.NewCertPool()}
	s.tls.RootCAs.AddCert(s.authority.Leaf)
	certFile, keyFile := server.Write(t, dir, "server")
	caFile, _ := s.authority.Write(t, dir, "authority")
	s.alice.Trust(t, caFile)
	s.dev = suite.Start(t, replicas, func(c *router.DevConfig) {
		c.Documents, c.AuthenticatorWait = []string{s.file}, 10*time.Millisecond
		if secure {
			c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
				c.TLS = &v1alpha1.RouterTLS{CertFile: certFile, KeyFile: keyFile, ClientCAFile: caFile}
			}
		}
	})
	return s
}

// write renders the documents and replaces their file atomically, because the routers watch it.
func (s *authCluster) write(t *testing.T) {
	t.Helper()
	var b bytes.Buffer
	if err := authDocuments.Execute(&b, s.fill); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(s.file+".new", b.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(s.file+".new", s.file); err != nil {
		t.Fatal(err)
	}
}

// logIn logs in on replica i modulo the number of replicas.
func (s *authCluster) logIn(t *testing.T, i int, realm string, l *wamptest.Login) (*wamptest.Client, error) {
	t.Helper()
	return wamptest.LogIn(t, suite.Dial(t, s.dev.Routers[i%len(s.dev.Routers)], wamp.Formats[i%len(wamp.Formats)]), realm, l)
}

// secureDial connects with TLS. change, if not nil, modifies the client's TLS configuration.
func (s *authCluster) secureDial(t *testing.T, i int, change func(*tls.Config)) transport.Conn {
	t.Helper()
	d := &transport.Dialer{TLS: s.tls.Clone()}
	if change != nil {
		change(d.TLS)
	}
	conn, err := d.Dial(t.Context(), "tcps://"+s.dev.Routers[i%len(s.dev.Routers)].Address(), wamp.MessagePack)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		conn.Abort()
		<-conn.Done()
	})
	return conn
}

// withAuthCluster runs a test on one replica and on three.
func withAuthCluster(t *testing.T, secure bool, test func(t *testing.T, s *authCluster)) {
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d replicas", replicas), func(t *testing.T) { test(t, startAuthCluster(t, replicas, secure)) })
	}
}

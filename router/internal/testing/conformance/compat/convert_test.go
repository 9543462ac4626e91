package compat_test

import (
	"bytes"
	"crypto/ed25519"
	"crypto/sha1"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"text/template"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/config/convert"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// crossbarNode is a Crossbar.io configuration with every authentication method that needs no code in the node.
var crossbarNode = template.Must(template.New("config.json").Parse(`{
    "version": 2, // as "crossbar init" writes it
    "workers": [{
        "type": "router",
        "realms": [{
            "name": "shop",
            "roles": [
                {"name": "user", "permissions": [{"uri": "com.shop.*", "allow": {"call": true, "subscribe": true, "publish": true}}]},
                {"name": "visitor", "permissions": [{"uri": "com.shop.news", "match": "exact", "allow": {"subscribe": true}}]},
                {"name": "authenticator", "permissions": [{"uri": "com.shop.authenticate", "allow": {"register": true}}]},
            ],
        }],
        "transports": [{
            "type": "web",
            "endpoint": {"type": "tcp", "port": 8443, "tls": {"certificate": "server.crt", "key": "server.key", "ca_certificates": ["authority.crt"]}},
            "paths": {
                "/": {"type": "static", "directory": "../web"},
                "ws": {"type": "websocket", "auth": {
                    "anonymous": {"type": "static", "role": "visitor"},
                    "ticket": {"type": "static", "principals": {"tina": {"ticket": "{{.Password}}", "role": "user"}}},
                    "wampcra": {"type": "static", "users": {
                        "wanda": {"secret": "{{.Password}}", "role": "user"},
                        "walter": {"secret": "{{.Derived}}", "role": "user", "salt": "salt123", "iterations": 100, "keylen": 16}}},
                    "scram": {"type": "static", "principals": {"sam": {
                        "kdf": "argon2id-13", "iterations": 2, "memory": 64, "salt": "{{.Salt}}",
                        "stored-key": "{{.Stored}}", "server-key": "{{.Server}}", "role": "user"}}},
                    "cryptosign": {"type": "static", "principals": {"chris": {"realm": "shop", "role": "user", "authorized_keys": ["{{.Key}}"]}}},
                    "tls": {"type": "static", "principals": {"theo": {"certificate-sha1": "{{.SHA1}}", "role": "user"}}}}}}
        }, {
            "type": "rawsocket",
            "endpoint": {"type": "tcp", "port": 9000},
            "auth": {"ticket": {"type": "dynamic", "authenticator": "com.shop.authenticate"}}
        }],
        "components": [{"type": "class", "classname": "shop.Directory", "realm": "shop", "role": "authenticator"}]
    }]
}
`))

// Clients of a node of Crossbar.io join the converted realm with the same secrets, keys and certificates.
func TestClientsOfCrossbarJoinTheConvertedRealm(t *testing.T) {
	t.Parallel()
	dir, salt := t.TempDir(), []byte("salt of a test.")
	theo, authority := suite.NewCertificate("theo", nil), suite.NewCertificate("authority", nil)
	theo.Write(t, dir, "theo")
	derived, err := auth.DeriveCRA(suite.Password, v1alpha1.CRASalt{Salt: "salt123", Iterations: 100, KeyLength: 16})
	if err != nil {
		t.Fatal(err)
	}
	keys, err := auth.DeriveSCRAM(suite.Password, auth.KDF{Name: v1alpha1.KDFArgon2Old, Salt: salt, Iterations: 2, Memory: 64})
	if err != nil {
		t.Fatal(err)
	}
	var node bytes.Buffer
	if err := crossbarNode.Execute(&node, map[string]string{
		"Password": suite.Password, "Derived": derived, "Salt": hex.EncodeToString(salt),
		"Stored": hex.EncodeToString(keys.Stored), "Server": hex.EncodeToString(keys.Server),
		"Key":  hex.EncodeToString(suite.AliceKey.Public().(ed25519.PublicKey)),
		"SHA1": fmt.Sprintf("%X", sha1.Sum(theo.Leaf.Raw)), //nolint:gosec // see above
	}); err != nil {
		t.Fatal(err)
	}
	converted, err := convert.Convert(convert.Input{Name: "config.json", Content: node.Bytes(), Folder: dir, LookupEnv: os.LookupEnv})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "shop.yaml")
	if err := os.WriteFile(file, converted.Documents, 0o600); err != nil {
		t.Fatal(err)
	}
	docs, err := config.LoadDocuments([]string{file})
	if err != nil {
		t.Fatal(err)
	}
	certFile, keyFile := suite.NewCertificate("router", authority).Write(t, dir, "server")
	caFile, _ := authority.Write(t, dir, "authority")
	theo.Trust(t, caFile)
	dev := suite.Start(t, 1, func(c *router.DevConfig) {
		c.Documents = []string{file}
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) {
			c.TLS = &v1alpha1.RouterTLS{CertFile: certFile, KeyFile: keyFile, ClientCAFile: caFile}
		}
	})
	roots := x509.NewCertPool()
	roots.AddCert(authority.Leaf)
	logIn := func(l *wamptest.Login, shown ...tls.Certificate) (*wamptest.Client, error) {
		t.Helper()
		d := &transport.Dialer{TLS: &tls.Config{RootCAs: roots, Certificates: shown}}
		conn, err := d.Dial(t.Context(), "wss://"+dev.Routers[0].Address()+"/ws", wamp.JSON)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			conn.Abort()
			<-conn.Done()
		})
		return wamptest.LogIn(t, conn, "shop", l)
	}

	secrets, _ := docs.Secret("", "shop-people")
	directory, err := logIn(wamptest.WithTicket("directory", string(secrets["directory"])))
	if err != nil {
		t.Fatalf("logging in as the converted component: %v", err)
	}
	if _, err := directory.Register("com.shop.authenticate", nil, func(m *wamptest.Message) {
		if details, _ := m.Args[2].(map[string]any); m.Args[1] == "diana" && details["ticket"] == suite.Password {
			directory.Yield(m, "user")
		} else {
			directory.Fail(m, "com.shop.no_such_user")
		}
	}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		login        *wamptest.Login
		authID, role string
		shown        []tls.Certificate
	}{
		{login: &wamptest.Login{}, role: "visitor"},
		{login: wamptest.WithTicket("tina", suite.Password), authID: "tina", role: "user"},
		{login: wamptest.WithTicket("diana", suite.Password), authID: "diana", role: "user"},
		{login: wamptest.WithCRA("wanda", suite.Password), authID: "wanda", role: "user"},
		{login: wamptest.WithCRA("walter", suite.Password), authID: "walter", role: "user"},
		{login: wamptest.WithCrossbarSCRAM("sam", suite.Password), authID: "sam", role: "user"},
		{login: wamptest.WithCryptosign("chris", suite.AliceKey, ""), authID: "chris", role: "user"},
		{login: wamptest.WithCryptosign("", suite.AliceKey, ""), authID: "chris", role: "user"},
		{login: wamptest.WithCertificate(""), authID: "theo", role: "user", shown: []tls.Certificate{theo.TLS()}},
	} {
		client, err := logIn(c.login, c.shown...)
		if err != nil {
			t.Errorf("logging in with %v as %q: %v", c.login.Methods, c.authID, err)
			continue
		}
		if w := client.Welcome; c.authID != "" && w["authid"] != c.authID || w["authrole"] != c.role {
			t.Errorf("login with %v as %q: WELCOME details = %v, want that authid and role %s", c.login.Methods, c.authID, w, c.role)
		}
		if _, err := client.Subscribe("com.shop.orders", nil); (err == nil) != (c.role == "user") {
			t.Errorf("subscribing as %q with role %s returned error %v, want success only for role user", c.authID, c.role, err)
		}
	}
	if _, err := logIn(wamptest.WithTicket("tina", "wrong")); wamptest.URI(err) != wamp.ErrNotAuthorized {
		t.Errorf("login with a wrong ticket: got error %v, want %v", err, wamp.ErrNotAuthorized)
	}
}

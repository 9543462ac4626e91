package identity_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	rotationGrace  = 2 * time.Minute
	rotationSpread = 30 * time.Second
	scramSalt      = "salt of a test"
)

// secretsRealm has no Secret.
var secretsRealm = routertest.OpenRealm + `  http: {}
  principals:
    - authid: ann
      role: all
      ticket: {secretRef: {name: s, key: ann}}
      wampcra: {secretRef: {name: s, key: ann}}
      scram:
        kdf: argon2id13
        salt: ` + base64.StdEncoding.EncodeToString([]byte(scramSalt)) + `
        iterations: 1
        memory: 64
        storedKeyRef: {name: s, key: stored}
        serverKeyRef: {name: s, key: server}
      certificate: {names: [ann]}
    - {authid: bob, role: all, ticket: {secretRef: {name: s, key: bob}}}
    - {authid: hook, role: all, http: {signatures: [{scheme: Crossbar, action: call, secretRef: {name: s, key: ann}}]}}
`

// withSecret returns secretsRealm with a Secret that gives ann and hook this password.
func withSecret(password string) string {
	keys := must.Value(auth.DeriveSCRAM(password, auth.KDF{Name: v1alpha1.KDFArgon2, Salt: []byte(scramSalt), Iterations: 1, Memory: 64}))
	return secretsRealm + fmt.Sprintf("---\n{apiVersion: v1, kind: Secret, metadata: {name: s}, stringData: {ann: %s, bob: his, stored: '%x', server: '%x'}}\n",
		password, keys.Stored, keys.Server)
}

// openStream begins an HTTP request, and returns a channel that is closed when its response has ended.
func openStream(t *testing.T, c *routertest.Cluster, method, path, ticket string) <-chan struct{} {
	request := must.Value(http.NewRequestWithContext(t.Context(), method, "http://"+c.Address(0)+"/realm1/"+path, nil))
	request.Header.Set("Authorization", "Bearer "+ticket)
	request.Header.Set("Accept", "text/event-stream")
	client := c.HTTP()
	client.Timeout = 0
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if response, err := client.Do(request); err == nil {
			_, _ = io.Copy(io.Discard, response.Body)
			_ = response.Body.Close()
		}
	}()
	time.Sleep(time.Second)
	return ended
}

// signedPath returns a path with the query of a request without a body that is signed with the scheme Crossbar.
func signedPath(path, authID, secret string) string {
	now := time.Now().UTC().Format(time.RFC3339)
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(authID + now + "12/realm1/" + path + "\n"))
	signature := base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
	return path + "?" + url.Values{"key": {authID}, "timestamp": {now}, "seq": {"1"}, "nonce": {"2"}, "signature": {signature}}.Encode()
}

func isClosed(ended <-chan struct{}) bool {
	select {
	case <-ended:
		return true
	default:
		return false
	}
}

func isOpen(client *wamptest.Client) bool { return !isClosed(client.Done()) }

func TestSessionsAndStreamsEndAfterTheirSecretIsReplaced(t *testing.T) {
	run(t, routertest.Config{Documents: withSecret("old")}, func(t *testing.T, c *routertest.Cluster) {
		var sessions []*wamptest.Client
		for _, login := range []*wamptest.Login{wamptest.WithTicket("ann", "old"), wamptest.WithCRA("ann", "old"), wamptest.WithSCRAM("ann", "old", "")} {
			sessions = append(sessions, must.Value(wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, login)))
		}
		bob := must.Value(logIn(t, c, "bob", "his"))
		must.Value(bob.Register("endless", nil, func(*wamptest.Message) {}))
		events := map[string]<-chan struct{}{
			"ticket":    openStream(t, c, http.MethodGet, "events/news", "old"),
			"signature": openStream(t, c, http.MethodGet, signedPath("events/news", "ann", "old"), ""),
		}
		call := openStream(t, c, http.MethodPost, signedPath("call/endless", "hook", "old")+"&stream=true", "")
		ofBob := openStream(t, c, http.MethodGet, "events/news", "his")

		c.Declare(withSecret("new"))
		time.Sleep(time.Minute)
		c.Declare(secretsRealm) // neither a missing Secret nor a second rotation postpones the end
		c.Declare(withSecret("newer"))
		fresh := must.Value(logIn(t, c, "ann", "newer"))
		expect := func(ended bool) {
			t.Helper()
			for _, session := range sessions {
				if isOpen(session) == ended {
					t.Fatalf("the session by %v has ended: %t, want %t", session.Welcome["authmethod"], !ended, ended)
				}
			}
			for by, stream := range events {
				if isClosed(stream) != ended {
					t.Errorf("the stream by %s has ended: %t, want %t", by, !ended, ended)
				}
			}
		}
		time.Sleep(rotationGrace - time.Minute - 5*time.Second)
		expect(false)
		if isClosed(call) {
			t.Error("the streamed call has ended early")
		}
		time.Sleep(rotationSpread + 10*time.Second)
		expect(true)
		for _, session := range sessions {
			if end := session.End(); end.URI != wamp.CloseSystemShutdown {
				t.Errorf("the session has ended with %s, want %s", end.URI, wamp.CloseSystemShutdown)
			}
		}
		time.Sleep(30 * time.Second)
		if !isClosed(call) {
			t.Error("the streamed call is open after three minutes")
		}
		if !isOpen(bob) || !isOpen(fresh) || isClosed(ofBob) {
			t.Error("a session or stream with a current secret has ended")
		}
	})
}

func TestSessionEndsAfterItsKeyIsRemovedOrEmptied(t *testing.T) {
	for name, x := range map[string]struct {
		from, to string
		login    *wamptest.Login
	}{
		"ticket removed":     {"ann: old, ", "", wamptest.WithTicket("ann", "old")},
		"ticket emptied":     {"ann: old", "ann: ''", wamptest.WithTicket("ann", "old")},
		"password removed":   {"ann: old, ", "", wamptest.WithCRA("ann", "old")},
		"stored key removed": {"stored: ", "other: ", wamptest.WithSCRAM("ann", "old", "")},
		"server key removed": {"server: ", "other: ", wamptest.WithSCRAM("ann", "old", "")},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, routertest.Config{Documents: withSecret("old")}, func(t *testing.T, c *routertest.Cluster) {
				ann := must.Value(wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, x.login))
				bob := must.Value(logIn(t, c, "bob", "his"))
				c.Declare(strings.Replace(withSecret("old"), x.from, x.to, 1))
				time.Sleep(rotationGrace + rotationSpread + 5*time.Second)
				if isOpen(ann) || !isOpen(bob) {
					t.Errorf("ann's session is open: %t, bob's: %t, want only bob's", isOpen(ann), isOpen(bob))
				}
			})
		})
	}
}

func TestSessionStaysIfItsSecretIsMissingOrRestored(t *testing.T) {
	for name, edits := range map[string][]string{"missing": {secretsRealm}, "restored": {withSecret("new"), withSecret("old")}} {
		t.Run(name, func(t *testing.T) {
			run(t, routertest.Config{Documents: withSecret("old")}, func(t *testing.T, c *routertest.Cluster) {
				ann := must.Value(logIn(t, c, "ann", "old"))
				events := openStream(t, c, http.MethodGet, "events/news", "old")
				for _, edit := range edits {
					c.Declare(edit)
				}
				time.Sleep(rotationGrace + rotationSpread + 5*time.Second)
				if !isOpen(ann) || isClosed(events) {
					t.Errorf("session open = %t, stream open = %t, want both", isOpen(ann), !isClosed(events))
				}
			})
		})
	}
}

func TestReplacedSecretFailsNoOpenCall(t *testing.T) {
	run(t, routertest.Config{Documents: withSecret("old")}, func(t *testing.T, c *routertest.Cluster) {
		callee := must.Value(logIn(t, c, "ann", "old"))
		must.Value(callee.Register("slow", nil, func(m *wamptest.Message) { time.AfterFunc(4*time.Second, func() { callee.Yield(m) }) }))
		caller := c.Join(0)
		c.Declare(withSecret("new"))
		time.Sleep(rotationGrace - 5*time.Second)
		var err error
		for calls := 0; err == nil && calls < 20; calls++ {
			_, err = caller.Call("slow")
		}
		if wamptest.URI(err) != wamp.ErrNoSuchProcedure {
			t.Errorf("the last call returned %v, want %s: the callee leaves between two calls", err, wamp.ErrNoSuchProcedure)
		}
	})
}

func TestLoginThatSpansARotationIsRefused(t *testing.T) {
	run(t, routertest.Config{Documents: withSecret("old")}, func(t *testing.T, c *routertest.Cluster) {
		login := wamptest.WithTicket("ann", "old")
		login.Answer = func(transport.Conn, *wamptest.Message) (string, map[string]any) {
			c.Declare(withSecret("new"))
			return "old", nil
		}
		wantDenied(t, errorOf(wamptest.LogIn(t, c.Dial(0, wamp.JSON), routertest.Realm, login)), "no longer accepted")
	})
}

func TestSessionAndStreamEndWithTheirCertificate(t *testing.T) {
	const valid = time.Minute
	var authority *suite.Certificate
	folder := t.TempDir()
	configure := func(_ int, c *v1alpha1.RouterConfiguration) {
		authority = suite.NewCertificate("authority", nil)
		certFile, keyFile := authority.Write(t, folder, "authority")
		c.TLS = &v1alpha1.RouterTLS{CertFile: certFile, KeyFile: keyFile, ClientCAFile: certFile, ClientAuth: v1alpha1.ClientAuthRequest}
	}
	run(t, routertest.Config{Documents: secretsRealm, Configure: configure}, func(t *testing.T, c *routertest.Cluster) {
		issued := authority.Issue(&x509.Certificate{DNSNames: []string{"ann"}, NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(valid)})
		config := &tls.Config{InsecureSkipVerify: true, Certificates: []tls.Certificate{must.Value(tls.X509KeyPair(issued.PEM(), issued.KeyPEM()))}}
		dialer := transport.Dialer{NetDial: c.NetDial, TLS: config}
		conn := must.Value(dialer.Dial(t.Context(), "wss://"+c.Address(0)+"/ws", wamp.JSON))
		ann := must.Value(wamptest.LogIn(t, conn, routertest.Realm, wamptest.WithCertificate("ann")))
		if expiry := ann.Welcome["x_token_expires_in"]; expiry != nil {
			t.Errorf("x_token_expires_in = %v, want none: there is no token to renew", expiry)
		}
		if _, err := ann.Call(wampext.RenewTokenProcedure, "token"); !strings.Contains(fmt.Sprint(err), "has not logged in with a token") {
			t.Errorf("a renewal returned %v, want a refusal", err)
		}
		web := &http.Transport{DialContext: c.NetDial, TLSClientConfig: config}
		defer web.CloseIdleConnections()
		ctx, cancel := context.WithTimeout(t.Context(), 2*valid)
		defer cancel()
		response := must.Value(web.RoundTrip(must.Value(http.NewRequestWithContext(ctx, http.MethodGet, "https://"+c.Address(0)+"/realm1/events/news", nil))))
		defer response.Body.Close()

		time.Sleep(valid - 10*time.Second)
		if !isOpen(ann) || response.StatusCode != http.StatusOK {
			t.Fatalf("before the expiry: session open = %t, stream %s, want both", isOpen(ann), response.Status)
		}
		_, _ = io.Copy(io.Discard, response.Body)
		if ctx.Err() != nil || isOpen(ann) {
			t.Fatalf("after the expiry: stream open = %t, session open = %t, want neither", ctx.Err() != nil, isOpen(ann))
		}
		if end := ann.End(); end.URI != wamp.CloseSystemShutdown {
			t.Errorf("the session has ended with %s, want %s", end.URI, wamp.CloseSystemShutdown)
		}
	})
}

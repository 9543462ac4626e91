package access_test

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A client with the correct secret joins with the declared authid and role, on every replica.
func TestRightSecretsGetIn(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		for i, c := range []struct {
			name   string
			login  *wamptest.Login
			authID string
			method string
		}{
			{"ticket", wamptest.WithTicket("alice", suite.Password), "alice", "ticket"},
			{"wampcra", wamptest.WithCRA("alice", suite.Password), "alice", "wampcra"},
			{"wampcra salted", wamptest.WithCRA("bob", suite.Password), "bob", "wampcra"},
			{"scram argon2", wamptest.WithSCRAM("alice", suite.Password, ""), "alice", "wamp-scram"},
			{"scram pbkdf2", wamptest.WithSCRAM("bob", suite.Password, ""), "bob", "wamp-scram"},
			{"Crossbar.io's variant of scram", wamptest.WithCrossbarSCRAM("dora", suite.Password), "dora", "scram"},
			{"cryptosign", wamptest.WithCryptosign("alice", suite.AliceKey, ""), "alice", "cryptosign"},
			{"cryptosign without an authid", wamptest.WithCryptosign("", suite.AliceKey, ""), "alice", "cryptosign"},
			{"ticket, offered after unusable methods", wamptest.WithTicket("alice", suite.Password).Offering("tls", "kerberos", "ticket"), "alice", "ticket"},
		} {
			client, err := s.logIn(t, i, "gates", c.login)
			if err != nil {
				t.Errorf("%s: the login failed: %v", c.name, err)
				continue
			}
			w := client.Welcome
			if w["authid"] != c.authID || w["authmethod"] != c.method || w["authrole"] != "user" || w["authprovider"] != "static" || w["realm"] != "gates" {
				t.Errorf("%s: WELCOME details = %v, want the static user %s in realm gates with method %s", c.name, w, c.authID, c.method)
			}
			if _, err := client.Subscribe("com.example.topic", nil); err != nil {
				t.Errorf("%s: subscribing with the role: %v", c.name, err)
			}
		}
	})
}

// The router sends an identical ABORT for a wrong secret, an unknown authid, a method that the principal does not have, and a
// principal whose Secret is missing.
func TestWrongSecretsAndUnknownNamesAreRefusedAlike(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		refused := map[string][]string{}
		for i, l := range []*wamptest.Login{
			wamptest.WithTicket("alice", "open says me"), wamptest.WithTicket("mallory", suite.Password),
			wamptest.WithTicket("bob", suite.Password), wamptest.WithTicket("carol", suite.Password), wamptest.WithTicket("alice", ""),
			wamptest.WithCRA("alice", "open says me"), wamptest.WithCRA("bob", "open says me"), wamptest.WithCRA("mallory", suite.Password),
			wamptest.WithCRA("carol", suite.Password),
			wamptest.WithSCRAM("alice", "open says me", ""), wamptest.WithSCRAM("bob", "open says me", ""), wamptest.WithSCRAM("mallory", suite.Password, ""),
			wamptest.WithCrossbarSCRAM("dora", "open says me"), wamptest.WithCrossbarSCRAM("mallory", suite.Password),
			wamptest.WithCryptosign("alice", suite.MalloryKey, ""), wamptest.WithCryptosign("mallory", suite.AliceKey, ""), wamptest.WithCryptosign("", suite.MalloryKey, ""),
		} {
			_, err := s.logIn(t, i, "gates", l)
			if err == nil {
				t.Errorf("the login of %s with %v succeeded, want a refusal", l.AuthID, l.Methods)
				continue
			}
			refused[err.Error()] = append(refused[err.Error()], fmt.Sprint(l.AuthID, l.Methods))
		}
		if len(refused) != 1 {
			t.Errorf("the refusals are %v, want all to be identical", refused)
		}
		for text := range refused {
			if !strings.Contains(text, wamp.ErrAuthenticationDenied) {
				t.Errorf("the refusal is %s, want authentication_denied", text)
			}
		}
	})
}

func TestMethodsThatAreNotThere(t *testing.T) {
	t.Parallel()
	s := startAuthCluster(t, 1, false)
	for _, c := range []struct {
		login *wamptest.Login
		uri   string
	}{
		{wamptest.WithTicket("alice", suite.Password).Offering("kerberos"), wamp.ErrNoMatchingAuthMethod},
		{wamptest.WithTicket("", suite.Password), wamp.ErrAuthenticationRequired},
		{wamptest.WithCertificate("alice"), wamp.ErrAuthenticationDenied},                                 // the connection has no TLS
		{wamptest.WithSCRAM("alice", suite.Password, "").Offering("scram"), wamp.ErrAuthenticationDenied}, // only dora has this method
	} {
		_, err := s.logIn(t, 0, "gates", c.login)
		if wamptest.URI(err) != c.uri {
			t.Errorf("login with %v as %q: got error %v, want %s", c.login.Methods, c.login.AuthID, err, c.uri)
		}
	}
}

// The signature of a successful login is refused in a second login.
func TestSignaturesCannotBeReplayed(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		for i, l := range []*wamptest.Login{
			wamptest.WithCRA("alice", suite.Password), wamptest.WithSCRAM("alice", suite.Password, ""), wamptest.WithCryptosign("alice", suite.AliceKey, ""),
		} {
			var signature string
			var extra map[string]any
			answer := l.Answer
			l.Answer = func(conn transport.Conn, challenge *wamptest.Message) (string, map[string]any) {
				if signature == "" {
					signature, extra = answer(conn, challenge)
				}
				return signature, extra
			}
			if _, err := s.logIn(t, i, "gates", l); err != nil {
				t.Fatalf("the first login with %v failed: %v", l.Methods, err)
			}
			if _, err := s.logIn(t, i+1, "gates", l); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
				t.Errorf("login with %v and a replayed signature: got error %v, want %v", l.Methods, err, wamp.ErrAuthenticationDenied)
			}
		}
	})
}

// With channel binding, a signature is valid only on the TLS connection for which it was made.
func TestChannelBinding(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, true, func(t *testing.T, s *authCluster) {
		twelve := func(c *tls.Config) { c.MaxVersion = tls.VersionTLS12 }
		for i, c := range []struct {
			binding string
			change  func(*tls.Config)
			uri     string
		}{
			{"tls-exporter", nil, ""},
			{"tls-exporter", twelve, ""},
			{"tls-unique", twelve, ""},
			{"tls-unique", nil, wamp.ErrAuthenticationFailed}, // TLS 1.3 does not support tls-unique.
			{"tls-server-end-point", nil, wamp.ErrAuthenticationFailed},
		} {
			for _, l := range []*wamptest.Login{
				wamptest.WithCryptosign("alice", suite.AliceKey, c.binding), wamptest.WithSCRAM("alice", suite.Password, c.binding),
			} {
				_, err := wamptest.LogIn(t, s.secureDial(t, i, c.change), "gates", l)
				if wamptest.URI(err) != c.uri {
					t.Errorf("login with %v and channel binding %s: got error %v, want %q", l.Methods, c.binding, err, c.uri)
				}
				if c.uri != "" {
					continue
				}
				// A man in the middle relays the challenge to the client over a second connection.
				other, answer := s.secureDial(t, i, c.change), l.Answer
				l.Answer = func(_ transport.Conn, challenge *wamptest.Message) (string, map[string]any) {
					return answer(other, challenge)
				}
				if _, err := wamptest.LogIn(t, s.secureDial(t, i, c.change), "gates", l); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
					t.Errorf("login with %v and channel binding %s, signed for another connection: got error %v, want %v", l.Methods, c.binding, err, wamp.ErrAuthenticationDenied)
				}
			}
		}
	})
}

// A client that requests channel binding on a connection without TLS is refused.
func TestChannelBindingNeedsTLS(t *testing.T) {
	t.Parallel()
	s := startAuthCluster(t, 1, false)
	for _, l := range []*wamptest.Login{
		wamptest.WithCryptosign("alice", suite.AliceKey, "tls-exporter"), wamptest.WithSCRAM("alice", suite.Password, "tls-unique"),
	} {
		if _, err := s.logIn(t, 0, "gates", l); wamptest.URI(err) != wamp.ErrAuthenticationFailed {
			t.Errorf("login with %v and channel binding without TLS: got error %v, want %v", l.Methods, err, wamp.ErrAuthenticationFailed)
		}
	}
}

func TestClientCertificates(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, true, func(t *testing.T, s *authCluster) {
		for i, c := range []struct {
			name  string
			shown *suite.Certificate
			login *wamptest.Login
			uri   string
		}{
			{"subject", suite.NewCertificate("alice", s.authority), wamptest.WithCertificate("alice"), ""},
			{"known subject without an authid", suite.NewCertificate("alice", s.authority), wamptest.WithCertificate(""), ""},
			{"known subject with another principal's authid", suite.NewCertificate("alice", s.authority), wamptest.WithCertificate("bob"), wamp.ErrAuthenticationDenied},
			{"fingerprint", s.alice, wamptest.WithCertificate(""), ""},
			{"unknown subject", suite.NewCertificate("mallory", s.authority), wamptest.WithCertificate("alice"), wamp.ErrAuthenticationDenied},
			{"none", nil, wamptest.WithCertificate("alice"), wamp.ErrAuthenticationDenied},
			{"no certificate, with a ticket as fallback", nil, wamptest.WithTicket("alice", suite.Password).Offering("tls", "ticket"), ""},
		} {
			conn := s.secureDial(t, i, func(config *tls.Config) {
				if c.shown != nil {
					config.Certificates = []tls.Certificate{c.shown.TLS()}
				}
			})
			client, err := wamptest.LogIn(t, conn, "gates", c.login)
			if wamptest.URI(err) != c.uri || err == nil && client.Welcome["authid"] != "alice" {
				t.Errorf("%s: got error %v, want error %q, or a session of alice if that is empty", c.name, err, c.uri)
			}
		}
	})
}

package access_test

import (
	"encoding/base64"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// reloadDocuments writes the documents and waits until all replicas have loaded them.
func (s *authCluster) reloadDocuments(t *testing.T) {
	t.Helper()
	before := make([]string, len(s.dev.Routers))
	for i, r := range s.dev.Routers {
		before[i] = r.State().Documents.Hash
	}
	s.write(t)
	suite.Eventually(t, "the new documents on every replica", func() bool {
		for i, r := range s.dev.Routers {
			if r.State().Documents.Hash == before[i] {
				return false
			}
		}
		return true
	})
}

// A changed secret applies to new logins at once. Existing sessions stay for a while.
func TestSecretsRotate(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		there, err := s.logIn(t, 0, "gates", wamptest.WithTicket("alice", suite.Password))
		if err != nil {
			t.Fatal(err)
		}
		const next = "next password"
		keys, err := auth.DeriveSCRAM(next, auth.KDF{Name: v1alpha1.KDFArgon2, Salt: []byte("salt of a test"), Iterations: 1, Memory: 64})
		if err != nil {
			t.Fatal(err)
		}
		s.fill["Password"] = next
		s.fill["Alice"] = map[string]string{
			"Stored": base64.StdEncoding.EncodeToString(keys.Stored), "Server": base64.StdEncoding.EncodeToString(keys.Server),
		}
		s.reloadDocuments(t)
		for i := range s.dev.Routers {
			for _, with := range []func(password string) *wamptest.Login{
				func(p string) *wamptest.Login { return wamptest.WithTicket("alice", p) },
				func(p string) *wamptest.Login { return wamptest.WithCRA("alice", p) },
				func(p string) *wamptest.Login { return wamptest.WithSCRAM("alice", p, "") },
			} {
				if _, err := s.logIn(t, i, "gates", with(suite.Password)); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
					t.Errorf("login with the old secret: got error %v, want %v", err, wamp.ErrAuthenticationDenied)
				}
				if _, err := s.logIn(t, i, "gates", with(next)); err != nil {
					t.Errorf("logging in with the new secret: %v", err)
				}
			}
		}
		if _, err := there.Subscribe("com.example.topic", nil); err != nil {
			t.Errorf("subscribing in a session that predates the new secret: %v", err)
		}
	})
}

// The router's state has a warning about a principal whose Secret is missing. Other principals can still log in.
func TestMissingSecretsAreReported(t *testing.T) {
	t.Parallel()
	s := startAuthCluster(t, 1, false)
	documents := s.dev.Routers[0].State().Documents
	const want = "principal carol of realm gates cannot log in by ticket: there is no Secret carol"
	if documents.Warnings != want || documents.Error != "" {
		t.Errorf("document state = %+v, want no error and the warning %q", documents, want)
	}
	if _, err := s.logIn(t, 0, "gates", wamptest.WithTicket("alice", suite.Password)); err != nil {
		t.Error(err)
	}
}

// Removing a principal ends its sessions with GOODBYE on every replica. Other sessions stay connected.
func TestRemovedPrincipalsLeave(t *testing.T) {
	t.Parallel()
	withAuthCluster(t, false, func(t *testing.T, s *authCluster) {
		var alices, others []*wamptest.Client
		for i := range s.dev.Routers {
			for _, l := range []*wamptest.Login{wamptest.WithTicket("alice", suite.Password), wamptest.WithCryptosign("", suite.AliceKey, "")} {
				alice, err := s.logIn(t, i, "gates", l)
				if err != nil {
					t.Fatal(err)
				}
				alices = append(alices, alice)
			}
			bob, err := s.logIn(t, i, "gates", wamptest.WithCRA("bob", suite.Password))
			if err != nil {
				t.Fatal(err)
			}
			others = append(others, bob)
		}
		s.fill["NoAlice"] = true
		s.reloadDocuments(t)
		for _, alice := range alices {
			if end := alice.End(); end == nil || end.Type != wamp.Goodbye || end.URI != wamp.CloseKilled {
				t.Errorf("alice's session ended with %+v, want GOODBYE with wamp.close.killed", end)
			}
		}
		for _, bob := range others {
			if _, err := bob.Subscribe("com.example.topic", nil); err != nil {
				t.Errorf("subscribing as bob, who was not removed: %v", err)
			}
		}
		if _, err := s.logIn(t, 0, "gates", wamptest.WithTicket("alice", suite.Password)); err == nil {
			t.Error("alice logged in after her principal was removed")
		}
	})
}

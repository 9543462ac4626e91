package access_test

import (
	"context"
	"crypto/tls"
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The Go client logs in by every method, over TLS.
func TestClientLogsIn(t *testing.T) {
	t.Parallel()
	s := startAuthCluster(t, 1, true)
	shown := s.tls.Clone()
	shown.Certificates = []tls.Certificate{s.alice.TLS()}
	address := s.dev.Routers[0].Address()
	for name, c := range map[string]struct {
		login, wrong *client.Login
		tls          *tls.Config
		want         string
	}{
		"ticket":      {client.Ticket("alice", suite.Password), client.Ticket("alice", "wrong"), s.tls, "alice"},
		"CRA":         {client.CRA("alice", suite.Password), client.CRA("alice", "wrong"), s.tls, "alice"},
		"salted CRA":  {client.CRA("bob", suite.Password), client.CRA("bob", "wrong"), s.tls, "bob"},
		"SCRAM":       {client.SCRAM("alice", suite.Password), client.SCRAM("alice", "wrong"), s.tls, "alice"},
		"PBKDF2":      {client.SCRAM("bob", suite.Password), client.SCRAM("bob", "wrong"), s.tls, "bob"},
		"cryptosign":  {client.Cryptosign("", suite.AliceKey), client.Cryptosign("alice", suite.MalloryKey), s.tls, "alice"},
		"certificate": {client.Certificate(""), client.Certificate("bob"), shown, "alice"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, url := range []string{"tcps://" + address, "wss://" + address + "/ws"} {
				ctx, cancel := context.WithTimeout(t.Context(), suite.Patience)
				defer cancel()
				in, err := client.Dial(ctx, client.Config{Addresses: []string{url}, Realm: "gates", TLS: c.tls, Login: c.login})
				if err != nil {
					t.Fatal(err)
				}
				if got := in.Session(); got.AuthID != c.want || got.AuthRole != "user" {
					t.Errorf("Session() = %+v, want authid %s with role user", got, c.want)
				}
				in.Close()
				_, err = client.Dial(ctx, client.Config{Addresses: []string{url}, Realm: "gates", TLS: c.tls, Login: c.wrong})
				if e := (*client.Error)(nil); !errors.As(err, &e) || e.URI != wamp.ErrAuthenticationDenied {
					t.Errorf("login with a wrong secret: got error %v, want authentication_denied", err)
				}
			}
		})
	}
}

package contract

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// startWithTokens starts a router that accepts tokens. The returned function writes a new token to a file, and returns the environment
// setting that names the file.
func (f *fixture) startWithTokens(lease string) func(subject string, lifetime time.Duration) string {
	const issuer = "https://issuer.invalid"
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Succeed(f.t, err)
	keys, err := json.Marshal(jose.JSONWebKeySet{Keys: []jose.JSONWebKey{{Key: key.Public(), KeyID: "1"}}})
	must.Succeed(f.t, err)
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: jose.JSONWebKey{Key: key, KeyID: "1"}}, nil)
	must.Succeed(f.t, err)
	f.start(setup{
		lease:     lease,
		realm:     fmt.Sprintf("tokens: [{issuer: %q, audience: wamp, role: all, keysRef: {name: secret, key: value}}]", issuer),
		documents: fmt.Sprintf(secretDocument, keys),
	})
	return func(subject string, lifetime time.Duration) string {
		claims := jwt.Claims{Issuer: issuer, Subject: subject, Audience: jwt.Audience{"wamp"}, Expiry: jwt.NewNumericDate(time.Now().Add(lifetime))}
		token, err := jwt.Signed(signer).Claims(claims).Serialize()
		must.Succeed(f.t, err)
		return "WAMP_TICKET_FILE=" + f.write("token", token+"\n")
	}
}

// The routers deny each token renewal, because every new token names another subject. The service and the caller then log in
// again with the new token, and their calls and job continue.
func expiredToken(t *testing.T, f *fixture) {
	// Use a short lease, because on a busy machine a token can expire before the instance releases its lease.
	write := f.startWithTokens("2s")
	issue := func(lifetime time.Duration) string { return write(rand.Text(), lifetime) }
	const lifetime = 4 * time.Second
	rotateUntil := func(what string, holds func() bool) {
		testwait.Poll(t, patience, pollInterval, what, func() bool {
			issue(lifetime)
			return holds()
		})
	}
	l := f.startProxy(0)
	service := f.launch("service", "one", "JOBS=steady", issue(lifetime))
	caller := f.launch("caller", "caller", addressEnv(l.URL()), issue(lifetime))
	rotateUntil("the first log-ins", func() bool { return len(service.all("job_started", "")) > 0 && len(caller.all("ready", "")) > 0 })
	starts := len(service.all("job_started", ""))
	connections := l.Accepted.Load()
	rotateUntil("new sessions", func() bool { return len(service.all("job_started", "")) > starts && l.Accepted.Load() > connections })
	issue(time.Hour)
	testwait.Poll(t, patience, pollInterval, "a call and the job in the same term", func() bool {
		term := caller.probe(charge).Term
		started := service.all("job_started", "")
		return started[len(started)-1].Term == term
	})
}

// An instance renews its token without losing its session or interrupting its job. A busy machine can miss the renewal of a
// short-lived token, so the test retries with longer lifetimes.
func renewedToken(t *testing.T, f *fixture) {
	issue := f.startWithTokens("2s")
	for lifetime := 4 * time.Second; lifetime < patience/2; lifetime *= 3 {
		l := f.startProxy(0)
		service := f.launch("service", "one", "JOBS=steady", addressEnv(l.URL()), issue("alice", lifetime))
		testwait.Poll(t, patience, pollInterval, "the job", func() bool {
			issue("alice", lifetime)
			return len(service.all("job_started", "")) > 0
		})
		issue("alice", time.Hour)
		time.Sleep(lifetime + time.Second)
		renewed := l.Accepted.Load() == 1 && len(service.all("job_ended", "")) == 0
		service.stop()
		if renewed {
			return
		}
	}
	t.Error("the session or the job ended at every token lifetime, want both to survive a renewal")
}

// A callee receives the caller's attributes, or none if the caller has none.
func attributes(t *testing.T, f *fixture) {
	f.start(setup{
		realm: `- {name: known, permissions: [{uri: com., match: prefix, allow: [call], disclose: Always}]}
  principals:
  - {authid: alice, role: known, ticket: {secretRef: {name: secret, key: value}}, attributes: {values: {tenant: acme}}}
  - {authid: bob, role: known, ticket: {secretRef: {name: secret, key: value}}}`,
		documents: fmt.Sprintf(secretDocument, "ticket"),
	})
	f.service("one")
	for name, want := range map[string]map[string]string{"alice": {"tenant": "acme"}, "bob": {}} {
		caller, err := client.Dial(t.Context(), client.Config{
			Addresses: []string{f.address(0)}, Realm: "realm1", Login: client.Ticket(name, "ticket"), SilenceTimeout: patience,
		})
		must.Succeed(t, err)
		t.Cleanup(caller.Close)
		result, err := caller.Call(t.Context(), whoami)
		must.Succeed(t, err)
		var got struct {
			AuthID     string
			Attributes map[string]string
		}
		must.Succeed(t, result.Decode(&got))
		if got.AuthID != name || !maps.Equal(got.Attributes, want) {
			t.Errorf("the callee identified the caller %s as %+v, want the attributes %v", name, got, want)
		}
	}
}

// An authenticator receives the program's authextra, which cannot override the client library's own entries. The program can
// read the identity that the authenticator returns.
func authExtra(t *testing.T, f *fixture) {
	f.start(setup{realm: "authenticators: [{methods: [ticket], procedure: com.login.check}]"})
	_, err := f.peer(0).Register(t.Context(), "com.login.check", func(_ context.Context, call *client.Invocation) (any, error) {
		var realm, authid string
		var details struct{ AuthExtra map[string]any }
		err := call.Decode(&realm, &authid, &details)
		return map[string]any{"role": "all", "authid": "device-7", "extra": map[string]any{"sent": details.AuthExtra}}, err
	})
	must.Succeed(t, err)
	caller := f.caller("WAMP_AUTHID=ann", "WAMP_TICKET_FILE="+f.write("ticket", "ticket"),
		`AUTHEXTRA={"org": "acme", "instance": "other", "repeats_calls": false, "succeeds": 7}`)
	var got struct {
		AuthID, AuthRole string
		AuthExtra        struct{ Sent map[string]any }
	}
	must.Succeed(t, json.Unmarshal(caller.do(callOf("identity", "").as("identity")).Result, &got))
	if got.AuthID != "device-7" || got.AuthRole != "all" {
		t.Errorf("the program's identity = %+v, want the authid device-7 and the role all", got)
	}
	sent := got.AuthExtra.Sent
	// Ignore repeats_calls, which only the Python and JavaScript packages send.
	if repeats, _ := sent["repeats_calls"].(bool); repeats {
		delete(sent, "repeats_calls")
	}
	if want := map[string]any{"org": "acme", "instance": "caller"}; !maps.Equal(sent, want) {
		t.Errorf("the authenticator got %v, want %v", sent, want)
	}
}

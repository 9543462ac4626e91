package identity_test

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// life is how long the tokens of these tests are valid.
const life = 100 * time.Second

func renew(client *wamptest.Client, fresh any) error {
	return errorOf(client.Call(wampext.RenewTokenProcedure, fresh))
}

// endsAt waits for the end of a session, which must come in the last 20 s before an expiry.
func endsAt(t *testing.T, client *wamptest.Client, expiry time.Time) {
	t.Helper()
	time.Sleep(time.Until(expiry) - life/5 - time.Second)
	if err := renew(client, nil); wamptest.URI(err) != wamp.ErrInvalidArgument {
		t.Fatalf("the session has ended early: got error %v, want %v", err, wamp.ErrInvalidArgument)
	}
	end := client.End()
	if late := time.Since(expiry); end.URI != wamp.CloseSystemShutdown || late > time.Second {
		t.Errorf("the session has ended with %s, %v after the expiry, want system_shutdown at most 1 s late", end.URI, late)
	}
}

// stream sends a progressive result every second, until the test ends.
func stream(t *testing.T, callee *wamptest.Client, uri string) {
	must.Value(callee.Register(uri, nil, func(m *wamptest.Message) {
		go func() {
			for {
				select {
				case <-t.Context().Done():
					return
				case <-time.After(time.Second):
					callee.YieldOptions(m, dict{"progress": true})
				}
			}
		}()
	}))
}

func TestRenewalKeepsSessionLeaseAndStream(t *testing.T) {
	cfg := routertest.Config{Replicas: 3, Documents: documents + routertest.Service("open", "invoke: first, failover: {leaseDuration: 10s}")}
	run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
		instance := must.Value(logIn(t, c, "", token(life, nil)))
		if left, _ := instance.Welcome["x_token_expires_in"].(int64); left <= 99_000 || left > 100_000 {
			t.Errorf("WELCOME is %v, want x_token_expires_in of about 100 s", instance.Welcome)
		}
		stream(t, instance, "open.watch")
		var results atomic.Int64
		_, ended := c.Join(1).StartOptions("open.watch", dict{"receive_progress": true}, func(*wamptest.Message) { results.Add(1) })
		takeLease := func() dict { return must.Value(instance.Call(wampext.LeaseProcedure, "open.watch")).Args[0].(dict) }
		term := takeLease()["term"]
		for second := range 150 {
			time.Sleep(time.Second)
			if second%50 == 49 {
				left := must.Value(instance.Call(wampext.RenewTokenProcedure, token(life, nil))).Args[0].(int64)
				if left <= 99_000 || left > 100_000 {
					t.Errorf("the session expires in %d ms, want about 100 s", left)
				}
			}
			if lease := takeLease(); lease["held"] != true || lease["release"] != false || lease["term"] != term {
				t.Fatalf("after %d s the lease is %v, want it held and not recalled in term %v", second, lease, term)
			}
		}
		if len(ended) > 0 || results.Load() < 148 {
			t.Errorf("the stream has had %d results, and %d ends, want at least 148 and 0", results.Load(), len(ended))
		}
	})
}

func TestRenewedSessionEndsWithItsLatestToken(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		// A session without registrations can renew shortly before the expiry, when the router would already be ending a callee's
		// session.
		for _, after := range []time.Duration{time.Second, 95 * time.Second} {
			client := must.Value(logIn(t, c, "", token(life, nil)))
			time.Sleep(after)
			expiry := time.Now().Add(life)
			for _, valid := range []time.Duration{life, life / 2} {
				if err := renew(client, token(valid, nil)); err != nil {
					t.Fatal(err)
				}
			}
			endsAt(t, client, expiry)
		}
	})
}

func TestRenewalNeedsTheSameIdentity(t *testing.T) {
	// Give the second issuer the same attributes and no authid prefix, so that it differs from the first only in its name.
	alike := strings.Replace(documents, `authidPrefix: "customer:"`, "attributes: {claims: {tenant: org.id}}", 1)
	run(t, routertest.Config{Documents: alike}, func(t *testing.T, c *routertest.Cluster) {
		expiry := time.Now().Add(life)
		client := must.Value(logIn(t, c, "", token(life, nil)))
		valid := token(time.Hour, nil)
		for cause, fresh := range map[string]string{
			"issuer":           token(time.Hour, dict{"iss": customers}),
			"audience":         token(time.Hour, dict{"aud": "other"}),
			"authid":           token(time.Hour, dict{"sub": "43"}),
			"role":             token(time.Hour, dict{"role": "device"}),
			"other attributes": token(time.Hour, dict{"org": dict{"id": "acme"}}),
			"attributes":       token(time.Hour, dict{"org": nil}),
			"expired":          token(-time.Second, nil),
			"signature":        valid[:strings.LastIndex(valid, ".")+1] + strings.Repeat("A", 86),
			"no token":         "ticket of ann",
		} {
			if err := renew(client, fresh); wamptest.URI(err) != wamp.ErrAuthenticationDenied || !strings.Contains(err.Error(), cause) {
				t.Errorf("want the renewal denied with the cause %q, got error %v", cause, err)
			}
		}
		endsAt(t, client, expiry)

		ann := must.Value(logIn(t, c, "ann", "ticket of ann"))
		if err := renew(ann, valid); wamptest.URI(err) != wamp.ErrInvalidArgument || ann.Welcome["x_token_expires_in"] != nil {
			t.Errorf("renewal without a token returned %v and WELCOME is %v, want invalid_argument and no x_token_expires_in", err, ann.Welcome)
		}
	})
}

func TestNewRulesJudgeTheLatestToken(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		stays := must.Value(logIn(t, c, "", token(life, nil)))
		goes := must.Value(logIn(t, c, "", token(life, dict{"group": "user"})))
		must.Value(stays.Call(wampext.RenewTokenProcedure, token(2*life, dict{"group": "user"})))
		must.Value(goes.Call(wampext.RenewTokenProcedure, token(2*life, nil)))
		c.Declare(strings.Replace(documents, "roleClaim: role", "roleClaim: group", 1))
		if end := goes.End(); end.URI != wamp.CloseKilled {
			t.Errorf("the session has ended with %s, want %v", end.URI, wamp.CloseKilled)
		}
		must.Value(stays.Publish("open.topic", nil))
	})
}

func TestRenewalIsTooLateOnceTheSessionIsEnding(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		callee := must.Value(logIn(t, c, "", token(life, nil)))
		must.Value(callee.Register("open.hang", nil, func(*wamptest.Message) {}))
		time.Sleep(79 * time.Second)
		c.Join(0).StartCall("open.hang")
		time.Sleep(12 * time.Second)
		if err := renew(callee, token(life, nil)); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("renewal of a session that is ending: got error %v, want %v", err, wamp.ErrUnavailable)
		}
		callee.End()
	})
}

// authorizer allows everything until revokes is set, and then denies URIs that contain "revoked". Its answers may be cached forever.
type authorizer struct{ revokes, silent atomic.Bool }

func newAuthorizer(c *routertest.Cluster) *authorizer {
	a := &authorizer{}
	callee := c.Join(0)
	must.Value(callee.Register("auth.authorize", nil, func(m *wamptest.Message) {
		if !a.silent.Load() {
			callee.Yield(m, dict{"allow": !a.revokes.Load() || !strings.Contains(m.Args[1].(string), "revoked"), "cache": true})
		}
	}))
	return a
}

func TestRenewalAsksTheAuthorizerAgain(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		a := newAuthorizer(c)
		client, other := must.Value(logIn(t, c, "", token(life, nil))), c.Join(0)
		client.On(wamp.Unregistered, func(*wamptest.Message) {})
		client.On(wamp.Unsubscribed, func(*wamptest.Message) {})
		events, streams := map[string]<-chan *wamptest.Message{}, map[string]<-chan *wamptest.Message{}
		for _, uri := range []string{"asked.kept", "asked.revoked"} {
			provide(client, uri, nil, func(*wamptest.Message) any { return nil })
			events[uri] = client.Listen(uri, nil)
			must.Value(client.Publish(uri+".own", nil))
			stream(t, other, uri+".watch")
			_, streams[uri] = client.StartOptions(uri+".watch", dict{"receive_progress": true}, func(*wamptest.Message) {})
		}
		time.Sleep(2 * time.Second)
		a.revokes.Store(true)
		must.Value(client.Publish("asked.revoked.own", nil))
		must.Value(client.Call(wampext.RenewTokenProcedure, token(life, nil)))
		for uri, want := range map[string]bool{"asked.kept": true, "asked.revoked": false} {
			must.Value(other.Publish(uri, nil))
			time.Sleep(2 * time.Second)
			for what, allowed := range map[string]bool{
				"registration": errorOf(other.Call(uri)) == nil, "subscription": len(events[uri]) == 1,
				"publication": errorOf(client.Publish(uri+".own", nil)) == nil, "stream": len(streams[uri]) == 0,
			} {
				if allowed != want {
					t.Errorf("%s: the %s is allowed: %v, want %v", uri, what, allowed, want)
				}
			}
		}
	})
}

func TestSilentAuthorizerExtendsNoSession(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		a := newAuthorizer(c)
		expiry := time.Now().Add(life)
		gives, retries := must.Value(logIn(t, c, "", token(life, nil))), must.Value(logIn(t, c, "", token(life, nil)))
		gives.Listen("asked.topic", nil)
		retries.Listen("asked.topic", nil)
		a.silent.Store(true)
		fresh := token(2*life, nil)
		for _, client := range []*wamptest.Client{gives, retries} {
			first := client.StartCall(wampext.RenewTokenProcedure, fresh)
			if err := renew(client, fresh); wamptest.URI(err) != wamp.ErrUnavailable {
				t.Errorf("a second renewal at once: got error %v, want %v", err, wamp.ErrUnavailable)
			}
			if err := errorOf(client.Await(first)); wamptest.URI(err) != wamp.ErrAuthenticationFailed {
				t.Errorf("renewal with a silent authorizer: got error %v, want %v", err, wamp.ErrAuthenticationFailed)
			}
		}
		a.silent.Store(false)
		time.Sleep(10 * time.Second)
		must.Value(retries.Call(wampext.RenewTokenProcedure, fresh))
		endsAt(t, gives, expiry)
		endsAt(t, retries, expiry.Add(life))
	})
}

func TestRenewalPassesRequestsThatWait(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		newAuthorizer(c).silent.Store(true)
		client := must.Value(logIn(t, c, "", token(life, nil)))
		waiting := client.StartCall("asked.call")
		if err := renew(client, token(2*life, nil)); err != nil || len(waiting) > 0 {
			t.Errorf("the renewal returned %v after %d other answers, want success before any", err, len(waiting))
		}
	})
}

func TestRenewalIgnoresTheOrderOfLists(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		with := func(list ...any) dict { return dict{"org": dict{"id": list}} }
		provide(c.Join(0), "named.who", nil, func(m *wamptest.Message) any { return wamptest.Details(m)["caller_attributes"] })
		client := must.Value(logIn(t, c, "", token(life, with("b", dict{"ids": []int64{1 << 60, 1}}, "a"))))
		for _, other := range []dict{with("b", "a"), with("b", dict{"ids": []int64{1<<60 + 1, 1}}, "a")} {
			if err := renew(client, token(2*life, other)); wamptest.URI(err) != wamp.ErrAuthenticationDenied {
				t.Errorf("renewal with the claims %v: got error %v, want %v", other, err, wamp.ErrAuthenticationDenied)
			}
		}
		if err := renew(client, token(2*life, with("a", "b", dict{"ids": []int64{1, 1 << 60}}))); err != nil {
			t.Error(err)
		}
		if got := must.Value(client.Call("named.who")).Args[0].(dict)["tenant"].(string); !strings.HasPrefix(got, `["b",{`) {
			t.Errorf("the callee got the tenant %s, want the list in its original order", got)
		}
	})
}

func TestRefusedRenewalsAreLoggedAtALimitedRate(t *testing.T) {
	logger, logged := recordLog()
	run(t, routertest.Config{Logger: logger}, func(t *testing.T, c *routertest.Cluster) {
		const attempts = 200
		client := must.Value(logIn(t, c, "", token(life, nil)))
		wrong := token(2*life, dict{"aud": "another-audience"})
		for range attempts {
			if renew(client, wrong) == nil {
				t.Fatal("the token was accepted")
			}
		}
		if lines := strings.Count(logged(), "another-audience"); lines == 0 || lines > attempts/2 || strings.Contains(logged(), wrong) {
			t.Errorf("want the refusals logged at a limited rate and without the token; log:\n%s", logged())
		}
	})
}

func TestIssuerWithGivenKeysCanHaveAnHTTPURL(t *testing.T) {
	const local = "http://localhost:8180/realms/shop"
	run(t, routertest.Config{Documents: strings.ReplaceAll(documents, staff, local)}, func(t *testing.T, c *routertest.Cluster) {
		if _, err := logIn(t, c, "", token(life, dict{"iss": local})); err != nil {
			t.Error(err)
		}
	})
}

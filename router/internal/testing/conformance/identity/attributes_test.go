package identity_test

import (
	"bytes"
	"encoding/json"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// attributeObservers are the callees, subscribers and authorizer of a realm. They report the attributes that they get.
type attributeObservers struct {
	t    *testing.T
	seen chan any
}

func newAttributeObservers(t *testing.T, c *routertest.Cluster, at int) *attributeObservers {
	w := &attributeObservers{t: t, seen: make(chan any, 10)}
	client := c.Join(at)
	called := func(m *wamptest.Message) any {
		w.seen <- wamptest.Details(m)[wampext.CallerAttributes]
		return nil
	}
	provide(client, "named.call", nil, called)
	provide(client, "open.call", nil, called)
	provide(client, "open.curious", dict{"disclose_caller": true}, called)
	provide(client, "auth.login", nil, func(*wamptest.Message) any {
		return dict{"role": "user", "extra": dict{"org": "globex", "unselected": true}}
	})
	provide(client, "auth.authorize", nil, func(m *wamptest.Message) any {
		w.seen <- m.Args[0].(dict)["attributes"]
		return false
	})
	for _, topic := range []string{"named.topic", "open.topic"} {
		must.Value(client.Subscribe(topic, func(m *wamptest.Message) { w.seen <- wamptest.Details(m)[wampext.PublisherAttributes] }))
	}
	return w
}

// expectTenant checks that the next reported attributes name tenant, or are absent if tenant is empty.
func (w *attributeObservers) expectTenant(what, tenant string) {
	w.t.Helper()
	var want any
	if tenant != "" {
		want = dict{"tenant": tenant}
	}
	select {
	case got := <-w.seen:
		if !reflect.DeepEqual(got, want) {
			w.t.Fatalf("%s: got the attributes %v, want %v", what, got, want)
		}
	case <-time.After(time.Second):
		w.t.Fatalf("%s: nothing has arrived", what)
	}
}

// forgery returns a dictionary that claims attributes in many ways, together with the entries of base.
func forgery(random *rand.Rand, base dict) dict {
	names := []string{wampext.CallerAttributes, wampext.PublisherAttributes, "attributes", "tenant", "org", "extra", "caller", "details"}
	values := []any{"forged", dict{"tenant": "forged"}, dict{"org": "forged", "id": "forged", "added": "forged"}, dict{}, nil}
	forged := dict{}
	for range random.IntN(12) {
		prefix := []string{"", "", "", "_", "x_"}[random.IntN(5)]
		forged[prefix+names[random.IntN(len(names))]] = values[random.IntN(len(values))]
	}
	maps.Copy(forged, base)
	return forged
}

// user holds the credentials of a login, and the tenant that they prove.
type user struct{ authID, ticket, tenant string }

func users() []user {
	return []user{
		{"ann", "ticket of ann", "acme"},
		{"bob", "ticket of bob", ""},
		{"carol", "any", "globex"},
		{"", token(time.Hour, nil), "initech"},
		{"", token(time.Hour, dict{"org": nil}), ""},
		{"", token(time.Hour, dict{"iss": customers}), ""},
	}
}

// A client cannot forge attributes. Others receive exactly the attributes that its login proves, and only where it is disclosed.
func TestNoClientCanSetAnAttribute(t *testing.T) {
	t.Parallel()
	for seed, dialect := range []string{"WAMP", "Crossbar"} {
		t.Run(dialect, func(t *testing.T) {
			var log suite.Logbook
			cfg := routertest.Config{
				Replicas: 3, Documents: strings.Replace(documents, "  http: {}", "  http: {}\n  dialect: "+dialect, 1),
				Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug})),
			}
			run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				random := rand.New(rand.NewPCG(uint64(seed), 0))
				w := newAttributeObservers(t, c, 1)
				for range 8 {
					for _, u := range users() {
						forgeInSession(t, c, w, random, u)
						forgeByHTTP(c, w, random, u)
					}
				}
				for _, value := range []string{"acme", "globex", "initech"} {
					if log.Has(value) {
						t.Errorf("the log has the attribute %s", value)
					}
				}
			})
		})
	}
}

func forgeInSession(t *testing.T, c *routertest.Cluster, w *attributeObservers, random *rand.Rand, u user) {
	format := wamp.Formats[random.IntN(len(wamp.Formats))]
	conn := c.Dial(random.IntN(c.Size()), format)
	hello := forgery(random, dict{"authmethods": []any{"ticket"}, "authid": u.authID, "authextra": forgery(random, nil)})
	proof := &wamp.Message{Type: wamp.Authenticate, Text: u.ticket, Dict: wamp.MustDict(format, forgery(random, nil))}
	client := must.Value(wamptest.Enter(t, conn, wamptest.HelloWith(routertest.Realm, format, hello), func(*wamptest.Message) *wamp.Message { return proof }))
	for _, request := range []struct {
		uri        string
		discloseMe bool
		tenant     string
	}{
		{"named.call", false, u.tenant}, {"open.call", true, u.tenant}, {"open.call", false, ""}, {"open.curious", false, u.tenant},
		{"named.topic", false, u.tenant}, {"open.topic", true, u.tenant}, {"open.topic", false, ""}, {"asked.call", false, u.tenant},
	} {
		options := forgery(random, dict{"disclose_me": request.discloseMe})
		if strings.HasSuffix(request.uri, ".topic") {
			must.Value(client.Publish(request.uri, options))
		} else {
			_, answer := client.StartOptions(request.uri, options, nil)
			<-answer
		}
		w.expectTenant(request.uri, request.tenant)
	}
	must.Value(client.CallWith("wamp.session.add_testament", []any{"named.topic", []any{}, dict{}}, dict{"publish_options": forgery(random, nil)}))
	conn.CloseWith(transport.CloseNormal, "")
	w.expectTenant("testament", u.tenant)
}

func forgeByHTTP(c *routertest.Cluster, w *attributeObservers, random *rand.Rand, u user) {
	for _, path := range []string{"call/named.call", "publish/named.topic", "call/asked.call"} {
		body := must.Value(json.Marshal(dict{"options": forgery(random, nil), "kwargs": forgery(random, nil)}))
		request := must.Value(http.NewRequest(http.MethodPost, "http://"+c.Address(random.IntN(c.Size()))+"/realm1/"+path, bytes.NewReader(body)))
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set("Authorization", "Bearer "+u.ticket)
		if u.authID != "" {
			request.SetBasicAuth(u.authID, u.ticket)
		}
		_ = must.Value(c.HTTP().Do(request)).Body.Close()
		w.expectTenant("HTTP "+path, u.tenant)
	}
}

func TestOnlyTheCalleeThatAsksGetsAttributes(t *testing.T) {
	run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		for at, asks := range []bool{false, true, false} {
			provide(c.Join(at), "open.pool", dict{"invoke": "roundrobin", "disclose_caller": asks}, func(m *wamptest.Message) any {
				_, told := wamptest.Details(m)[wampext.CallerAttributes]
				return told == asks
			})
		}
		ann := must.Value(logIn(t, c, "ann", "ticket of ann"))
		for call := range 3 {
			if must.Value(ann.Call("open.pool")).Args[0] != true {
				t.Errorf("call %d: the callee has not got what it asked for", call)
			}
		}
	})
}

func TestClaimsBecomeText(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		w := newAttributeObservers(t, c, 0)
		longest := strings.Repeat("ü", 1024-len("tenant"))
		for want, claim := range map[string]any{"9007199254740993": int64(9007199254740993), "true": true, `["a&b","c"]`: []any{"a&b", "c"}, longest: longest} {
			must.Value(must.Value(logIn(t, c, "", token(time.Hour, dict{"org": dict{"id": claim}}))).Call("named.call"))
			w.expectTenant("claim", want)
		}
		_, err := logIn(t, c, "", token(time.Hour, dict{"org": dict{"id": longest + "ü"}}))
		if wamptest.URI(err) != wamp.ErrAuthenticationDenied || strings.Contains(err.Error(), "ü") {
			t.Errorf("login with oversized attributes: got error %v, want authentication_denied without the value", err)
		}
	})
}

func TestChangedAttributesEndOnlyTheirSessions(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		w := newAttributeObservers(t, c, 0)
		for tenant, change := range map[string][2]string{
			"acme": {"tenant: acme", "tenant: umbrella"}, "globex": {"extra.org", "extra.team"}, "initech": {"org.id", "org.team"},
		} {
			c.Declare(documents)
			sessions := map[*wamptest.Client]user{}
			for _, u := range users() {
				sessions[must.Value(logIn(t, c, u.authID, u.ticket))] = u
			}
			c.Declare(strings.Replace(documents, change[0], change[1], 1))
			for session, u := range sessions {
				if u.tenant != tenant {
					must.Value(session.Call("named.call"))
					w.expectTenant("after the change", u.tenant)
				} else if end := session.End(); end.URI != wamp.CloseKilled {
					t.Errorf("the session of %s has ended with %s, want %v", tenant, end.URI, wamp.CloseKilled)
				}
			}
		}
	})
}

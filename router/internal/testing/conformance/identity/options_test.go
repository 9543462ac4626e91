package identity_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestAudienceOfTheWrongTypeIsRefused(t *testing.T) {
	logger, logged := recordLog()
	run(t, routertest.Config{Logger: logger}, func(t *testing.T, c *routertest.Cluster) {
		events := joinAs(t, c, 0, ofTenant("42", "user"), dict{}).Listen("open.t", nil)
		for _, option := range []string{"exclude_tenant", "eligible_tenant", "exclude_authid", "eligible_undeclared"} {
			backend := c.Join(0)
			for _, value := range []any{"42", 42, true, []any{42}, []any{"42", nil}, dict{"id": "42"}} {
				_, publishing := backend.Publish("open.t", dict{option: value}, "acknowledged")
				_, adding := backend.CallWith("wamp.session.add_testament", []any{"open.t", []any{"testament"}, dict{}}, dict{"publish_options": dict{option: value}})
				for _, err := range []error{publishing, adding} {
					if wamptest.URI(err) != wamp.ErrInvalidArgument || !strings.Contains(err.Error(), option) {
						t.Errorf("option %s = %v: got error %v, want invalid_argument that names the option", option, value, err)
					}
				}
			}
			payload := backend.Payload("unacknowledged")
			backend.Start(&wamp.Message{Type: wamp.Publish, URI: "open.t", Dict: wamp.MustDict(payload.Format, dict{option: 42}), Payload: payload})
			if got := received(events); got != nil || !strings.Contains(logged(), "option "+option+" must be a list of strings") {
				t.Errorf("option %s: the tenant got %q, want no event and a warning in the log:\n%s", option, got, logged())
			}
		}
	})
}

func TestMisspeltAudienceIsRefused(t *testing.T) {
	run(t, routertest.Config{Replicas: 2}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(1).Listen("open.t", nil)
		backend := c.Join(0)
		web := suite.Web{T: t, Client: *c.HTTP(), Base: "http://" + c.Address(0) + "/realm1/"}
		ann := []any{"ann"}
		for option, value := range (dict{
			"eligibleAuthid": ann, "Eligible_authid": ann, "elligible_authid": ann, "eligible-authid": ann, "eligible_authRole": ann,
			"exclude-tenant": ann, "exlude_tenant": ann, "exclude_authids": ann, "_exclude": []any{1}, "excludeAuthid": "ann",
		}) {
			_, publishing := backend.Publish("open.t", dict{option: value}, "acknowledged")
			_, adding := backend.CallWith("wamp.session.add_testament", []any{"open.t", []any{"testament"}, dict{}}, dict{"publish_options": dict{option: value}})
			for _, err := range []error{publishing, adding} {
				if wamptest.URI(err) != wamp.ErrInvalidArgument || !strings.Contains(err.Error(), option) {
					t.Errorf("option %s: got error %v, want invalid_argument that names the option", option, err)
				}
			}
			payload := backend.Payload("unacknowledged")
			backend.Start(&wamp.Message{Type: wamp.Publish, URI: "open.t", Dict: wamp.MustDict(payload.Format, dict{option: value}), Payload: payload})
			body := must.Value(json.Marshal(dict{"args": []any{"HTTP"}, "options": dict{option: value}}))
			if reply := web.Post("publish/open.t", string(body)); reply.Status != http.StatusBadRequest {
				t.Errorf("option %s: the HTTP request got %d %s, want 400", option, reply.Status, reply.Text)
			}
		}
		must.Value(backend.Publish("open.t", dict{"exclusive": true, "excludeMe": false, "eligibleAuthid": nil, "x_color": ann}, "public"))
		backend.Kill()
		if got := received(events); !slices.Equal(got, []string{"public"}) {
			t.Errorf("the subscriber got %q, want only the public event", got)
		}
	})
}

func TestAttributeMayBeNamedLikeAMisspeltAudience(t *testing.T) {
	run(t, routertest.Config{Documents: strings.Replace(documents, "values: {tenant:", "values: {auth_id:", 1)}, func(t *testing.T, c *routertest.Cluster) {
		events := must.Value(logIn(t, c, "ann", "ticket of ann")).Listen("open.t", nil)
		must.Value(c.Join(0).Publish("open.t", dict{"eligible_auth_id": []any{"acme"}}, "event"))
		if got := received(events); len(got) != 1 {
			t.Errorf("the subscriber got %q, want one event", got)
		}
	})
}

func TestCallWithAnAudienceIsRefused(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		provide(c.Join(0), "open.p", nil, func(*wamptest.Message) any { return nil })
		caller := c.Join(0)
		for _, row := range []struct {
			option string
			value  any
			want   string
		}{
			{"exclude", []any{1}, wamp.ErrInvalidArgument},
			{"eligible", []any{}, wamp.ErrInvalidArgument},
			{"eligible_authid", "ann", wamp.ErrInvalidArgument},
			{"exclude_tenant", []any{"acme"}, wamp.ErrInvalidArgument},
			{"excludeAuthid", []any{"ann"}, wamp.ErrInvalidArgument},
			{"exclude", []any{}, ""},
			{"eligible", nil, ""},
			{"exclude_me", true, ""},
		} {
			_, answer := caller.StartOptions("open.p", dict{row.option: row.value}, nil)
			if _, err := caller.Await(answer); wamptest.URI(err) != row.want {
				t.Errorf("%+v: got error %v", row, err)
			}
		}
	})
}

func TestTestamentWithAnOptionThatCannotTakeEffectIsRefused(t *testing.T) {
	run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(0).Listen("open.t", nil)
		backend := c.Join(0)
		forAnn := dict{"eligible_authid": []any{"ann"}}
		for _, row := range []struct {
			args     []any
			keywords dict
			named    string
		}{
			{nil, forAnn, "eligible_authid"},
			{nil, dict{"retain": true}, "retain"},
			{nil, dict{"publishOptions": forAnn}, "publishOptions"},
			{[]any{[]any{}, dict{}, dict{}}, dict{"publish_options": forAnn}, "given twice"},
			{nil, dict{"publish_options": dict{"retain": "yes"}}, "retain"},
			{nil, dict{"publish_options": dict{"_text": strings.Repeat("x", 5000)}}, "4 KiB"},
		} {
			_, err := backend.CallWith("wamp.session.add_testament", append([]any{"open.t"}, row.args...), row.keywords)
			if wamptest.URI(err) != wamp.ErrInvalidArgument || !strings.Contains(err.Error(), row.named) {
				t.Errorf("got the error %v, want invalid_argument with %q", err, row.named)
			}
		}
		backend.Kill()
		time.Sleep(time.Second)
		if len(events) > 0 {
			t.Error("a refused testament is published")
		}
	})
}

func TestDoubtfulAudienceIsLoggedOnce(t *testing.T) {
	logger, logged := recordLog()
	run(t, routertest.Config{Replicas: 2, Logger: logger}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(1).Listen("open.t", nil)
		backend := c.Join(0)
		for i := range 300 { // This exceeds the number of option names that a realm remembers having logged.
			must.Value(backend.Publish("open.other", dict{fmt.Sprint("exclude_", i): []any{"x"}}))
			time.Sleep(time.Second / 8)
		}
		ann := []any{"ann"}
		for _, p := range []struct {
			option        string
			value         any
			lines, events int
		}{
			{"exclude_floor", ann, 1, 2},
			{"eligible_floor", []any{}, 1, 0},
			{"eligible_tenant", ann, 0, 0},
			{"eligible_tenant", nil, 1, 0},
			{"eligible_authid", ann, 0, 0},
			{"eligible_authrole", nil, 1, 2},
			{"eligible", nil, 1, 2},
			{"eligible_room", nil, 1, 2},
			{"exclude_authid", nil, 0, 2},
			{"exclude_me", false, 0, 2},
			{"expires", 1, 0, 2},
		} {
			before := len(logged())
			for range 2 {
				must.Value(backend.Publish("open.t", dict{p.option: p.value}, "event"))
			}
			got := received(events)
			if lines := logged()[before:]; len(got) != p.events || strings.Count(lines, p.option) != p.lines {
				t.Errorf("%+v: got %d events, want the row's counts of events and log lines; log:\n%s", p, len(got), lines)
			}
		}
	})
}

package identity_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

var withHistory = strings.Replace(documents, "  http: {}\n", "  http: {}\n  eventHistory: [{uri: open., match: prefix, limit: 100}]\n", 1)

// joinAs logs in at a router with further details in HELLO.
func joinAs(t *testing.T, c *routertest.Cluster, at int, ticket string, details dict) *wamptest.Client {
	t.Helper()
	details["authmethods"] = []string{"ticket"}
	return must.Value(wamptest.Enter(t, c.Dial(at, wamp.CBOR), wamptest.HelloWith(routertest.Realm, wamp.CBOR, details), func(*wamptest.Message) *wamp.Message {
		return &wamp.Message{Type: wamp.Authenticate, Text: ticket}
	}))
}

func ofTenant(name, role string) string {
	return token(time.Hour, dict{"role": role, "org": dict{"id": name}})
}

// received returns the sorted first arguments of the events that have arrived after a while.
func received(events <-chan *wamptest.Message) (all []string) {
	time.Sleep(time.Second)
	for len(events) > 0 {
		all = append(all, fmt.Sprint((<-events).Args[0]))
	}
	slices.Sort(all)
	return all
}

// stored returns the events with the prefix open.t that a client receives as retained events, and from the history.
func stored(client *wamptest.Client) (retained, history []string) {
	events := make(chan *wamptest.Message, 100)
	id := must.Value(client.SubscribeWith("open.t", dict{"match": "prefix", "get_retained": true}, func(m *wamptest.Message) { events <- m }))
	for _, event := range must.Value(client.Call("wamp.subscription.get_events", id, 100)).Args {
		history = append(history, fmt.Sprint(event.(dict)["args"].([]any)[0]))
	}
	slices.Sort(history)
	return received(events), history
}

func TestEventsSelectByVerifiedAttributes(t *testing.T) {
	acme := []any{"acme"}
	// The member belongs to the tenant acme but claims globex in HELLO. The rival belongs to globex but claims acme. The guest has
	// no tenant and claims acme.
	publications := []struct {
		options   dict
		receivers string
	}{
		{dict{"eligible_tenant": acme}, "member"},
		{dict{"eligible_tenant": acme, "verified": ""}, "member"},
		{dict{"eligible_tenant": []any{"acme", "globex", ""}}, "member rival"},
		{dict{"eligible_tenant": acme, "eligible_region": []any{"eu"}}, ""},
		{dict{"eligible_tenant": []any{}}, ""},
		{dict{"eligible_tenant": []any{}, "eligible_authid": []any{"42"}}, ""},
		{dict{"eligible_tenant": nil}, ""},
		{dict{"exclude_tenant": acme}, "stranger"},
		{dict{"exclude_tenant": []any{}}, "member rival guest stranger"},
		{dict{"exclude_tenant": nil}, "member rival guest stranger"},
		{dict{"eligible_region": []any{"eu"}}, "rival"},
		{dict{"eligible_region": []any{}}, ""},
		{dict{"exclude_region": []any{}, "eligible_room": nil}, "member rival guest stranger"},
	}
	declared := strings.Replace(withHistory, "wamp.session.add_testament", "wamp.subscription.get_events", 1)
	run(t, routertest.Config{Replicas: 2, Documents: declared}, func(t *testing.T, c *routertest.Cluster) {
		type subscriber struct {
			name   string
			client *wamptest.Client
			live   <-chan *wamptest.Message
		}
		var all []subscriber
		for at := range c.Size() {
			for name, client := range map[string]*wamptest.Client{
				"member":   joinAs(t, c, at, ofTenant("acme", "user"), dict{"tenant": "globex"}),
				"rival":    joinAs(t, c, at, ofTenant("globex", "user"), dict{"tenant": "acme", "region": "eu"}),
				"guest":    c.JoinWith(at, dict{"tenant": "acme"}),
				"stranger": c.Join(at),
			} {
				all = append(all, subscriber{name, client, client.Listen("open.", dict{"match": "prefix"})})
			}
		}
		backend := c.Join(0)
		want := map[string][]string{}
		for i, p := range publications {
			text := fmt.Sprintf("%02d %v", i, p.options)
			p.options["retain"] = true
			must.Value(backend.Publish(fmt.Sprint("open.t", i), p.options, text))
			for name := range strings.FieldsSeq(p.receivers) {
				want[name] = append(want[name], text)
			}
		}
		for _, s := range all {
			live := received(s.live)
			retained, history := stored(s.client)
			for way, got := range map[string][]string{"live": live, "retained": retained, "history": history} {
				if !slices.Equal(got, want[s.name]) {
					t.Errorf("%s, %s: got %q, want %q", s.name, way, got, want[s.name])
				}
			}
		}
	})
}

func TestStoredEventIsVerifiedIfTheAttributeWasOrIsDeclared(t *testing.T) {
	undeclared := strings.ReplaceAll(withHistory, "{tenant: ", "{other: ")
	for name, versions := range map[string][2]string{"removed": {withHistory, undeclared}, "added": {undeclared, withHistory}} {
		t.Run(name, func(t *testing.T) {
			run(t, routertest.Config{Replicas: 2, Documents: versions[0]}, func(t *testing.T, c *routertest.Cluster) {
				backend := c.Join(0)
				must.Value(backend.Publish("open.t1", dict{"retain": true}, "public"))
				must.Value(backend.Publish("open.t2", dict{"retain": true, "eligible_tenant": []any{"acme"}}, "private"))
				must.Value(backend.Publish("open.t3", dict{"retain": true, "eligible_tenant": []any{}}, "empty"))
				options := dict{"publish_options": dict{"retain": true, "eligible_tenant": []any{"acme"}}}
				must.Value(backend.CallWith("wamp.session.add_testament", []any{"open.t4", []any{"testament"}, dict{}}, options))
				c.Declare(versions[1])
				c.Restart(1)
				backend.Kill()
				time.Sleep(time.Second)
				retained, history := stored(c.JoinWith(1, dict{"tenant": "acme"}))
				if got := fmt.Sprint(retained, history); got != "[public] [public]" {
					t.Errorf("a guest reads %s, want %q", got, "[public] [public]")
				}
			})
		})
	}
}

// withTenantURIs lets the role device use the URIs of its tenant.
var withTenantURIs = strings.Replace(documents, `{uri: "device.{authid}."`, `{uri: wamp.session.add_testament, allow: [call]}, {uri: "shop.{attribute:tenant}."`, 1)

func TestTestamentOnATenantsTopicOutlivesItsRouter(t *testing.T) {
	run(t, routertest.Config{Replicas: 3, Documents: withTenantURIs}, func(t *testing.T, c *routertest.Cluster) {
		events := c.Join(1).Listen("shop.", dict{"match": "prefix"})
		member := joinAs(t, c, 0, ofTenant("acme", "device"), dict{"tenant": "globex"})
		must.Value(member.Call("wamp.session.add_testament", "shop.acme.left", []any{"acme"}, dict{}))
		_, err := member.Call("wamp.session.add_testament", "shop.globex.left", []any{"globex"}, dict{})
		if !strings.Contains(fmt.Sprint(err), "attribute tenant has another value") {
			t.Errorf("testament for another tenant: got error %v, want one that names the attribute tenant", err)
		}
		time.Sleep(time.Second)
		c.Kill(0)
		time.Sleep(3 * time.Second)
		if got := received(events); !slices.Equal(got, []string{"acme"}) {
			t.Errorf("events = %q, want [acme]", got)
		}
	})
}

func TestProposedPermissionOpensNoTenantToOthers(t *testing.T) {
	run(t, routertest.Config{Documents: withTenantURIs}, func(t *testing.T, c *routertest.Cluster) {
		member := joinAs(t, c, 0, ofTenant("acme", "device"), dict{})
		for _, uri := range []string{"bank.acme.balance", "shop.globex.orders"} {
			if _, err := member.Call(uri); wamptest.URI(err) != wamp.ErrNotAuthorized {
				t.Fatalf("calling %s: got error %v, want %v", uri, err, wamp.ErrNotAuthorized)
			}
		}
		report := c.Admin(0, "/v1/ended")
		if !strings.Contains(report, "bank.{attribute:tenant}.balance") || strings.Count(report, "allow: [call]") != 1 {
			t.Errorf("/v1/ended = %s, want one suggested permission, for bank.{attribute:tenant}.balance", report)
		}
	})
}

// A tenant that fills the store of retained events evicts only its own. Its users count together, although each of them retains
// less than the other tenant's only user.
func TestTenantDisplacesOnlyItsOwnRetainedEvents(t *testing.T) {
	if testing.Short() {
		t.Skip("fills the store of retained events")
	}
	run(t, routertest.Config{Documents: withTenantURIs}, func(t *testing.T, c *routertest.Cluster) {
		retain := func(tenant, user string, events int) {
			client := must.Value(logIn(t, c, "", token(time.Hour, dict{"sub": user, "role": "device", "org": dict{"id": tenant}})))
			for i := range events {
				must.Value(client.Publish(fmt.Sprintf("shop.%s.%s.%d", tenant, user, i), dict{"retain": true}, i))
			}
		}
		retain("acme", "sensor", 2000)
		for user := range 9 {
			retain("globex", fmt.Sprint("user", user), 1000)
		}
		for topic, want := range map[string]int{"shop.acme.sensor.0": 1, "shop.globex.user0.0": 0} {
			if got := received(c.Join(0).Listen(topic, dict{"get_retained": true})); len(got) != want {
				t.Errorf("%s retains %q, want %d events", topic, got, want)
			}
		}
	})
}

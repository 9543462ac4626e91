package contract

import (
	"fmt"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// announce is a procedure of the test service that publishes to com.orders. Its arguments are the event, "eligible" or
// "exclude", and a list of tenants.
const announce = "com.billing.announce"

// withTenants sets up three principals. acme and globex each belong to the tenant of the same name, and guest has no tenant.
var withTenants = setup{
	realm: `principals:
  - {authid: acme, role: all, ticket: {secretRef: {name: secret, key: value}}, attributes: {values: {tenant: acme}}}
  - {authid: globex, role: all, ticket: {secretRef: {name: secret, key: value}}, attributes: {values: {tenant: globex}}}
  - {authid: guest, role: all, ticket: {secretRef: {name: secret, key: value}}}`,
	documents: fmt.Sprintf(secretDocument, "ticket"),
}

// logInAs returns the settings of a program that logs in as a principal of withTenants.
func (f *fixture) logInAs(authID string) []string {
	return []string{"WAMP_AUTHID=" + authID, "WAMP_TICKET_FILE=" + f.write("ticket", "ticket")}
}

// configOf returns the settings of a Go client that logs in as a principal of withTenants.
func (f *fixture) configOf(authID string) client.Config {
	return client.Config{Addresses: []string{f.address(0)}, Realm: "realm1", Login: client.Ticket(authID, "ticket"), SilenceTimeout: patience}
}

// An event that is addressed to one tenant reaches neither other tenants nor clients without a tenant.
func tenants(t *testing.T, f *fixture) {
	f.start(withTenants)
	f.service("one")
	events := []struct {
		name, verb string
		tenants    []string
	}{
		{"for acme", "eligible", []string{"acme"}},
		{"for both", "eligible", []string{"acme", "globex"}},
		{"for nobody", "eligible", []string{}},
		{"except acme", "exclude", []string{"acme"}},
		{"for all", "exclude", []string{}},
	}
	want := map[string][]any{
		"acme":   {"for acme", "for both", "for all"},
		"globex": {"for both", "except acme", "for all"},
		"guest":  {"except acme", "for all"},
	}
	inboxes := map[string]chan any{}
	for name := range want {
		subscriber, err := client.Dial(t.Context(), f.configOf(name))
		must.Succeed(t, err)
		t.Cleanup(subscriber.Close)
		inbox := make(chan any, len(events))
		inboxes[name] = inbox
		_, err = subscriber.Subscribe(t.Context(), "com.orders", func(e *client.Event) { inbox <- e.Args()[0] })
		must.Succeed(t, err)
	}
	caller := f.peer(0)
	for _, e := range events {
		_, err := caller.Call(t.Context(), announce, e.name, e.verb, e.tenants)
		must.Succeed(t, err)
	}
	for name, inbox := range inboxes {
		var got []any
		testwait.Poll(t, patience, pollInterval, "the last event at "+name, func() bool {
			for len(inbox) > 0 {
				got = append(got, <-inbox)
			}
			return slices.Contains(got, "for all")
		})
		if !slices.Equal(got, want[name]) {
			t.Errorf("%s received the events %q, want %q", name, got, want[name])
		}
	}
}

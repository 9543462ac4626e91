package clienttest_test

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func TestServiceAttributesSelectEventsOnceTheyAreSet(t *testing.T) {
	var got []any
	service := client.NewService()
	service.Subscribe("com.orders", func(e *client.Event) { got = append(got, e.Args()...) })
	c := clienttest.New(t, service)
	forAcme := client.Options{"eligible_tenant": []string{"acme"}}
	c.Publish("com.orders", "unset", forAcme)
	for _, tenant := range []string{"acme", "globex"} {
		c.SetServiceAttributes(map[string]string{"tenant": tenant})
		c.Publish("com.orders", tenant, forAcme)
	}
	c.SetServiceAttributes(nil)
	c.Publish("com.orders", "no tenant", forAcme)
	if want := []any{"unset", "acme"}; !slices.Equal(got, want) {
		t.Errorf("received the events %q, want %q", got, want)
	}

	if err := service.Publish(t.Context(), "com.orders", forAcme); err != nil {
		t.Fatal(err)
	}
	if published := c.Published(); len(published) != 1 {
		t.Errorf("the service's event for another tenant is recorded %d times, want once", len(published))
	}
}

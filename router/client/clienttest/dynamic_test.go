package clienttest_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func refuseStrangers(ctx context.Context, call *client.Incoming, next func(context.Context) error) error {
	if call.Sender.AuthID != "ann" {
		return client.ErrNotAuthorized
	}
	return next(ctx)
}

func TestAddedProcedureRunsInsideHooksUntilItIsRemoved(t *testing.T) {
	service := client.NewService()
	service.Use(refuseStrangers)
	c := clienttest.New(t, service)
	for round := range 20 {
		r, err := service.Register("com.lamp", returning(round))
		if err != nil {
			t.Fatal(err)
		}
		c.SetCaller(client.Identity{AuthID: "eve"})
		if _, err := c.Call("com.lamp"); !errors.Is(err, client.ErrNotAuthorized) {
			t.Fatalf("a stranger's call = %v, want not_authorized", err)
		}
		c.SetCaller(client.Identity{AuthID: "ann"})
		result, err := c.Call("com.lamp")
		if err != nil {
			t.Fatal(err)
		}
		var got int
		if err := result.Decode(&got); err != nil || got != round {
			t.Fatalf("result = %d, %v, want %d", got, err, round)
		}
		r.Unregister()
	}
	if _, err := c.Call("com.lamp"); !errors.Is(err, client.ErrNoSuchProcedure) {
		t.Errorf("a call after Unregister = %v, want no_such_procedure", err)
	}
}

func TestAddedSubscriptionsRunInsideHooksUntilTheyAreRemoved(t *testing.T) {
	service := client.NewService()
	var seen []string
	subscribe := func(topic string) *client.ServiceSubscription {
		sub, err := service.AddSubscription(topic, func(e *client.Event) { seen = append(seen, e.Topic+" by "+e.Publisher().AuthID) })
		if err != nil {
			t.Fatal(err)
		}
		return sub
	}
	subscribe("com.early")
	service.Use(refuseStrangers)
	c := clienttest.New(t, service)
	late := subscribe("com.late")
	for _, publisher := range []string{"eve", "ann"} {
		c.SetCaller(client.Identity{AuthID: publisher})
		c.Publish("com.late")
		c.Publish("com.early")
	}
	late.Unsubscribe()
	c.Publish("com.late")
	if want := []string{"com.late by ann", "com.early by ann"}; !slices.Equal(seen, want) {
		t.Errorf("handled events = %q, want %q", seen, want)
	}
	if err := late.Ready(t.Context()); !errors.Is(err, client.ErrCanceled) {
		t.Errorf("Ready after Unsubscribe = %v, want canceled", err)
	}
}

package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/client/clienttest"
)

func newStock() *client.Service {
	service := client.NewService(func(cfg *client.Config) { cfg.Realm = "realm1" })
	declare(service)
	return service
}

func TestReserve(t *testing.T) {
	c := clienttest.New(t, newStock())
	c.StandIn("com.shop.orders.get", func(context.Context, *client.Invocation) (any, error) {
		return map[string]any{"item": "lamp"}, nil
	})
	result, err := c.Call("com.shop.stock.reserve", "order-1")
	if err != nil {
		t.Fatal(err)
	}
	var cents int
	if err := result.Decode(&cents); err != nil || cents != 2500 {
		t.Errorf("price = %d cents (error: %v), want 2500", cents, err)
	}
	events := c.Published()
	if len(events) != 1 || events[0].Topic != "com.shop.news.reserved" || !slices.Equal(events[0].Args(), []any{"order-1", "lamp"}) {
		t.Errorf("published %v, want one reservation of a lamp for order-1", events)
	}
}

func TestPriceOfAnUnknownItem(t *testing.T) {
	_, err := clienttest.New(t, newStock()).Call("com.shop.stock.price", "sofa")
	if !errors.Is(err, &client.Error{URI: "com.shop.error.no_such_item"}) {
		t.Error(err)
	}
}

func TestOffersAreAnnouncedUntilTheLeaseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clienttest.New(t, newStock())
		jobs := c.StartJobs()
		time.Sleep(5 * time.Second)
		if err := jobs.Finish(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		if offers := len(c.Published()); offers != 2 {
			t.Errorf("published %d offers, want 2", offers)
		}
	})
}

func TestDescriptionIsCurrent(t *testing.T) {
	description, err := describe(newStock())
	if err != nil {
		t.Fatal(err)
	}
	stored, err := os.ReadFile("openapi.json")
	if err != nil || !slices.Equal(stored, description) {
		t.Errorf("run go run . describe > openapi.json: %v", err)
	}
}

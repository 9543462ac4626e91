package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// prices are in cents.
var prices = map[string]int{"chair": 4900, "lamp": 2500, "table": 19900}

// The catalog has 16 MiB. Each page is well below the routers' limit for a message.
const (
	catalogPages = 64
	pageSize     = 256 << 10
)

// service is the part of client.Service that stock uses. A test can replace it.
type service interface {
	Procedure(uri string, handler client.Handler, options ...client.RegisterOptions)
	Job(work func(context.Context, *client.Lease) error)
	Call(ctx context.Context, procedure string, args ...any) (*client.Result, error)
	Publish(ctx context.Context, topic string, args ...any) error
}

type stock struct{ service service }

// declare declares the procedures and the job.
func declare(service service) {
	s := stock{service}
	service.Procedure("com.shop.stock.price", client.Func(s.price))
	service.Procedure("com.shop.stock.reserve", client.Func(s.reserve))
	service.Procedure("com.shop.stock.catalog", s.catalog)
	service.Job(s.announceOffers)
}

func (stock) price(_ context.Context, _ *client.Invocation, item string) (int, error) {
	cents, ok := prices[item]
	if !ok {
		return 0, &client.Error{URI: "com.shop.error.no_such_item"}
	}
	return cents, nil
}

// reserve sets the item of an order aside, and returns its price. It calls back the service that waits for it.
func (s stock) reserve(ctx context.Context, call *client.Invocation, orderID string) (int, error) {
	result, err := s.service.Call(ctx, "com.shop.orders.get", orderID, client.CallOptions{Idempotent: true})
	if err != nil {
		return 0, fmt.Errorf("reading order %s: %w", orderID, err)
	}
	var order struct {
		Item string `json:"item"`
	}
	if err := result.Decode(&order); err != nil {
		return 0, fmt.Errorf("reading order %s: %w", orderID, err)
	}
	cents, err := s.price(ctx, call, order.Item)
	if err != nil {
		return 0, err
	}
	return cents, s.service.Publish(ctx, "com.shop.news.reserved", orderID, order.Item)
}

// catalog streams the pages of the catalog. Progress waits while the caller is behind.
func (stock) catalog(ctx context.Context, call *client.Invocation) (any, error) {
	page := strings.Repeat(".", pageSize)
	for range catalogPages {
		time.Sleep(50 * time.Millisecond) // stands for reading the page from a store
		if err := call.Progress(ctx, page); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// announceOffers runs in one instance at a time.
func (s stock) announceOffers(ctx context.Context, lease *client.Lease) error {
	ticker := time.NewTicker(2 * time.Second)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-ticker.C:
			// With the lease's context, an announcement that has begun is completed when the job has to finish.
			err := s.service.Publish(lease.Context(), "com.shop.news.offer", now.Format(time.RFC3339Nano), "lamp")
			if err != nil {
				return err
			}
		}
	}
}

package ui

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// A backlog appears as a notice on the first view and with its service, and is not listed as needing attention.
func TestBacklogIsShown(t *testing.T) {
	t.Parallel()
	s := startServing(t, ordersAndStockServices)
	s.register(s.joinAs(0, "orders-1"), "com.orders.get", "first")
	hangs := func(context.Context, *client.Invocation) (any, error) {
		<-t.Context().Done()
		return nil, nil
	}
	if _, err := s.joinAs(1, "stock-1").Register(t.Context(), "com.stock.count", hangs, client.Options{"invoke": "first", "concurrency": 1}); err != nil {
		t.Fatal(err)
	}
	front := s.joinAs(2, "front-1")
	var calls sync.WaitGroup
	t.Cleanup(calls.Wait)
	for range 8 {
		calls.Go(func() { _, _ = front.Call(t.Context(), "com.stock.count") })
	}

	b := open(t, 1280, 900)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "the backlog", text(".notice", "The backlog has 7 calls")+" && "+text(".fine", "1 notice"))
	b.click(".notice a", "concurrency limit")
	b.await(time.Now(), "the remedy at the service", text(".service .notice", "Set queue.timeout"))
}

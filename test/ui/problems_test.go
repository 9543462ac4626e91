package ui

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const ordersAndStockServices = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: shop}
spec:
  clusterRef: {name: demo}
  realm: shop
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: com., match: prefix, allow: [call, register]}
    - {uri: com.orders.purge, allow: [register]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: orders}
spec: {clusterRef: {name: demo}, realm: shop, standbys: 0, procedures: [{uri: com.orders., match: prefix}]}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: stock}
spec: {clusterRef: {name: demo}, realm: shop, standbys: 0, procedures: [{uri: com.stock., match: prefix}]}
`

// Problems that disconnect no client appear on the first view, and the list of calls shows their cause.
func TestTroubleWithoutADisconnect(t *testing.T) {
	t.Parallel()
	s := startServing(t, ordersAndStockServices)
	orders, stock, front := s.joinAs(0, "orders-7d9f8-x2k4q"), s.joinAs(1, "stock-6c8b7-q7w2e"), s.joinAs(2, "front-1")
	s.register(orders, "com.orders.get", "first")
	s.register(stock, "com.stock.count", "first")
	b := open(t, 1280, 900)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "a healthy cluster", text(".fine", "Nothing needs attention"))

	for _, uri := range []string{"com.odrers.get", "com.orders.purge", "com.<img/src=x>"} {
		if _, err := front.Call(t.Context(), uri); err == nil {
			t.Fatalf("calling %s succeeded, want an error", uri)
		}
	}
	b.await(time.Now(), "notices", text(".notice", "The nearest registered URI is com.orders.get")+" && "+text(".notice", "{uri: com.orders.purge, allow: [call]}")+
		" && "+text(".notice", "com.<img/src=x> is not registered")+" && "+text(".fine", "3 notices"))
	b.saveScreenshots("trouble-notices")

	raises := func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("no database") }
	if _, err := orders.Register(t.Context(), "com.orders.place", raises); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.load(front, "com.orders.place", 5))
	for range 3 {
		_, _ = stock.Call(t.Context(), "wamp.service.lease", "com.stock.count")
		_, _ = stock.Call(t.Context(), "wamp.service.release", "com.stock.count", client.Kwargs{"failed": true})
	}
	b.await(time.Now(), "failing calls and a failing job", text(".problem.error", "wamp.error.runtime_error")+" && "+text(".services .badge", "the job keeps failing"))
	b.await(time.Now(), "the incident", text(".incident.failure", "calls of com.orders.place fail with wamp.error.runtime_error"))
	b.saveScreenshots("trouble-overview")

	b.click(".problem.error a", "Failed calls")
	for _, width := range []int64{1280, 390} {
		b.do(chromedp.EmulateViewport(width, 900))
		b.await(time.Now(), "the failed calls", text(".groups tr", "orders-7d9f8-x2k4q")+" && "+text(".groups .hint", "nearest registered")+" && "+fitsWidth)
		b.saveScreenshots(fmt.Sprint("trouble-calls-", width))
	}
}

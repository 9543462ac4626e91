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

// joinAs connects a callee with an instance name.
func (s *testCluster) joinAs(at int, instance string) *client.Client {
	s.Helper()
	c, err := client.Dial(s.Context(), client.Config{Addresses: []string{s.clients[at]}, Realm: "shop", Instance: instance})
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(c.Close)
	return c
}

// onScreen returns a JavaScript condition: the selector matches elements, and each fits within the width of the window and its parent.
func onScreen(selector string) string {
	return fmt.Sprintf(`(all => all.length > 0 && all.every(e => { const r = e.getBoundingClientRect();
		return r.width > 0 && r.right <= Math.min(innerWidth, e.parentNode.getBoundingClientRect().right) + 1 }))([...document.querySelectorAll(%q)])`, selector)
}

// During an outage the page names the problem. States and statistics fit desktop and phone widths, even with long pod names.
func TestOutage(t *testing.T) {
	t.Parallel()
	s := start(t)
	failing := func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("the database is down") }
	for i, pod := range []string{"x2k4q", "m8z7w", "p5n3c"} {
		c := s.joinAs(i, "orders-service-7d9f8c6b5d-"+pod)
		if _, err := c.Register(t.Context(), "com.shop.orders", failing, client.Options{"invoke": "first"}); err != nil {
			t.Fatal(err)
		}
	}
	s.register(s.joinAs(0, "prices-service-6c8b7d9f4d-q7w2e"), "com.shop.prices", "roundrobin")
	t.Cleanup(s.load(s.join(2, "erik"), "com.shop.orders", 20))

	for _, width := range []int64{1280, 390} {
		b := open(t, width, 844)
		picture := func(view string) { b.saveScreenshots(fmt.Sprintf("outage-%s-%d", view, width)) }
		b.do(chromedp.Navigate(s.page()))
		for _, title := range []string{"com.shop.mail in shop: no callee", "com.shop.orders in shop: calls fail", "com.shop.prices in shop: no standby"} {
			b.await(time.Now(), title, text(".problem h2", title))
		}
		b.await(time.Now(), "the problems in the header", text(".pill.bad", "3 problems"))
		b.await(time.Now(), "states and figures of the routers", onScreen(".replicas .badge, .replicas td.number:not(:empty)"))
		picture("cluster")

		b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/procedures"`))
		b.await(time.Now(), "the note", text(".row .note", "calls fail")+" && "+text(".row .errors", "100%"))
		b.await(time.Now(), "active callee and standby", text(".chip.active", "x2k4q")+" && "+text(".chip", "m8z7w")+" && "+text(".more", "+1"))
		b.await(time.Now(), "callees within their column", onScreen(".chip, .more"))
		b.await(time.Now(), "the ends of their names", `[...document.querySelectorAll(".chip")].every(c => c.scrollWidth <= c.clientWidth)`)
		picture("procedures")

		b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/procedure/shop/exact/com.shop.orders"`))
		b.await(time.Now(), "the problem of the procedure", text(".problem", "got an error from the callee")+" && "+text("tr.active td", "100%"))
		b.await(time.Now(), "states and figures of the callees", onScreen(".callees .calls, .callees td.number:not(:empty)"))
		picture("procedure")
	}
}

func TestServiceWithCanary(t *testing.T) {
	t.Parallel()
	s := start(t, `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: billing}
spec:
  clusterRef: {name: demo}
  realm: shop
  invoke: roundrobin
  procedures: [{uri: com.billing., match: prefix}]
  traffic: [{instances: billing-canary-*, percent: 20}]
`)
	s.register(s.joinAs(0, "billing-7d9f8-x2k4q"), "com.billing.pay", "roundrobin")
	failing := func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("broken") }
	if _, err := s.joinAs(1, "billing-canary-m8z7w").Register(t.Context(), "com.billing.pay", failing); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.load(s.join(2, "erik"), "com.billing.pay", 50))
	for _, width := range []int64{1280, 390} {
		b := open(t, width, 844)
		b.do(chromedp.Navigate(s.page()))
		b.await(time.Now(), "the service", text(".services th", "billing")+" && "+onScreen(".services td:not(:empty)"))
		b.click(".services a", "billing")
		b.await(time.Now(), "its procedures", text(".tools", "1 procedure")+" && "+text(".row .note", "calls fail"))
		b.await(time.Now(), "the shares of its traffic", text(".traffic tbody tr:first-child", "billing-canary-*1 instance20%")+" && "+
			text(`.traffic tr:first-child [data-label=errors]`, "100%")+" && "+text(`.traffic tr:last-child [data-label=errors]`, "0%")+" && "+onScreen(".traffic td"))
		b.saveScreenshots(fmt.Sprint("canary-service-", width))
		// Scroll first, because the page renders only the rows near the viewport, and on a phone the tables push the list out of that
		// range.
		b.do(chromedp.Evaluate[chromedp.Void](`document.querySelector(".rows").scrollIntoView()`))
		b.click(".rows .row", "com.billing.")
		b.await(time.Now(), "the errors of the canary", text(`.traffic tr:first-child [data-label=errors]`, "100%")+" && "+onScreen(".traffic td"))
		if value[bool](b, `document.querySelector(".next") !== null`) {
			t.Error("a callee is marked as next, although traffic divides the calls")
		}
		b.saveScreenshots(fmt.Sprint("canary-procedure-", width))
	}
}

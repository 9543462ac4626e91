package ui

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// The page explains why calls wait after the active instance of a service and of a procedure disappears without releasing its leases.
func TestPageWhileALeaseRunsOut(t *testing.T) {
	t.Parallel()
	const notice = "Calls wait until the lease of the previous instance ends"
	const failover = "failover: {leaseDuration: 30s}"
	s := startServing(t, service("orders", failover)+`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: greet}
spec: {clusterRef: {name: demo}, realm: shop, uri: com.greet, invoke: first, `+failover+"}\n")
	active := s.instance(0, "orders-1", 2, nil)
	for _, c := range []*client.Client{active, s.instance(1, "orders-2", 2, nil)} {
		s.register(c, "com.greet", "first")
	}
	var browsers []*browser
	for _, window := range windows {
		b := open(t, window.width, window.height)
		b.do(chromedp.Navigate(s.page()))
		b.await(time.Now(), "a healthy cluster", text(".verdict.fine", "Both services are served"))
		browsers = append(browsers, b)
	}
	for _, uri := range []string{"com.orders.p0", "com.greet"} {
		if _, err := active.Call(t.Context(), "wamp.service.lease", uri); err != nil {
			t.Fatal(err)
		}
	}

	active.Close()
	const tookOver = "orders-2 took over from orders-1"
	for i, b := range browsers {
		b.await(time.Now(), "the headline", inFirstScreen(".verdict.warning", "Calls of orders and com.greet wait for the lease of the previous instance"))
		b.await(time.Now(), "no active instance", hasExactTexts(".services td.active", "none", "none")+" && "+hasExactTexts(".services .badge", "▲ waiting for a lease", "▲ waiting for a lease"))
		b.await(time.Now(), "the notice and the incident", text(".problem", notice)+" && "+text(".incident", "calls of orders waited for the lease")+" && "+fitsWidth)
		b.saveScreenshots(fmt.Sprint("lease-overview-", windows[i].width))
		b.show("#/service/orders")
		b.await(time.Now(), "the service", hasExactTexts(".instances .badge", "▲ waiting")+" && "+text(".facts", "Calls go tono instance")+" && "+
			text(".facts", "held by the previous instance")+" && "+text(".problem", notice)+" && "+fitsWidth)
		b.saveScreenshots(fmt.Sprint("lease-service-", windows[i].width))
		b.show([]string{"#/procedure/shop/exact/com.greet", "#/procedure/shop/exact/com.orders.p1"}[i])
		b.await(time.Now(), "the procedure", hasExactTexts(".callees td.calls", "waiting")+" && "+text(".problem", notice)+" && "+text(".events", "left")+" && !"+text(".events", tookOver))
		b.saveScreenshots(fmt.Sprint("lease-procedure-", windows[i].width))
	}
	for _, b := range browsers {
		b.await(time.Now(), "the take-over", hasExactTexts(".callees td.calls", "▶ active")+" && "+text(".events", tookOver)+" && !"+text(".problem", notice))
		b.show("#/")
		b.await(time.Now(), "served services", text(".verdict", "Both services are served")+" && "+hasExactTexts(".services td.active", "orders-2", "orders-2"))
	}
}

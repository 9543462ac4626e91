package ui

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

var windows = []struct{ width, height int64 }{{1280, 720}, {390, 844}}

// service returns the manifest of a WampService for the prefix "com.NAME.". fields is added to its spec.
func service(name, fields string) string {
	return fmt.Sprintf(`---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: %[1]s}
spec: {clusterRef: {name: demo}, realm: shop, procedures: [{uri: com.%[1]s., match: prefix}, {uri: com.%[1]s.p0}], %[2]s}
`, name, fields)
}

// instance connects an instance of a service, which registers the procedures p0, p1 and so on.
func (s *testCluster) instance(at int, name string, procedures int, handler client.Handler) *client.Client {
	s.Helper()
	if handler == nil {
		handler = func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	}
	c := s.joinAs(at, name)
	of, _, _ := strings.Cut(name, "-")
	const together = 16
	var registering sync.WaitGroup
	for part := range together {
		registering.Go(func() {
			for i := part; i < procedures; i += together {
				if _, err := c.Register(s.Context(), fmt.Sprintf("com.%s.p%d", of, i), handler); err != nil {
					s.Error(err)
				}
			}
		})
	}
	registering.Wait()
	return c
}

// inFirstScreen returns a JavaScript condition: an element that matches the selector and contains the text is visible without scrolling.
func inFirstScreen(selector, content string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].some(e => e.textContent.includes(%q) && e.checkVisibility() &&
		e.getBoundingClientRect().bottom + scrollY <= innerHeight)`, selector, content)
}

// hasExactTexts returns a JavaScript condition: the elements that match the selector have exactly these texts.
func hasExactTexts(selector string, texts ...string) string {
	return fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.textContent).join("|") === %q`, selector, strings.Join(texts, "|"))
}

const fitsWidth = `document.documentElement.scrollWidth <= innerWidth && [...document.querySelectorAll(".scroll")].every(e => e.scrollWidth <= e.clientWidth)`

// A page that is opened after the loss of a router and an active instance shows the incident, its effect on callers, and the remaining
// problems.
func TestPageOpenedAfterAnIncident(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "idempotent: true")+service("prices", "invoke: roundrobin")+service("search", "invoke: roundrobin"))
	s.instance(0, "orders-1", 50, nil)
	s.instance(1, "orders-2", 50, nil)
	for i := range 2 {
		s.instance(1+i, fmt.Sprint("prices-", 1+i), 5, nil)
		s.instance(1+i, fmt.Sprint("search-", 1+i), 5, nil)
	}
	caller := s.joinAs(2, "storefront")
	t.Cleanup(s.load(caller, "com.orders.p0", 20))
	t.Cleanup(s.load(caller, "com.prices.p1", 30))
	for _, window := range windows {
		b := open(t, window.width, window.height)
		b.do(chromedp.Navigate(s.page()))
		b.await(time.Now(), "a healthy cluster", inFirstScreen(".verdict.fine", "All 3 services are served")+" && "+inFirstScreen(".services a", "search"))
		b.await(time.Now(), "the figures of services and routers", `/^[1-9]/.test(document.querySelector(".services [data-label='calls/s']").textContent) && `+
			text(".replicas td", "MiB")+" && "+text(".replicas [data-label=CPU]", "%")+" && "+text(".replicas td", "v1.2.3")+" && "+text(".chart.calls", "peak")+" && "+fitsWidth)
		b.saveScreenshots(fmt.Sprint("healthy-", window.width))
		b.do(chromedp.Navigate("about:blank"))
	}

	// Start a new UI server after the router has stopped, so that it must learn about the incident from the surviving routers.
	s.dev.Routers[0].Close()
	late := s.pageOf(s.replicas())
	for _, window := range windows {
		b := open(t, window.width, window.height)
		b.do(chromedp.Navigate(late))
		b.await(time.Now(), "what has happened", inFirstScreen(".incident .what", "dev-0 lost")+" && "+inFirstScreen(".incident .clause", "orders moved from orders-1 to orders-2"))
		b.await(time.Now(), "what callers noticed", inFirstScreen(".incident .what", " failed"))
		b.await(time.Now(), "what is still wrong", inFirstScreen(".verdict.warning", "All 3 services are served. 2 problems need attention")+" && "+
			inFirstScreen(".problem h2", "dev-0 is out of reach")+" && "+inFirstScreen(".problem h2", "orders in shop: no standby"))
		if n := value[int](b, `document.querySelectorAll(".incident.failure").length`); n != 1 {
			t.Errorf("the incident has %d entries, want 1", n)
		}
		b.saveScreenshots(fmt.Sprint("incident-", window.width))

		b.show("#/events")
		b.filter(".history input[type=search]", "dev-7 lost")
		b.await(time.Now(), "none of the incidents", text(".tools", "0 of "))
		b.filter(".history input[type=search]", "dev-0 lost")
		b.await(time.Now(), "one of the incidents", `document.querySelectorAll(".history .incident").length === 1`)
		b.click(".incident summary", "dev-0 lost")
		b.await(time.Now(), "its events", inFirstScreen(".incident li", "orders-2 took over orders from orders-1")+" && "+fitsWidth)
		b.filter(".history input[type=search]", "")
		b.saveScreenshots(fmt.Sprint("events-", window.width))
	}
}

func TestServicesAreListedWorstFirst(t *testing.T) {
	t.Parallel()
	documents := service("idle", "standbys: 0, hold: 1m")
	for _, name := range []string{"accounts", "billing", "catalog", "delivery", "export"} {
		documents += service(name, "")
	}
	s := startServing(t, documents)
	for _, name := range []string{"accounts", "billing", "export"} {
		s.instance(0, name+"-1", 5, nil)
		s.instance(0, name+"-2", 5, nil)
	}
	s.instance(0, "catalog-1", 5, nil)
	last := s.instance(0, "delivery-1", 5, nil)
	b := open(t, 1280, 720)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "those without a standby first", hasExactTexts(".services tbody a", "catalog", "delivery", "accounts", "billing", "export", "idle"))
	b.await(time.Now(), "what depends on one router", text(".risk", "All clients depend on dev-0")+" && "+text(".risk", "billing in shop: all instances depend on dev-0"))
	b.await(time.Now(), "the remedy", text(".risk code", "wamp rebalance --address 127.0.0.1:"))

	last.Close()
	b.await(time.Now(), "the dead service", hasExactTexts(".services tbody a", "delivery", "catalog", "accounts", "billing", "export", "idle"))
	b.await(time.Now(), "different looks", text(".services .badge.error", "no callee")+" && "+text(".services .badge.warning", "no standby")+" && "+text(".services .badge.idle", "scaled to zero"))
	b.await(time.Now(), "the verdict and the incident", text(".verdict.error", "delivery is failing")+" && "+text(".incident", "delivery stopped all instances"))
	b.saveScreenshots("dead-service")

	b.click(".services thead button", "Instances")
	b.await(time.Now(), "the most instances first", hasExactTexts(".services [data-label=connected]", "2", "2", "2", "1", "0", "0"))
	b.filter(".services-section input", "no standby")
	b.await(time.Now(), "the filtered table", hasExactTexts(".services tbody a", "catalog"))

	b.show("#/service/delivery")
	b.await(time.Now(), "the view of the dead service", text(".title .badge", "no callee")+" && "+hasExactTexts(".missing li", "com.delivery.p0"))
	b.show("#/service/unknown")
	b.await(time.Now(), "a service that does not exist", text(".title", "no WampService with this name"))
}

func TestViewOfAService(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", ""))
	active := s.instance(0, "orders-1", 5, nil)
	s.instance(1, "orders-2", 5, nil)
	s.instance(2, "orders-3", 3, nil)
	t.Cleanup(s.load(s.joinAs(2, "storefront"), "com.orders.p0", 20))
	renewed := make(chan struct{})
	ctx, cancel := context.WithCancel(t.Context())
	defer func() {
		cancel()
		<-renewed
	}()
	go func() {
		defer close(renewed)
		for ctx.Err() == nil {
			// Ignore the error, because the test checks the lease on the page.
			_, _ = active.Call(ctx, "wamp.service.lease", "com.orders.p0")
			time.Sleep(200 * time.Millisecond)
		}
	}()
	for _, window := range windows {
		b := open(t, window.width, window.height)
		b.do(chromedp.Navigate(s.page()))
		b.click(".services a", "orders")
		b.await(time.Now(), "roles and routers", hasExactTexts(".instances .badge", "● active", "○ standby", "▲ incomplete")+" && "+hasExactTexts(".instances td.where", "dev-0", "dev-1", "dev-2"))
		b.await(time.Now(), "ages", `/^\d+[sm]$/.test(document.querySelector(".instances [data-label=old]").textContent)`)
		b.await(time.Now(), "the lease and its term", text(".facts", "held by orders-1")+` && /Term\d+/.test(document.querySelector(".facts").textContent)`)
		b.await(time.Now(), "procedures and charts", text(".tools", "5 procedures")+" && "+text(".chart.calls", "peak")+" && "+text(".chart.latency", "peak")+" && "+fitsWidth)
		b.saveScreenshots(fmt.Sprint("service-", window.width))
		b.click(".commands button", "Copy")
		b.await(time.Now(), "the command, ready to paste", `/^wamp switchover --address \S+ --realm shop --service orders$/.test(getSelection().toString().trim())`)

		b.show("#/realm")
		b.await(time.Now(), "the age of all sessions", `[...document.querySelectorAll(".sessions [data-label=old]")].filter(e => /^\d+[sm]$/.test(e.textContent)).length === 4`)
		b.saveScreenshots(fmt.Sprint("sessions-", window.width))
		b.filter(".realm input[type=search]", "orders-2")
		b.await(time.Now(), "a session by its instance", hasExactTexts(".sessions td.instance", "orders-2")+" && "+text(".sessions td.address", "127.0.0.1")+" && "+fitsWidth)
	}
}

// The page's ranking finds the busy, slow and failing procedures among 2,000, although none of them is in the window at first.
func TestRankingOfManyProcedures(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("catalog", "standbys: 0"))
	const busy, slow, failing = "com.catalog.p1900", "com.catalog.p777", "com.catalog.p950"
	s.instance(0, "catalog-1", 2000, func(_ context.Context, call *client.Invocation) (any, error) {
		switch call.Procedure {
		case slow:
			time.Sleep(2 * time.Second)
		case failing:
			return nil, errors.New("out of stock")
		}
		return nil, nil
	})
	caller := s.joinAs(1, "storefront")
	t.Cleanup(s.load(caller, busy, 50))
	t.Cleanup(s.load(caller, slow, 2))
	t.Cleanup(s.load(caller, failing, 5))
	for i, hash := range []string{"#/procedures", "#/service/catalog"} {
		b := open(t, windows[i].width, windows[i].height)
		b.do(chromedp.Navigate(s.page() + hash))
		b.await(time.Now(), "the list", text(".tools", "2,000 procedures"))
		b.do(chromedp.Evaluate[chromedp.Void](`document.querySelector(".tools").scrollIntoView({block: "center"})`))
		for _, order := range []struct{ button, first string }{{"Slowest", slow}, {"Most failing", failing}, {"Busiest", busy}} {
			b.click(".orders button", order.button)
			b.await(time.Now(), order.button+" first", hasExactTexts("#row0 .uri", order.first))
		}
		if n := value[int](b, `document.querySelectorAll(".rows .row").length`); n > 60 {
			t.Errorf("the page rendered %d rows, want at most 60", n)
		}
		b.saveScreenshots(fmt.Sprint("ranked-", windows[i].width))
	}
}

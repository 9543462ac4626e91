package ui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/view/ui"
)

// contrast is a JavaScript function that returns the contrast ratio of an element's text and background, as WCAG defines it.
const contrast = `(e => {
	const luminance = color => color.match(/\d+/g).slice(0, 3).map(c => c / 255).map(c => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4)
		.reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
	const both = [getComputedStyle(e).color, getComputedStyle(e).backgroundColor].map(luminance);
	return Math.max(...both) / Math.min(...both);
})`

func TestNavigation(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0"))
	s.instance(0, "orders-1", 1, nil)
	catalog := s.joinAs(1, "catalog-1")
	for i := range 100 {
		s.register(catalog, fmt.Sprintf("com.article.%02d", i), "single")
	}
	window := open(t, 1280, 720)
	window.do(chromedp.Navigate(s.page()))
	step := func(name string, test func(b *browser)) {
		t.Run(name, func(t *testing.T) { test(&browser{T: t, ctx: window.ctx}) })
	}
	const search = `document.querySelector("input[type=search]")?.value`

	step("contrast", func(b *browser) {
		b.await(time.Now(), "a healthy cluster", text(".pill.good", "ready"))
		for _, scheme := range []string{"dark", "light"} {
			b.scheme(scheme)
			if got := value[float64](b, contrast+`(document.querySelector(".pill"))`); got < 4.5 {
				b.Errorf("the contrast in the %s scheme is %.2f, want at least 4.5", scheme, got)
			}
		}
	})
	step("search and position stay", func(b *browser) {
		b.show("#/procedures")
		b.await(time.Now(), "the list", text(".tools", "101 procedures"))
		b.filter(".procedures input[type=search]", "article")
		b.await(time.Now(), "the matches", text(".tools", "100 of 101 procedures"))
		b.run(`scrollTo(0, 2000)`)
		asLeft := search + ` === "article" && scrollY === 2000 && ` + text("a.row", "com.article.45")
		b.do(chromedp.Reload())
		b.await(time.Now(), "the list after a reload", asLeft)
		for _, back := range []string{`history.back()`, `document.querySelector(".back a").click()`} {
			b.click("a.row", "com.article.45")
			b.await(time.Now(), "the procedure", text(".callees", "catalog-1")+" && scrollY === 0")
			b.run(back)
			b.await(time.Now(), "the list after "+back, asLeft)
		}
	})
	step("sessions are searched in any case", func(b *browser) {
		b.show("#/realm")
		b.await(time.Now(), "the sessions", text(".sessions td", "catalog-1"))
		b.filter(".realm input[type=search]", "ORDERS")
		b.await(time.Now(), "the match", hasExactTexts(".sessions td.instance", "orders-1"))
		b.do(chromedp.Reload())
		b.await(time.Now(), "the match after a reload", search+` === "ORDERS" && `+hasExactTexts(".sessions td.instance", "orders-1"))
	})
	step("wrong addresses", func(b *browser) {
		for _, c := range []struct{ hash, want string }{
			{"#/realm/nope", "The routers serve no realm “nope”"},
			{"#/realm", "catalog-1"},
			{"#/procedures/100%", "No procedure fits"},
			{"#/procedure/shop", "This address names no view"},
			{"#/service/100%", "no WampService with this name"},
			{"#/nonesuch", "This address names no view"},
		} {
			b.show(c.hash)
			b.await(time.Now(), c.hash, text("main", c.want))
		}
	})
	step("keys follow the tabs", func(b *browser) {
		for i, tab := range []string{"Services", "Procedures", "Calls", "Sessions & topics", "Incidents"} {
			b.do(chromedp.KeyEvent(fmt.Sprint(i + 1)))
			b.await(time.Now(), tab, hasExactTexts("[aria-current]", tab))
		}
	})
}

// In a procedure's view, ages advance. A restarted server numbers its events from 1 again, and the newest is still on top.
func TestProcedureViewOutlastsItsServer(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", ""))
	var page atomic.Pointer[ui.Server]
	page.Store(ui.New(s.replicas()))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { page.Load().ServeHTTP(w, r) }))
	t.Cleanup(func() {
		page.Load().Close()
		server.Close()
	})
	s.instance(0, "orders-0", 1, nil)
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(server.URL + "/#/procedure/shop/exact/com.orders.p0"))
	b.await(time.Now(), "the first instance", text(".callees", "orders-0"))
	for _, name := range []string{"orders-1", "orders-2"} {
		s.instance(1, name, 1, nil)
		b.await(time.Now(), name, text(".events", name))
	}
	const age = `document.querySelector(".callees .age").textContent`
	b.run("window.before = " + age)
	b.await(time.Now(), "a higher age", age+" !== before")

	page.Swap(ui.New(s.replicas())).Close()
	b.await(time.Now(), "the lost server", grayedOut)
	b.await(time.Now(), "the new server", text(".pill", "3 of 3 routers ready"))
	s.instance(1, "orders-3", 1, nil)
	b.await(time.Now(), "the newest change on top", hasExactTexts(".events strong", "orders-3", "orders-2", "orders-1"))
	b.saveScreenshots("procedure-changes")
}

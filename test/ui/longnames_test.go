package ui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// namesFitCircles is a JavaScript condition: the ring has two callees, and no text of theirs is wider than its circle or has half a
// character.
const namesFitCircles = `(all => all.length === 2 && all.every(g => [...g.querySelectorAll("text")].every(e =>
	e.textContent.isWellFormed() && e.getBBox().width <= g.querySelector("circle").getBBox().width)))([...document.querySelectorAll(".ring .callee")])`

func TestLongNamesKeepTheLayout(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", ""))
	const thumb = "👍🏽" // one emoji of two code points
	wide := "orders-" + strings.Repeat("W", 193)
	emoji := "orders-" + strings.Repeat("x", 100) + strings.Repeat(thumb, 8)
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page() + "#/procedure/shop/exact/com.orders.p0"))
	s.instance(0, emoji, 1, raises)
	b.await(time.Now(), "the first instance", text("tr.active", emoji))
	s.instance(1, wide, 1, raises)
	b.await(time.Now(), "names within their circles", namesFitCircles)
	b.expect("whole emoji in the ring", fmt.Sprintf(`/^…(%s)+$/u.test(document.querySelector(".ring .mark").textContent)`, thumb))

	front := s.joinAs(2, "storefront-1")
	_, err := front.Call(t.Context(), "wamp.registration.switchover", "com.orders.p0")
	must.Succeed(t, err)
	b.await(time.Now(), "the banner of the take-over", text(".banner:not([hidden])", wide))
	b.expect("a banner within the window", fitsWidth)
	b.saveScreenshots("long-procedure")
	if _, err := front.Call(t.Context(), "com.orders.p0"); err == nil {
		t.Fatal("the call succeeded, want an error")
	}

	for _, view := range []struct{ name, hash, selector string }{
		{"services", "#/", ".services td"},
		{"service", "#/service/orders", ".instances th"},
		{"sessions", "#/realm", ".sessions td"},
		{"incidents", "#/events", ".incident"},
		{"calls", "#/calls", ".groups td"},
	} {
		b.show(view.hash)
		b.await(time.Now(), "the name in "+view.name, text(view.selector, wide))
		for _, width := range []int64{390, 1280} {
			b.do(chromedp.EmulateViewport(width, 860))
			b.await(time.Now(), fmt.Sprint(view.name, " within ", width), fitsWidth)
			b.saveScreenshots(fmt.Sprint("long-", view.name, "-", width))
		}
	}
	b.expect("the caller's name in one line", `document.querySelector(".groups td.party .name").offsetHeight < 30`)
}

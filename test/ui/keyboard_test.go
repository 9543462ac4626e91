package ui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

func TestViewsKeepTheUsersPlace(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0")+strings.Replace(service("stock", "standbys: 0"), "realm: shop", "realm: store", 1))
	s.instance(0, "orders-1", 12, raises)
	front := s.joinAs(2, "front")
	for i := range 12 {
		if _, err := front.Call(t.Context(), fmt.Sprint("com.orders.p", i)); err == nil {
			t.Fatal("the call succeeded, want an error")
		}
	}
	b := open(t, 390, 500)
	b.do(chromedp.Navigate(s.page() + "#/calls"))
	b.await(time.Now(), "the failed calls", `document.querySelectorAll(".groups tbody tr").length === 12`)
	b.expect("the sort buttons on one line", `new Set([...document.querySelectorAll(".groups thead button")].map(e => e.getBoundingClientRect().top)).size === 1`)

	// Without help, a browser does not scroll to a link that is in the viewport, but under the header.
	b.run(`window.link = document.querySelectorAll(".groups a")[4]; scrollBy(0, link.getBoundingClientRect().top - 10); link.focus()`)
	b.await(time.Now(), "the focused link below the header", `link.getBoundingClientRect().top >= document.querySelector("header").offsetHeight`)

	b.click(".groups thead button", "Procedure")
	b.show("#/procedures")
	b.await(time.Now(), "the procedures", text(".tools", "12 procedures"))
	b.run(`document.querySelector(".rows").focus()`)
	b.do(chromedp.KeyEvent(kb.ArrowDown), chromedp.KeyEvent(kb.ArrowDown))
	b.filter("input[type=search]", "p1")
	b.expect("the first match selected", `document.querySelector(".row[aria-selected=true]").id === "row0"`)
	b.run(`history.back()`)
	b.await(time.Now(), "the chosen order", text(".groups th[aria-sort]", "Procedure"))

	b.show("#/realm/shop")
	b.await(time.Now(), "the realms", `document.querySelector(".realm select")?.value === "shop"`)
	b.run(`document.querySelector("select").focus()`)
	b.do(chromedp.EmulateViewport(1280, 720), chromedp.KeyEvent(kb.ArrowDown))
	b.await(time.Now(), "the next realm, with the focus on its selector", `location.hash === "#/realm/store" && document.activeElement.value === "store"`)
}

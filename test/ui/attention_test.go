package ui

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
)

func TestFilterKeepsAProcedureThatBeginsToFail(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0"))
	s.instance(0, "orders-1", 2, func(context.Context, *client.Invocation) (any, error) { return nil, errors.New("no database") })
	b := open(t, 1280, 720)
	b.do(chromedp.Navigate(s.page() + "#/procedures"))
	b.await(time.Now(), "the healthy list", text(".tools", "2 procedures")+" && "+hasExactTexts("a.row .note", "", ""))
	t.Cleanup(s.load(s.joinAs(0, "storefront"), "com.orders.p0", 50))
	b.await(time.Now(), "the problem", text("a.row .note", "calls fail"))
	if !value[bool](b, `document.querySelector(".tools [type=checkbox]").click(), `+hasExactTexts("a.row .uri", "com.orders.p0")) {
		t.Errorf("the filtered list is %q, want only com.orders.p0", value[string](b, `document.querySelector(".rows").innerText`))
	}
}

// The page shows no load for a procedure below a prefix, because routers count running and waiting calls only for the prefix as a whole.
func TestProcedureBelowAPrefixShowsNoLoad(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0"))
	s.instance(0, "orders-1", 2, nil)
	b := open(t, 1280, 720)
	b.do(chromedp.Navigate(s.page() + "#/procedure/shop/exact/com.orders.p1"))
	b.await(time.Now(), "the figures", text("p.figures", "calls/s"))
	if value[bool](b, text("p.figures", "waiting")) {
		t.Error("the page shows a number of waiting calls for a procedure below a prefix, want none")
	}
	b.show("#/procedure/shop/exact/com.orders.p0")
	b.await(time.Now(), "the load of an exact entry", text("p.figures", "0 running, 0 waiting"))
}

func TestCalleeThatLeftDisappears(t *testing.T) {
	testrun.Need(t, testrun.Long)
	t.Parallel()
	s := start(t)
	for _, uri := range []string{"com.shop.mail", "com.shop.undeclared"} {
		callee := s.join(0, "alice")
		s.register(callee, uri, "single")
		b := open(t, 1280, 860)
		b.do(chromedp.Navigate(s.page() + "#/procedure/shop/exact/" + uri))
		b.await(time.Now(), "the callee of "+uri, text(".callees tr", "alice"))
		callee.Close()
		b.await(time.Now(), "no callee of "+uri, "!"+text(".callees tr", "alice"))
	}
}

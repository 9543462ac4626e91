package ui

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

const grayedOut = `!document.getElementById("stale").hidden && !!document.querySelector("main.stale") && !document.querySelector(".fine")`

func TestPageWithoutServer(t *testing.T) {
	s := start(t)
	b := open(t, 1280, 860)
	for i, name := range people[:2] {
		c := s.join(i, name)
		s.register(c, "com.shop.orders", "first")
		s.register(c, "com.shop.prices", "roundrobin")
	}
	s.register(s.join(2, "carol"), "com.shop.mail", "single")
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "a healthy cluster", text(".fine", "Nothing needs attention"))
	s.dev.Close()
	b.await(time.Now(), "a gray page", grayedOut)
}

func TestActivityCountsHTTPCalls(t *testing.T) {
	s := start(t)
	s.register(s.join(0, "alice"), "com.shop.orders", "first")
	for _, uri := range []string{"com.shop.orders", "com.shop.missing"} {
		response, err := http.Post("http://"+s.dev.Routers[0].Address()+"/shop/call/"+uri, "application/json", strings.NewReader("{}"))
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
	}
	for end := time.Now().Add(patience); ; time.Sleep(time.Millisecond) {
		got := s.dev.Routers[0].Activity(nil)
		if got.Calls == 2 && got.Errors == 1 {
			return
		}
		if time.Now().After(end) {
			t.Fatalf("got %+v, want 2 calls and 1 error", got)
		}
	}
}

func TestPageShowsSwitchover(t *testing.T) {
	s := start(t)
	var callees []*client.Client
	for i, name := range people[:3] {
		callees = append(callees, s.join(i, name))
		s.register(callees[i], "com.shop.orders", "first")
	}
	s.register(callees[1], "com.shop.undeclared", "single")
	b := open(t, 1060, 860)
	b.do(chromedp.Navigate(s.page() + "#/procedure/shop/exact/com.shop.orders"))
	b.await(time.Now(), "the active callee", text("tr.active .who", "alice@127.0.0.1"))
	if _, err := s.join(0, "erik").Call(t.Context(), "wamp.registration.switchover", "com.shop.orders"); err != nil {
		t.Fatal(err)
	}
	b.await(time.Now(), "the switchover", text("tr.active .who", "bob")+" && "+text(".events", "bob took over from alice"))
	b.await(time.Now(), "all columns", `(e => e.scrollWidth <= e.clientWidth)(document.querySelector(".scroll"))`)
	callees[0].Close()
	b.await(time.Now(), "the callee that left", text(".events .left", "alice"))
	if got := value[string](b, `[".ring .standby text", "tr.standby td"].map(s => document.querySelector(s).textContent).join()`); got != "2,2" {
		t.Errorf("the places of the standby in ring and table are %s", got)
	}

	b.do(chromedp.EmulateViewport(375, 800))
	oneLine := func(selector string) string {
		return `(e => { if (!e) return false; const r = new Range(); r.selectNodeContents(e); return r.getClientRects().length === 1 })(document.querySelector("` + selector + `"))`
	}
	b.await(time.Now(), "a time in one line", oneLine(".events time"))
	b.await(time.Now(), "a callee's name in one line", oneLine("tr.active .who strong"))
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/realm"`))
	b.await(time.Now(), "an authid in one line", oneLine("tbody th.uri"))
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/procedures"`))
	b.await(time.Now(), "why errors are missing", text(".errors", "n/a")+" && "+text(".uncounted:not([hidden])", "WampProcedure"))
}

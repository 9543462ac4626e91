package ui

import (
	"context"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/view/ui"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const grayedOut = `!document.getElementById("stale").hidden && !!document.querySelector("main.stale") && !document.querySelector(".fine")`

func TestPageWithoutServer(t *testing.T) {
	t.Parallel()
	s := start(t)
	b := open(t, 1280, 860)
	for i, name := range principals[:2] {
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

// slowSource is a cluster whose routers do not answer until answer is closed.
type slowSource struct {
	replicas
	answer chan struct{}
}

// Look implements ui.Source.
func (s slowSource) Look(ctx context.Context) (*ui.Cluster, error) {
	cluster, err := s.replicas.Look(ctx)
	for i := range cluster.Routers {
		get := cluster.Routers[i].Get
		cluster.Routers[i].Get = func(ctx context.Context, path string) (*http.Response, error) {
			<-s.answer
			return get(ctx, path)
		}
	}
	return cluster, err
}

// Routers that have not answered yet are not shown as an outage.
func TestPageBeforeTheFirstAnswer(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.register(s.join(0, "alice"), "com.shop.orders", "first")
	source := slowSource{replicas: s.replicas(), answer: make(chan struct{})}
	url := s.pageOf(source)
	answer := sync.OnceFunc(func() { close(source.answer) })
	defer answer()
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(url))
	b.await(time.Now(), "a neutral page", text(".replicas .badge", "connecting")+" && "+hasExactTexts(".pill.wait", "connecting…")+" && !"+text(".verdict", "ready"))
	b.show("#/procedures")
	b.await(time.Now(), "no count of procedures", text(".tools", "Busiest")+" && !"+text(".tools", "0 procedures"))
	answer()
	b.await(time.Now(), "the answers", text(".pill", "3 of 3 routers ready")+" && "+text(".tools", "1 procedure"))
}

func TestActivityCountsHTTPCalls(t *testing.T) {
	t.Parallel()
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
			t.Fatalf("Activity() = %+v, want 2 calls and 1 error", got)
		}
	}
}

func TestPageShowsSwitchover(t *testing.T) {
	t.Parallel()
	s := start(t)
	var callees []*client.Client
	for i, name := range principals[:3] {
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
		t.Errorf("the standby's positions in the ring and the table are %s, want 2,2", got)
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

func TestRotationSkipsAnEjectedCallee(t *testing.T) {
	t.Parallel()
	s := start(t, `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: quotes}
spec:
  clusterRef: {name: demo}
  realm: shop
  uri: com.shop.quotes
  invoke: roundrobin
  outlierDetection: {consecutiveFailures: 1, baseEjectionTime: 1h}
`)
	fails := func(context.Context, *client.Invocation) (any, error) {
		return nil, &client.Error{URI: "wamp.error.timeout"}
	}
	if _, err := s.join(0, "alice").Register(t.Context(), "com.shop.quotes", fails, client.Options{"invoke": "roundrobin"}); err != nil {
		t.Fatal(err)
	}
	s.register(s.join(0, "bob"), "com.shop.quotes", "roundrobin")
	caller := s.join(0, "erik")
	for range 2 {
		// Ignore the error: the call that reaches alice fails, which ejects that callee.
		_, _ = caller.Call(t.Context(), "com.shop.quotes")
	}
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page() + "#/procedure/shop/exact/com.shop.quotes"))
	b.await(time.Now(), "the ejection and the rotation", text("tr.ejected", "alice")+" && "+text(".figures", "rotation owned by"))
	if !value[bool](b, hasExactTexts(".callees td.calls", "ejected", "→ next")) {
		t.Errorf("want alice ejected and bob next, got:\n%s", value[string](b, `document.querySelector(".callees").innerText`))
	}
}

func TestUndeclaredPrefixOfAllURIsShowsItsCallee(t *testing.T) {
	t.Parallel()
	s := start(t)
	answers := func(context.Context, *client.Invocation) (any, error) { return true, nil }
	if _, err := s.join(0, "alice").Register(t.Context(), "", answers, client.Options{"match": "prefix"}); err != nil {
		t.Fatal(err)
	}
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page() + "#/procedure/shop/prefix/"))
	b.await(time.Now(), "the callee", text(".callees", "alice"))
}

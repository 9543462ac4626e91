package ui

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// The procedure list and the procedure's view show the outcomes of its calls, in total and for each callee.
func TestFiguresOfCalls(t *testing.T) {
	t.Parallel()
	s := start(t)
	var calls atomic.Int64
	half := func(context.Context, *client.Invocation) (any, error) {
		if calls.Add(1)%2 == 0 {
			return nil, errors.New("out of stock")
		}
		return nil, nil
	}
	for i, name := range principals[:2] {
		if _, err := s.join(i, name).Register(t.Context(), "com.shop.orders", half, client.Options{"invoke": "first"}); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(s.load(s.join(2, "erik"), "com.shop.orders", 50))
	for _, size := range []struct{ width, height int64 }{{1280, 860}, {390, 844}} {
		b := open(t, size.width, size.height)
		b.do(chromedp.Navigate(s.page() + "#/procedures"))
		const row = `[...document.querySelectorAll(".rows .row")].find(r => r.textContent.includes("com.shop.orders"))`
		b.await(time.Now(), "the calls that fail", `/^(4\d|50|5\d)%$/.test(`+row+`?.querySelector(".errors").textContent)`)
		b.await(time.Now(), "the calls a second", `/^[1-9]\d*$/.test(`+row+`?.querySelector(".speed").textContent)`)
		b.await(time.Now(), "their duration", `/ m?s$/.test(`+row+`?.querySelector(".p99").textContent)`)
		for _, cell := range []string{"speed", "errors", "p99"} {
			if hidden := value[bool](b, row+`.querySelector(".`+cell+`").offsetWidth === 0`); hidden {
				t.Errorf("%s is not visible in a window of %d pixels", cell, size.width)
			}
		}
		b.do(chromedp.Evaluate[chromedp.Void](row + ".click()"))
		b.await(time.Now(), "the errors of the procedure", text(".figures", "% errors"))
		b.await(time.Now(), "those of the active callee", `/^(4\d|50|5\d)%$/.test(document.querySelector(".callees tr.active td:nth-child(5)")?.textContent)`)
		b.await(time.Now(), "no calls at the standby", `document.querySelector(".callees tr.standby td:nth-child(4)")?.textContent === "0"`)
	}
}

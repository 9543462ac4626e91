package ui

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// The filter of the failed calls finds every row, and the row of a handler's exception points to the instance's log.
func TestFilterFindsAnOldFailedCall(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0"))
	const procedures = 135
	s.instance(0, "orders-1", procedures, raises)
	callers := []*client.Client{s.joinAs(0, "front-0"), s.joinAs(1, "front-1"), s.joinAs(2, "front-2")}
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page() + "#/service/orders"))
	b.await(time.Now(), "the procedures", text(".tools", "135 procedures"))
	for i := range procedures {
		if _, err := callers[i%len(callers)].Call(t.Context(), fmt.Sprint("com.orders.p", procedures-1-i)); err == nil {
			t.Fatal("the call succeeded, want an error")
		}
	}
	b.show("#/calls")
	b.await(time.Now(), "the number of rows", hasExactTexts(".total", "135"))
	b.filter(".ended input", "com.orders.p134 ORDERS-1")
	b.await(time.Now(), "the oldest row", hasExactTexts(".groups a", "com.orders.p134"))
	b.expect("a hint at the log", text(".groups .hint", "log of orders-1")+" && "+text(".groups .hint", "reference"))
	b.saveScreenshots("calls-filtered")
	b.filter(".ended input", "nonesuch")
	b.await(time.Now(), "no row", hasExactTexts(".groups-section .footer", "Nothing matches the filter."))
}

// The notice about an unknown URI has a time, and goes when the URI is registered. The failed call stays in the list.
func TestNoticeGoesWhenItsURIIsRegistered(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0, scalesToZero: true"))
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	front := s.joinAs(2, "front")
	if _, err := front.Call(t.Context(), "com.late.get"); err == nil {
		t.Fatal("the call succeeded, want an error")
	}
	b.await(time.Now(), "the notice with its time", text(".notice h2", "com.late.get is not registered")+" && "+text(".notice h2 small", "s ago"))
	b.saveScreenshots("notice")
	s.register(s.joinAs(0, "late-1"), "com.late.get", "single")
	b.await(time.Now(), "no notice", "!"+text(".notice", "com.late.get"))
	b.show("#/calls")
	b.await(time.Now(), "the failed call", text(".groups tr", "com.late.get")+" && "+text(".groups .hint", "registered since"))
}

package ui

import (
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

func TestDeadServiceWithoutStandbysIsNotShownAsServed(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("nightly", "standbys: 0"))
	b := open(t, 1280, 720)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "the service", text(".services a", "nightly")+" && "+text(".verdict.fine", "routers"))
	if !value[bool](b, text(".services .badge", "no callee")+" && !"+text(".verdict", "is served")) {
		t.Fatalf("want the service marked \"no callee\" and not as served, but the page shows:\n%s", value[string](b, "document.body.innerText"))
	}
	b.await(time.Now(), "the notice", text(".notice", "scalesToZero"))
}

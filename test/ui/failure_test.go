package ui

import (
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// When a router is lost together with a pool's only worker, the first screen names the cause and shows each affected object once.
func TestFirstScreenOfAFailure(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("ocr", "invoke: roundrobin, timeout: 1s")+service("orders", ""))
	s.instance(0, "ocr-1", 2, nil)
	s.instance(0, "orders-1", 2, nil)
	s.instance(1, "orders-2", 2, nil)
	caller := s.joinAs(2, "front")
	t.Cleanup(s.load(caller, "com.ocr.p1", 10))
	b := open(t, 1280, 900)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "charts that fit their data", text(".chart.calls", "peak")+" && "+text(".chart .axis", "1 min ago"))
	b.await(time.Now(), "the same span for the routers", text(".replicas th", "Calls, 1 min")+" && "+widestSpark+" > 9")
	b.click(".charts-section button", "15 min")
	b.await(time.Now(), "the chosen span", text(".chart .axis", "15 min ago")+" && "+text(".replicas th", "Calls, 15 min")+" && "+widestSpark+" < 9")
	b.click(".charts-section button", "1 min")

	s.dev.Routers[0].Close()
	b.await(time.Now(), "the dead pool", text(".problem h2", "ocr in shop: no callee"))
	for range 30 {
		caller.Go(t.Context(), func(*client.Result, error) {}, "com.ocr.p1")
	}
	for _, width := range []int64{1280, 390} {
		b.do(chromedp.EmulateViewport(width, 900))
		b.await(time.Now(), "the lost router first", inFirstScreen(".problem:first-child h2", "dev-0 is out of reach"))
		b.await(time.Now(), "no incident above its card", `document.querySelector(".incident")?.getBoundingClientRect().top >= document.querySelector(".problem").getBoundingClientRect().top`)
		b.await(time.Now(), "one card for the pool", text(".problem:nth-child(2) h2", "no callee")+" && "+text(".problem:nth-child(2) h3", "calls fail"))
		b.await(time.Now(), "a short title", `/^dev-0 lost; \d+ calls failed[^;]*$/.test(document.querySelector(".incident .what")?.textContent)`)
		b.await(time.Now(), "the other clauses", text(".incident .clause", "ocr lost all instances")+" && "+fitsWidth)
		b.saveScreenshots(fmt.Sprint("failure-", width))
	}
	b.await(time.Now(), "a count in the singular", hasExactTexts(".replicas [data-label=session]", "1", "1"))
	b.show("#/calls")
	b.await(time.Now(), "the cause of the timeouts", text(".groups .badge", "timed out waiting for a callee")+" && "+fitsWidth)
}

// widestSpark is a JavaScript expression for the width of the longest line in the routers' charts, which are 120 wide.
const widestSpark = `Math.max(...[...document.querySelectorAll(".spark path")].map(e => e.getBBox().width))`

package ui

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// text returns a JavaScript condition: an element that matches the selector contains the text.
func text(selector, content string) string {
	return fmt.Sprintf("[...document.querySelectorAll(%q)].some(e => e.textContent.includes(%q))", selector, content)
}

// The page shows changes to callees and replicas as they happen.
func TestPageIsLive(t *testing.T) {
	t.Parallel()
	s := start(t)
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "three replicas", text(".pill", "3 of 3 routers ready"))

	// Each callee appears on the page when it registers.
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/procedure/shop/exact/com.shop.prices"`))
	b.await(time.Now(), "a procedure without callees", text(".rule", "No callee has registered it yet"))
	callers := s.join(2, "erik")
	for i, name := range principals[:3] {
		c := s.join(i, name)
		began := time.Now()
		s.register(c, "com.shop.prices", "roundrobin")
		b.await(began, name+" registers", fmt.Sprintf(`document.querySelectorAll(".ring .callee").length === %d`, i+1))
		s.register(c, "com.shop.orders", "first")
	}
	b.await(time.Now(), "the authids", text(".callees td", "carol"))

	// With each call, the marker for the next callee advances in round-robin order.
	b.await(time.Now(), "the owner of the rotation", text(".figures", "rotation owned by"))
	for i := range 7 {
		next := i%3 + 1
		b.await(time.Now(), fmt.Sprintf("callee %d is next", next), fmt.Sprintf(`document.querySelector(".callees tr.next td")?.textContent === "%d"`, next))
		began := time.Now()
		if _, err := callers.Call(t.Context(), "com.shop.prices"); err != nil {
			t.Fatal(err)
		}
		b.await(began, "a call", fmt.Sprintf(`document.querySelector(".callees tr.next td")?.textContent === "%d"`, next%3+1))
	}

	// A replica is lost, and the standby takes over.
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/procedure/shop/exact/com.shop.orders"`))
	active := func(replica string) string {
		return fmt.Sprintf(`document.querySelector(".callees tr.active td:last-child")?.textContent === %q`, replica)
	}
	b.await(time.Now(), "the active callee", active("dev-0"))
	began := time.Now()
	s.dev.Routers[0].Close()
	closed := time.Since(began)
	took := b.await(began, "the standby is active", active("dev-1"))
	t.Logf("stopping the replica took %d ms of the %d ms", closed.Milliseconds(), took.Milliseconds())
	b.Log(value[string](b, `document.querySelector(".banner").textContent`))
	b.await(began, "the take-over with its cause and no duration", `/bob took over from alice( \([a-z ]+\))?$/.test(document.querySelector(".banner:not([hidden])")?.textContent)`)
	b.await(began, "the lost replica", text(".pill", "2 of 3 routers ready"))
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/"`))
	b.await(time.Now(), "what needs attention", text(".problem", "dev-0 is out of reach"))
	b.await(time.Now(), "the event", text(".incident.failure .what", "dev-0 lost")+" && "+text(".incident .clause", "com.shop.orders moved from alice"))
}

// Names that clients choose are always rendered as text, never as HTML.
func TestNamesAreText(t *testing.T) {
	t.Parallel()
	s := start(t)
	const name = `com.shop.<img/src=x/onerror=document.title='broken'><b>bold</b>`
	const markup = "<b>instance</b>"
	c := s.join(0, "alice")
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()+"#/procedures"), chromedp.WaitVisible(chromedp.CSS(".rows")))
	s.register(c, name, "first")
	if _, err := c.Subscribe(t.Context(), name, nil); err != nil {
		t.Fatal(err)
	}
	b.await(time.Now(), "the name in the list", text(".row .uri", name))
	b.do(chromedp.Evaluate[chromedp.Void](`[...document.querySelectorAll(".row")].find(r => r.textContent.includes("bold")).click()`))
	b.await(time.Now(), "the name on its page", text("h2.uri", name))
	s.register(s.join(1, "bob"), name, "first")
	b.await(time.Now(), "its second callee", text(".callees td", "bob"))
	b.await(time.Now(), "the callee in an event", text(".events", "bob"))
	s.register(s.joinAs(2, markup), "com.shop.mail", "single")
	b.show("#/")
	b.await(time.Now(), "the instance in the table and in an incident", text(".services td", markup)+" && "+text(".incident", markup))
	b.noMarkup()
	b.do(chromedp.Evaluate[chromedp.Void](`location.hash = "#/realm"`))
	b.await(time.Now(), "the name as a topic", text(".topics th", name)+" && "+text(".sessions td", markup))
	b.noMarkup()
}

func (b *browser) noMarkup() {
	b.Helper()
	if value[bool](b, `document.querySelector("main img, main b") !== null || document.title.includes("broken")`) {
		b.Error("the page rendered a client's name as HTML, want plain text")
	}
}

// A list of 15,000 procedures can be searched with the keyboard, and renders only the rows near the viewport.
func TestManyProcedures(t *testing.T) {
	s := start(t)
	const all = 15000
	s.registerMany(all, 1)
	b := open(t, 1280, 860)
	began := time.Now()
	b.do(chromedp.Navigate(s.page() + "#/procedures"))
	b.await(began, "the list", text(".tools", "15,003 procedures"))
	if n := value[int](b, `document.querySelectorAll(".rows .row").length`); n < 10 || n > 60 {
		t.Errorf("the page rendered %d rows, want 10 to 60", n)
	}
	b.do(chromedp.Evaluate[chromedp.Void](`document.body.dispatchEvent(new KeyboardEvent("keydown", {key: "/", bubbles: true}))`))
	b.await(time.Now(), "the focus on the search", `document.activeElement.type === "search"`)
	began = time.Now()
	b.do(chromedp.KeyEvent("14999"))
	b.await(began, "what was searched for", text(".tools", "1 of 15,003 procedures"))
	b.do(chromedp.KeyEvent(kb.Enter), chromedp.KeyEvent(kb.Enter))
	b.await(began, "its page", text("h2.uri", "com.shop.article-14999"))
	b.do(chromedp.KeyEvent(kb.Escape))
	b.await(time.Now(), "the list again", text(".tools", "1 of 15,003 procedures"))
	began = time.Now()
	s.register(s.join(2, "erik"), "com.shop.another-14999", "first")
	b.await(began, "one more", text(".tools", "2 of 15,004 procedures"))
	if got := value[string](b, `document.querySelector("input[type=search]").value`); !strings.Contains(got, "14999") {
		t.Errorf("the search text after an update is %q, want it to still contain 14999", got)
	}
}

func TestSkipLinkKeepsTheView(t *testing.T) {
	t.Parallel()
	s := start(t)
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page() + "#/events"))
	b.await(time.Now(), "the view", hasExactTexts("[aria-current]", "Incidents"))
	b.click(".skip", "Skip")
	b.await(time.Now(), "the focus on the content", `document.activeElement.id === "main"`)
	if got := value[string](b, "location.hash"); got != "#/events" {
		t.Errorf("the view is %s, want #/events", got)
	}
}

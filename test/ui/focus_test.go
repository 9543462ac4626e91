package ui

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func raises(context.Context, *client.Invocation) (any, error) { return nil, errors.New("no database") }

// keepsFocus focuses the element that matches the selector, and checks that it still has the focus after the text of its ancestor
// changing has changed.
func (b *browser) keepsFocus(selector, changing string) {
	b.Helper()
	b.await(time.Now(), selector, fmt.Sprintf(`(e => {
		if (!e) return false;
		e.focus();
		window.focused = e;
		window.around = e.closest(%q);
		window.before = around.textContent;
		return true;
	})(document.querySelector(%q))`, changing, selector))
	b.await(time.Now(), "a refresh of "+changing, `!around.isConnected || around.textContent !== before`)
	b.expect("the focus on "+selector, `document.activeElement === focused`)
}

// While calls fail, the page's figures change and its rows move, and the keyboard focus stays where it is.
func TestFocusSurvivesRefreshes(t *testing.T) {
	t.Parallel()
	s := startServing(t, service("orders", "standbys: 0"))
	s.instance(0, "orders-1", 40, raises)
	front := s.joinAs(2, "front")
	fail := func(i int) {
		if _, err := front.Call(t.Context(), fmt.Sprint("com.orders.p", i)); err == nil {
			t.Fatal("the call succeeded, want an error")
		}
	}
	t.Cleanup(s.load(front, "com.orders.p0", 5))
	b := open(t, 1280, 860)
	b.do(chromedp.Navigate(s.page()))
	b.keepsFocus(".problem.error .command button", ".problem")
	b.do(chromedp.KeyEvent(kb.Enter))
	b.await(time.Now(), "the command of the refreshed card", `getSelection().toString().startsWith("wamp ")`)

	for i := 1; i < 30; i++ {
		fail(i)
	}
	b.show("#/calls")
	b.await(time.Now(), "a folded list", text(".footer button", "Show 5 more"))
	b.run(`window.focused = document.querySelector(".footer button"); focused.focus()`)
	fail(30)
	b.await(time.Now(), "one more row", text(".footer button", "Show 6 more"))
	b.expect("the focus on the button", `document.activeElement === focused`)

	// Newer rows push the last row over the end of the folded list.
	b.run(`window.focused = document.querySelector(".groups tbody tr:last-child a"); focused.focus(); window.uri = focused.textContent`)
	fail(31)
	fail(32)
	b.await(time.Now(), "newer rows", text(".groups a", "com.orders.p32"))
	b.expect("the focus on the same row", `document.activeElement === focused && focused.textContent === uri`)

	b.run(`document.querySelector(".footer button").focus()`)
	b.do(chromedp.KeyEvent(kb.Enter))
	b.await(time.Now(), "all rows", `document.querySelectorAll(".groups tbody tr").length === 33`)
	b.expect("the focus on a row that has appeared", `document.activeElement.matches(".groups tbody tr")`)
}

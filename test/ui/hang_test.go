//go:build unix

package ui

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// One of three router processes hangs. The page that it serves says that it is not live, and a page that is served elsewhere shows
// the take-over and the missing router. Both recover when the process continues.
func TestRouterHangs(t *testing.T) {
	t.Parallel()
	manifest := filepath.Join(t.TempDir(), "orders.yaml")
	must.Succeed(t, os.WriteFile(manifest, []byte(service("orders", "")), 0o600))
	all := startReplicasLike(t, 3, replica{Name: "shop", Documents: []string{manifest}})
	hanging := all[2]
	s := &testCluster{T: t}
	own := open(t, 1280, 860)
	own.do(chromedp.Navigate(hanging.Page))
	own.await(time.Now(), "three routers", text(".pill", "3 of 3 routers ready"))
	join := func(r *replica, instance string) *client.Client {
		c, err := client.Dial(t.Context(), client.Config{Addresses: []string{"ws://" + r.Clients + "/ws"}, Realm: "shop", Instance: instance})
		must.Succeed(t, err)
		t.Cleanup(c.Close)
		return c
	}
	s.register(join(hanging, "orders-1"), "com.orders.p0", "first")
	own.await(time.Now(), "the first instance", text(".services td.active", "orders-1"))
	s.register(join(all[0], "orders-2"), "com.orders.p0", "first")
	t.Cleanup(s.load(join(all[1], "front"), "com.orders.p0", 10))
	const showsRate = `[...document.querySelectorAll("[data-label='calls/s']")].some(e => /[1-9]/.test(e.textContent))`
	own.await(time.Now(), "the call rate of the service", `/[1-9]/.test(document.querySelector(".services [data-label='calls/s']").textContent)`)
	other := open(t, 1280, 860)
	other.do(chromedp.Navigate(s.pageOf(all)))
	other.await(time.Now(), "three routers", text(".pill", "3 of 3 routers ready"))

	began := time.Now()
	must.Succeed(t, hanging.process.Signal(syscall.SIGSTOP))
	other.await(began, "the take-over", text(".services td.active", "orders-2"))
	other.await(began, "two ready routers", text(".pill", "2 of 3 routers ready"))
	own.await(began, "a page that is not live", grayedOut+" && "+text(".pill", "not live")+" && "+text("#stale", "has not answered since")+" && !"+showsRate)
	own.saveScreenshots("hang-own")
	other.await(began, "the hanging router", text(".problem h2", "shop-2 is out of reach"))
	other.await(began, "a live page", `document.getElementById("stale").hidden && `+showsRate)
	other.saveScreenshots("hang-other")
	other.show("#/calls")
	other.await(began, "an incomplete list", text(".coverage", "Only 2 of 3 routers answered"))

	began = time.Now()
	must.Succeed(t, hanging.process.Signal(syscall.SIGCONT))
	for _, b := range []*browser{own, other} {
		b.await(began, "the recovery", `document.getElementById("stale").hidden && `+text(".pill", "3 of 3 routers ready"))
	}
}

package ui

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

var pictures = flag.String("pictures", "", "folder to write a picture of each view to")

// TestPictures takes a picture of each view in both colour schemes, and as a phone shows it.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		t.Skip("no folder given: -args -pictures DIR")
	}
	s := start(t)
	for i, name := range []string{"alice", "bob", "carol"} {
		c := s.join(i, name)
		s.register(c, "com.shop.prices", "roundrobin")
		s.register(c, "com.shop.orders", "first")
		s.register(c, "com.shop.latest", "last")
		if i == 0 {
			s.register(c, "com.shop.any", "random")
			s.register(c, "com.shop.files.invoices.of-a-customer-with-a-long-name.2026.december", "single")
			s.register(c, "com.shop.<b>markup</b>", "single")
		}
		if _, err := c.Subscribe(t.Context(), "com.shop.news", nil); err != nil {
			t.Fatal(err)
		}
	}
	caller := s.join(2, "erik")
	t.Cleanup(s.load(caller, "com.shop.prices", 1000))
	t.Cleanup(s.load(caller, "com.shop.orders", 40))
	for _, size := range []struct {
		name          string
		width, height int64
	}{{"wide", 1280, 860}, {"phone", 390, 844}} {
		b := open(t, size.width, size.height)
		b.do(chromedp.Navigate(s.page()))
		for _, view := range []struct{ name, hash string }{
			{"cluster", "#/"}, {"procedures", "#/procedures"}, {"rotation", "#/procedure/shop/exact/com.shop.prices"},
			{"first", "#/procedure/shop/exact/com.shop.orders"}, {"realm", "#/realm"},
		} {
			b.do(chromedp.Evaluate[chromedp.Void]("location.hash = '"+view.hash+"'"), chromedp.Sleep(1500*time.Millisecond))
			for _, scheme := range []string{"light", "dark"} {
				b.scheme(scheme)
				b.picture(filepath.Join(*pictures, fmt.Sprintf("%s-%s-%s.png", view.name, size.name, scheme)))
			}
		}
	}
}

var takeover = flag.String("takeover", "", "file to write the picture of a take-over to")

// TestTakeoverPicture takes the picture of the README.
func TestTakeoverPicture(t *testing.T) {
	if *takeover == "" {
		t.Skip("no file given: -args -takeover FILE")
	}
	s := start(t)
	b := open(t, 1180, 600)
	b.do(chromedp.Navigate(s.page() + "#/procedure/shop/exact/com.shop.orders"))
	b.await(time.Now(), "the page", text(".rule", "No callee has registered it yet"))
	for i, name := range people[:3] {
		s.register(s.join(i, name), "com.shop.orders", "first")
	}
	b.await(time.Now(), "three callees", text(".ring .callee", "carol"))
	t.Cleanup(s.load(s.join(2, "erik"), "com.shop.orders", 200))
	b.await(time.Now(), "calls", text(".figures", "p99"))
	s.dev.Routers[0].Close()
	b.await(time.Now(), "the take-over", text(".banner", "took over"))
	b.await(time.Now(), "the lost replica", text(".pill", "2 of 3 routers ready"))
	b.do(chromedp.Sleep(4 * time.Second)) // until the standby has figures
	b.picture(*takeover)
}

func (b *browser) scheme(name string) {
	b.Helper()
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: name}}
	if _, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features}); err != nil {
		b.Fatal(err)
	}
	b.do(chromedp.Sleep(300 * time.Millisecond))
}

func (b *browser) picture(path string) {
	b.Helper()
	png, err := chromedp.Run(b.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		b.Fatal(err)
	}
	if err := os.WriteFile(path, png, 0o644); err != nil {
		b.Fatal(err)
	}
}

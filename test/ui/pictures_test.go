package ui

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

var pictures = flag.String("pictures", "", "folder to write a picture of each view to")

// keep takes pictures of the page in both colour schemes, if a folder is given.
func (b *browser) keep(name string) {
	b.Helper()
	if *pictures == "" {
		return
	}
	for _, scheme := range []string{"dark", "light"} {
		b.scheme(scheme)
		b.picture(filepath.Join(*pictures, fmt.Sprintf("%s-%s.png", name, scheme)))
	}
}

var takeover = flag.String("takeover", "", "file to write the picture of a take-over to")

// TestTakeoverPicture takes the picture of the README, with its manifest and the version of the chart.
func TestTakeoverPicture(t *testing.T) {
	if *takeover == "" {
		t.Skip("no file given: make test-ui RUN=TestTakeoverPicture TESTFLAGS=-takeover=$PWD/docs/takeover.png")
	}
	manifest, err := os.ReadFile("../../examples/standby/greet.yaml")
	if err != nil {
		t.Fatal(err)
	}
	chart, err := os.ReadFile("../../charts/wamp-operator/Chart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	version := regexp.MustCompile(`(?m)^appVersion: (.+)$`).FindSubmatch(chart)
	s := startVersion(t, "v"+string(version[1]), string(manifest))
	s.realm = "realm1"
	s.register(s.joinAs(0, "one"), "com.example.greet", "first")
	s.register(s.joinAs(1, "two"), "com.example.greet", "first")
	t.Cleanup(s.load(s.joinAs(2, ""), "com.example.greet", 2))
	time.Sleep(90 * time.Second) // for the charts
	s.dev.Routers[0].Close()
	b := open(t, 1280, 900)
	b.do(chromedp.Navigate(s.page()))
	b.await(time.Now(), "the incident", text(".incident .clause", "com.example.greet moved from one to two")+" && "+text(".incident .what", "no call failed"))
	b.await(time.Now(), "what is still wrong", text(".problem", "no standby")+" && "+text(".replicas td", "MiB"))
	b.await(time.Now(), "the calls of the routers", `/^[1-9]/.test(document.querySelector(".replicas tr:last-child [data-label='calls/s']").textContent)`)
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

package ui

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// browser is a window of a running Chromium.
type browser struct {
	*testing.T
	ctx context.Context
}

type step = chromedp.Action[chromedp.Void]

// unusedFeatures are features of Chromium that no test uses.
const unusedFeatures = "Translate,InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,WebUIReloadButton"

// chromium starts the browser that all tests share. The environment variable CHROMIUM overrides its path.
var chromium = sync.OnceValues(func() (context.Context, error) {
	path := os.Getenv("CHROMIUM")
	if path == "" {
		path = "chromium"
	}
	if _, err := exec.LookPath(path); err != nil {
		return nil, err
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(path), chromedp.StartTimeout(patience))
	// Disable GPU emulation and the browser's toolbars, which use more CPU time than the page under test.
	options = append(options, chromedp.Flag("disable-gpu", true), chromedp.Flag("disable-features", unusedFeatures))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	allocated, _ := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, _ := chromedp.NewContext(allocated)
	return ctx, chromedp.Do(ctx)
})

func TestMain(m *testing.M) {
	if text := os.Getenv(replicaVariable); text != "" {
		if err := runReplica(text); err != nil {
			panic(err)
		}
		return
	}
	slog.SetDefault(slog.New(slog.DiscardHandler)) // callees log each error of their handlers
	code := m.Run()
	if ctx, err := chromium(); err == nil {
		_ = chromedp.Cancel(ctx)
	}
	os.Exit(code)
}

// open opens a browser window of the given size, and closes it when the test ends.
func open(t *testing.T, width, height int64) *browser {
	t.Helper()
	shared, err := chromium()
	if err != nil {
		t.Fatalf("%v: make test-ui installs Chromium", err)
	}
	ctx, cancel := chromedp.NewContext(shared, chromedp.WithListener(func(event any) {
		if e, ok := event.(*runtime.EventExceptionThrown); ok {
			t.Errorf("the page threw an exception: %+v", e.ExceptionDetails)
		}
	}))
	t.Cleanup(cancel)
	b := &browser{T: t, ctx: ctx}
	b.do(chromedp.EmulateViewport(width, height))
	// Emulate focus, because parallel tests share one browser and the page fetches no statistics in a hidden tab.
	_, err = chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
	if err != nil {
		t.Fatal(err)
	}
	if width < 700 {
		if _, err := chromedp.Call(ctx, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{
			Width: width, Height: height, DeviceScaleFactor: 2, Mobile: true,
		}); err != nil {
			t.Fatal(err)
		}
	}
	return b
}

func (b *browser) do(steps ...step) {
	b.Helper()
	if err := chromedp.Do(b.ctx, steps...); err != nil {
		b.Fatal(err)
	}
}

// value evaluates an expression in the page.
func value[T any](b *browser, expression string) T {
	b.Helper()
	out, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		b.Fatalf("evaluating %s: %v", expression, err)
	}
	return out
}

// await waits until an expression is true in the page, and returns how long that took since began.
func (b *browser) await(began time.Time, what, expression string) time.Duration {
	b.Helper()
	_, err := chromedp.Run(b.ctx, chromedp.Poll[chromedp.Void](expression, chromedp.WithPollingInterval(25*time.Millisecond), chromedp.WithPollingTimeout(patience)))
	took := time.Since(began)
	if err != nil {
		b.Fatalf("waiting for %s: %v; the page shows:\n%s", what, err, value[string](b, "document.body.innerText"))
	}
	b.Logf("%s: visible after %d ms", what, took.Milliseconds())
	return took
}

// show navigates to the view with the given URL fragment.
func (b *browser) show(hash string) {
	b.Helper()
	b.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf("location.hash = %q", hash)))
}

// click waits for an element that matches the selector and contains content, and clicks it.
func (b *browser) click(selector, content string) {
	b.Helper()
	find := fmt.Sprintf("[...document.querySelectorAll(%q)].find(e => e.textContent.includes(%q))", selector, content)
	b.await(time.Now(), content, "(e => (e?.click(), !!e))("+find+")")
}

// run runs statements in the page.
func (b *browser) run(script string) {
	b.Helper()
	b.do(chromedp.Evaluate[chromedp.Void](script))
}

// expect fails the test unless an expression is true in the page now.
func (b *browser) expect(what, expression string) {
	b.Helper()
	if !value[bool](b, "!!("+expression+")") {
		b.Errorf("want %s, but the page shows:\n%s", what, value[string](b, "document.body.innerText"))
	}
}

// filter types content into the search field that matches the selector.
func (b *browser) filter(selector, content string) {
	b.Helper()
	b.do(chromedp.Evaluate[chromedp.Void](fmt.Sprintf(`(e => { e.value = %q; e.dispatchEvent(new Event("input")) })(document.querySelector(%q))`, content, selector)))
}

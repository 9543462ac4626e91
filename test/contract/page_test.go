package contract

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// bundlers maps each bundler's name to a function that builds the shop's page into the project's dist directory.
var bundlers = map[string]func(t *testing.T, project string){
	"vite": func(t *testing.T, project string) {
		t.Helper()
		out := run(t, project, installed(t, ".bin/vite"), "build")
		if strings.Contains(out, "externalized") {
			t.Errorf("the bundle refers to modules of Node.js:\n%s", out)
		}
	},
	"esbuild": func(t *testing.T, project string) {
		t.Helper()
		run(t, project, installed(t, ".bin/esbuild"), "--bundle", "--format=esm", "--loader:.html=copy", "--outdir=dist", "page.js", "index.html")
	},
}

// The shop's page builds from the archive of the package, without shims for Node.js and without Autobahn.
func TestBundlers(t *testing.T) {
	t.Parallel()
	project := javascriptProject(t, shopSource+"/page")
	must.Succeed(t, os.RemoveAll(filepath.Join(project, "node_modules", "autobahn")))
	must.Succeed(t, os.RemoveAll(filepath.Join(project, "node_modules", "ws")))
	for _, bundle := range bundlers {
		bundle(t, project)
	}
}

// page is a web page that is open in Chromium.
type page struct {
	t   *testing.T
	ctx context.Context
}

// openPage builds the page for the given routers, serves it from their host, and waits until its stream is open.
func (f *fixture) openPage(bundler string, routers ...int) *page {
	t := f.t
	t.Helper()
	var ports []string
	for _, i := range routers {
		_, port, err := net.SplitHostPort(f.replicas[i].Address)
		must.Succeed(t, err)
		ports = append(ports, port)
	}
	project := javascriptProject(t, shopSource+"/page")
	script := filepath.Join(project, "page.js")
	source, err := os.ReadFile(script)
	must.Succeed(t, err)
	source = bytes.Replace(source, []byte("8080, 8090, 8100"), []byte(strings.Join(ports, ", ")), 1)
	// Make the page try its addresses in order, so that the test knows which router the page uses.
	source = bytes.Replace(source, []byte("new Service({"), []byte("new Service({ spread: false,"), 1)
	must.Succeed(t, os.WriteFile(script, source, 0o600))
	bundlers[bundler](t, project)
	p := f.browse(project, "")
	testwait.Poll(t, patience, pollInterval, "the page's stream", func() bool { return strings.Contains(p.texts("#totals")[0], "orders so far") })
	return p
}

// browse serves the folder dist of a project from the routers' host, and opens it with a query.
func (f *fixture) browse(project, query string) *page {
	f.t.Helper()
	return openBrowser(f.t, f.serveHTTP(http.FileServer(http.Dir(filepath.Join(project, "dist"))))+"/?"+query)
}

// serveHTTP serves a site from the routers' host, and returns its URL.
func (f *fixture) serveHTTP(site http.Handler) string {
	t := f.t
	t.Helper()
	server := httptest.NewUnstartedServer(site)
	must.Succeed(t, server.Listener.Close())
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", net.JoinHostPort(f.ip, "0"))
	must.Succeed(t, err)
	server.Listener = listener
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

// openBrowser opens a URL in a new Chromium, which has its own cookies.
func openBrowser(t *testing.T, url string) *page {
	t.Helper()
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(cmp.Or(os.Getenv("CHROMIUM"), "chromium")),
		chromedp.StartTimeout(patience), chromedp.Flag("disable-gpu", true))
	if os.Geteuid() == 0 {
		options = append(options, chromedp.NoSandbox)
	}
	allocated, stop := chromedp.NewExecAllocator(context.Background(), options...)
	t.Cleanup(stop)
	ctx, closeWindow := chromedp.NewContext(allocated)
	t.Cleanup(closeWindow)
	must.Succeed(t, chromedp.Do(ctx, chromedp.Navigate(url)))
	return &page{t: t, ctx: ctx}
}

func (p *page) texts(selector string) []string {
	p.t.Helper()
	texts, err := chromedp.Run(p.ctx, chromedp.Evaluate[[]string](fmt.Sprintf("[...document.querySelectorAll(%q)].map(e => e.textContent)", selector)))
	must.Succeed(p.t, err)
	return texts
}

func (p *page) click(action string) {
	p.t.Helper()
	must.Succeed(p.t, chromedp.Do(p.ctx, chromedp.Evaluate[chromedp.Void](fmt.Sprintf("document.querySelector('[value=%s]').click()", action))))
}

// fill sets the value of a form's field.
func (p *page) fill(name, value string) {
	p.t.Helper()
	must.Succeed(p.t, chromedp.Do(p.ctx, chromedp.Evaluate[chromedp.Void](fmt.Sprintf("void (document.querySelector('[name=%s]').value = %q)", name, value))))
}

// awaitTexts waits until the elements of a selector have exactly these texts.
func (p *page) awaitTexts(selector string, texts ...string) {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, fmt.Sprintf("%s to show %q", selector, texts), func() bool { return slices.Equal(p.texts(selector), texts) })
}

// answers waits for the answers to a number of clicks, and fails the test for each error among them.
func (p *page) answers(clicks int) []string {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, "the answers", func() bool { return len(p.texts("#answers li")) >= clicks })
	answers := p.texts("#answers li")
	for _, answer := range answers {
		if strings.HasPrefix(answer, "failed") {
			p.t.Errorf("the page shows %q, want a successful call", answer)
		}
	}
	return answers
}

// The shop's page works in Chromium. These tests need LEVEL=long, because the page uses the client's default timeouts, which
// a busy machine can exceed.
func TestShopPage(t *testing.T) {
	testrun.Need(t, testrun.Long)
	// The services stay at router 2, so that only the page's own connection is under test.
	open := func(t *testing.T, bundler string) (*fixture, *page) {
		t.Helper()
		f := newFixture(t)
		f.start(setup{routers: 3, shop: true, configure: func(c *v1alpha1.RouterConfiguration) { c.DrainTimeout = nil }})
		f.openShop(2, *pythonOldest, "-B")
		return f, f.openPage(bundler, 0, 1)
	}
	t.Run("Rollout", func(t *testing.T) {
		f, p := open(t, "vite")
		pageThroughRollout(t, f, p)
	})
	t.Run("Attributes", func(t *testing.T) {
		f, p := open(t, "esbuild")
		_, env := javascript(t, newestModules)
		front := startProcess(t, "front", []string{"node", shopSource + "/front/front.js"}, append(env, f.settings("front")...)...)
		testwait.Poll(t, patience, pollInterval, "the front", func() bool { return strings.Contains(front.log(), "ready (procedures: 1") })
		const denied = "failed: wamp.error.authentication_denied"
		p.fill("customer", "bob")
		p.fill("ticket", "demo-ticket-of-ann")
		p.click("discount")
		p.awaitTexts("#answers li", denied)
		p.fill("ticket", "demo-ticket-of-bob")
		p.click("discount")
		p.awaitTexts("#answers li", "bob of globex gets 5 % off", denied)
	})
	t.Run("FrozenRouter", func(t *testing.T) {
		f, p := open(t, "esbuild")
		must.Succeed(t, f.routers[0].Signal(syscall.SIGSTOP))
		frozen := time.Now()
		p.click("price")
		p.answers(1)
		t.Logf("the call was answered %v after the router froze", time.Since(frozen).Round(time.Millisecond))
	})
}

// pageThroughRollout restarts the page's router three times. No call fails, and each order's event arrives once.
func pageThroughRollout(t *testing.T, f *fixture, p *page) {
	t.Helper()
	// Limit the rate of clicks, because the page keeps only 1,000 lines and each order adds three events.
	const pause = 400 * time.Millisecond
	clicks := 0
	during := func(step func() error) {
		result := make(chan error, 1)
		go func() { result <- step() }()
		for len(result) == 0 {
			p.click([]string{"order", "price"}[clicks%2])
			clicks++
			time.Sleep(pause)
		}
		must.Succeed(t, <-result)
	}
	for _, i := range []int{0, 1, 0} {
		during(func() error { return f.routers[i].Terminate(patience) })
		f.startRouter(i)
		during(func() error { return f.awaitReady(i) })
	}
	var want []string
	for _, answer := range p.answers(clicks) {
		if words := strings.Fields(answer); words[0] == "ordered" {
			want = append(want, "com.shop.news.placed "+words[1]+" chair")
		}
	}
	var placed []string
	testwait.Poll(t, patience, pollInterval, "the events", func() bool {
		placed = slices.DeleteFunc(p.texts("#news li"), func(line string) bool {
			return !strings.HasPrefix(line, "com.shop.news.placed") && line != "news may be missing"
		})
		return len(placed) >= len(want)
	})
	slices.Sort(placed)
	slices.Sort(want)
	if !slices.Equal(placed, want) {
		t.Errorf("the page shows the events\n%s\nand has ordered\n%s", strings.Join(placed, "\n"), strings.Join(want, "\n"))
	}
	t.Logf("%d clicks and %d orders", clicks, len(want))
}

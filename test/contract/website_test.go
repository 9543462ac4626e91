package contract

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// cookieRecipe is the code that the manual prints for a Django site.
type cookieRecipe struct{ realm, authenticator, views, page string }

func readCookieRecipe(t *testing.T) cookieRecipe {
	t.Helper()
	read := func(name string) string {
		content, err := os.ReadFile(filepath.Join("../../examples/guides/session-cookies", name))
		must.Succeed(t, err)
		return string(content)
	}
	return cookieRecipe{realm: read("realm.yaml"), authenticator: read("authenticator.py"), views: read("views.py"), page: read("page.js")}
}

// pageProbes is appended to the manual's script. It shows when the page is ready, and also subscribes to the other tenant's events.
const pageProbes = `
service.ready().then(() => show('ready', 'state'));
const curious = new Service({ realm: 'site' });
const other = document.body.dataset.tenant === 'acme' ? 'globex' : 'acme';
curious.subscribe('shop.' + other + '.orders', ([order]) => show(order, 'foreign'));
curious.subscribe('shop.', ([order]) => show(order, 'foreign'), { match: 'prefix' });
curious.start();
`

// website is a Django site and three routers behind one address.
type website struct {
	*fixture
	url string
	// entry is the index of the router to which new browser connections are forwarded.
	entry atomic.Int32
}

func startWebsite(t *testing.T, recipe cookieRecipe) *website {
	t.Helper()
	s := &website{fixture: newFixture(t)}
	const secret = "---\n{apiVersion: v1, kind: Secret, metadata: {name: site}, stringData: {ticket: of-django}}\n---\n"
	s.start(setup{
		routers: 3, documents: secret + strings.Replace(recipe.realm, "{name: demo}", "{name: contract}", 1),
		configure: func(c *v1alpha1.RouterConfiguration) { c.DrainTimeout = nil },
	})
	scripts := javascriptProject(t, t.TempDir())
	must.Succeed(t, os.WriteFile(filepath.Join(scripts, "page.js"), []byte(recipe.page+pageProbes), 0o600))
	run(t, scripts, installed(t, ".bin/esbuild"), "--bundle", "--format=esm", "--outdir=dist", "page.js")

	proxy := func(host string) http.Handler {
		return httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: host})
	}
	routes := http.NewServeMux()
	routes.Handle("/", proxy(s.startDjango(recipe)))
	routes.Handle("/dist/", http.FileServer(http.Dir(scripts)))
	routes.HandleFunc("/ws", func(w http.ResponseWriter, r *http.Request) {
		proxy(s.replicas[s.entry.Load()].Address).ServeHTTP(w, r)
	})
	s.url = s.serveHTTP(routes)
	return s
}

// startDjango starts the authenticator and the web server, and returns the server's address.
func (s *website) startDjango(recipe cookieRecipe) string {
	t := s.t
	t.Helper()
	project, interpreter := pythonProject(t, "website")
	must.Succeed(t, os.WriteFile(filepath.Join(project, "authenticator.py"), []byte(recipe.authenticator), 0o600))
	must.Succeed(t, os.WriteFile(filepath.Join(project, "views.py"), []byte(recipe.views), 0o600))
	env := []string{"DJANGO_SETTINGS_MODULE=settings", "WAMP_TICKET_FILE=" + s.write("ticket", "of-django")}
	start := func(name string, args ...string) *process {
		return startProcess(t, name, append([]string{interpreter}, args...), append(s.settings(name), env...)...)
	}
	if start("prepare", filepath.Join(project, "prepare.py")).exitCode() != 0 {
		t.Fatal("the database was not created")
	}
	authenticator := start("authenticator", filepath.Join(project, "authenticator.py"))
	// Use uvicorn, because it forks no worker process that could outlive a failed test.
	server := start("site", "-m", "uvicorn", "--app-dir", project, "--host", s.ip, "--port=0", "--factory", "django.core.asgi:get_asgi_application")
	listening := regexp.MustCompile(`running on http://\S+:(\d+)`)
	testwait.Poll(t, patience, pollInterval, "the site and its authenticator", func() bool {
		if !server.Running() || !authenticator.Running() {
			t.Fatal("the site or its authenticator exited during startup")
		}
		return listening.MatchString(server.log()) && strings.Contains(authenticator.log(), "ready (procedures: 1")
	})
	return net.JoinHostPort(s.ip, listening.FindStringSubmatch(server.log())[1])
}

// visitor is a user of the Django site, with a separate browser and a record of the orders placed.
type visitor struct {
	*page
	name    string
	ordered []string
}

func (s *website) visit(name string) *visitor {
	s.t.Helper()
	v := &visitor{page: openBrowser(s.t, s.url), name: name}
	v.fill("username", name)
	v.fill("password", "password of "+name)
	v.click("login")
	v.awaitHeading(name)
	v.awaitTexts("#state li", "ready")
	return v
}

// awaitHeading waits until the page has the given heading. It ignores script errors, which occur while the browser navigates.
func (v *visitor) awaitHeading(heading string) {
	v.t.Helper()
	testwait.Poll(v.t, patience, pollInterval, "the page "+heading, func() bool {
		got, err := chromedp.Run(v.ctx, chromedp.Evaluate[string]("document.querySelector('h1').textContent"))
		return err == nil && got == heading
	})
}

// order places an order, and waits for the site's answer.
func (v *visitor) order() {
	v.t.Helper()
	order := fmt.Sprint(v.name, len(v.ordered))
	v.ordered = append(v.ordered, order)
	v.fill("order", order)
	v.click("order")
	testwait.Poll(v.t, patience, pollInterval, "the site's answer", func() bool { return len(v.texts("#statuses li")) == len(v.ordered) })
	if status := v.texts("#statuses li:last-child")[0]; status != "200" {
		v.t.Fatalf("the order %s has the status %s, want 200", order, status)
	}
}

// expectOwnOrders checks that the page has got each of its tenant's events once, and no others.
func (v *visitor) expectOwnOrders() {
	v.t.Helper()
	testwait.Poll(v.t, patience, pollInterval, "the last order", func() bool { return slices.Contains(v.texts("#orders li"), v.ordered[len(v.ordered)-1]) })
	if got := v.texts("#orders li, #foreign li"); !slices.Equal(got, v.ordered) {
		v.t.Fatalf("%s sees %q, and has ordered %q", v.name, got, v.ordered)
	}
}

// Two users of two tenants log in to the manual's Django site. Each page gets only its tenant's events through a rollout
// of the routers, until its user logs out.
func TestTenantsOfADjangoSite(t *testing.T) {
	recipe := readCookieRecipe(t)
	testrun.Need(t, testrun.Long)
	s := startWebsite(t, recipe)
	ann := s.visit("ann")
	bob := s.visit("bob")
	during := func(step func() error) {
		result := make(chan error, 1)
		go func() { result <- step() }()
		for over := false; !over; time.Sleep(100 * time.Millisecond) {
			over = len(result) > 0
			ann.order()
			bob.order()
		}
		must.Succeed(t, <-result)
	}
	// Direct the pages to the next router each time, so that every restart hits their connections.
	for i := range s.routers {
		s.entry.Store(int32((i + 1) % len(s.routers)))
		during(func() error { return s.routers[i].Terminate(patience) })
		s.startRouter(i)
		during(func() error { return s.awaitReady(i) })
		ann.expectOwnOrders()
		bob.expectOwnOrders()
	}
	t.Logf("each page got its %d events", len(ann.ordered))

	// The page returns to the login form only once its WAMP session has ended and its next login is refused.
	key := ann.sessionKey()
	s.expectLogin(key, nil)
	ann.click("logout")
	ann.awaitHeading("Log in")
	s.expectLogin(key, client.ErrAuthenticationDenied)
	bob.order()
	bob.expectOwnOrders()
	bob.click("logout")
	bob.awaitHeading("Log in")
}

func (v *visitor) sessionKey() string { return v.texts("#key")[0] }

// expectLogin checks the result of a log-in with a copy of a session cookie.
func (s *website) expectLogin(key string, want error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	c, err := client.Dial(ctx, client.Config{Addresses: []string{s.address(0)}, Realm: "site", Login: client.Ticket("copy", key)})
	if err == nil {
		c.Close()
	}
	if !errors.Is(err, want) {
		s.t.Errorf("a log-in with the session's key: got %v, want %v", err, want)
	}
}

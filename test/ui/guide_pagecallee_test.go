package ui

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// The draft page of docs/browser.md answers the backend's call. It cannot register below the name of another user.
func TestBrowserGuideRegistersAProcedure(t *testing.T) {
	t.Parallel()
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 1, Listen: "127.0.0.1:0", Documents: []string{chatSource + "/realm.yaml"},
		Logger: slog.New(slog.DiscardHandler),
	})
	must.Succeed(t, err)
	defer dev.Close()
	must.Succeed(t, dev.Ready(t.Context()))
	address := dev.Routers[0].Address()
	startChatBackend(t, address)
	backend, err := client.Dial(t.Context(), client.Config{
		Addresses: []string{"ws://" + address + "/ws"}, Realm: "realm1", Login: client.Ticket("backend", "demo-ticket"),
	})
	must.Succeed(t, err)
	defer backend.Close()

	site := serveChatAndDraft(t, address)
	b := open(t, 800, 600)
	awaitText := func(text string) {
		t.Helper()
		b.await(time.Now(), text, fmt.Sprintf("document.body.innerText.includes(%q)", text))
	}
	b.do(chromedp.Navigate(site))
	awaitText("Log in")
	b.filter("[name=user]", "ann")
	b.filter("[name=password]", "sesame")
	b.click("button", "Log in")
	awaitText("Send")

	b.do(chromedp.Navigate(site + "/draft/"))
	awaitText("ready")
	result, err := backend.Call(t.Context(), "user.ann.draft")
	must.Succeed(t, err)
	var draft string
	must.Succeed(t, result.Decode(&draft))
	if draft != "Dear Bob" {
		t.Errorf("the page answered %q, want %q", draft, "Dear Bob")
	}

	value[string](b, "sessionStorage.user = 'bob'")
	b.do(chromedp.Navigate(site + "/draft/"))
	awaitText("ready")
	if _, err := backend.Call(t.Context(), "user.bob.draft"); !errors.Is(err, client.ErrNoSuchProcedure) {
		t.Errorf("calling the procedure that Ann's page tried to register for Bob returned %v, want %v", err, client.ErrNoSuchProcedure)
	}
}

// serveChatAndDraft bundles both pages of the example for the router at address, and returns the URL of the site. The pages
// need the same origin to share their sessionStorage.
func serveChatAndDraft(t *testing.T, address string) string {
	t.Helper()
	_, port, err := net.SplitHostPort(address)
	must.Succeed(t, err)
	// A starved machine can exceed the default silenceTimeout.
	adapt := strings.NewReplacer(":8080", ":"+port, "Service({ address", "Service({ silenceTimeout: 300000, address")
	bundles := t.TempDir()
	must.Succeed(t, os.Mkdir(filepath.Join(bundles, "draft"), 0o700))
	files := http.NewServeMux()
	files.Handle("/", http.FileServer(http.Dir(chatSource)))
	for _, name := range []string{"page.js", "draft/page.js"} {
		bundler := chatCommand(t, "../../../clients/node_modules/.bin/esbuild", "--bundle", "--format=esm", name)
		bundler.Stderr = t.Output()
		script, err := bundler.Output()
		must.Succeed(t, err)
		must.Succeed(t, os.WriteFile(filepath.Join(bundles, name), []byte(adapt.Replace(string(script))), 0o600))
		files.Handle("/"+name, http.FileServer(http.Dir(bundles)))
	}
	server := httptest.NewServer(files)
	t.Cleanup(server.Close)
	return server.URL
}

package ui

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// The page of examples/browser calls the service and shows its event.
func TestBrowserExample(t *testing.T) {
	t.Parallel()
	dev, err := router.StartDev(router.DevConfig{Replicas: 1, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler)})
	must.Succeed(t, err)
	defer dev.Close()
	must.Succeed(t, dev.Ready(t.Context()))
	address := dev.Routers[0].Address()
	service, err := client.Dial(t.Context(), client.Config{Addresses: []string{"ws://" + address}, Realm: "realm1"})
	must.Succeed(t, err)
	defer service.Close()
	_, err = service.Register(t.Context(), "com.example.greet", func(ctx context.Context, call *client.Invocation) (any, error) {
		return "Hello <b>", service.Publish(ctx, "com.example.greeting", call.Args()[0], "one")
	})
	must.Succeed(t, err)

	page, err := os.ReadFile("../../examples/browser/index.html")
	must.Succeed(t, err)
	_, port, err := net.SplitHostPort(address)
	must.Succeed(t, err)
	files := http.NewServeMux()
	files.Handle("/node_modules/", http.FileServer(http.Dir("../interop/wampy")))
	files.HandleFunc("/{$}", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write(bytes.Replace(page, []byte(":8080"), []byte(":"+port), 1))
	})
	server := httptest.NewServer(files)
	defer server.Close()

	b := open(t, 800, 600)
	b.do(chromedp.Navigate(server.URL))
	b.await(time.Now(), "the result and the event", `['Hello <b>', 'one greets world'].every((text) => document.querySelector('pre').textContent.includes(text))`)
}

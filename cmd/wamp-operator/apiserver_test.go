package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/rest"

	"github.com/wamp-operator/wamp-operator/internal/testing/testport"
)

// An operator that starts while the API server is down waits for it, and is live but not ready meanwhile. Afterward it releases
// the probe port to the manager.
func TestWaitForAPIServer(t *testing.T) {
	var there atomic.Bool
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !there.Load() {
			http.Error(w, "not yet", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"major":"1","minor":"36"}`)
	}))
	defer api.Close()
	probes := freeAddress(t)

	waited := make(chan error, 1)
	go func() { waited <- waitForAPIServer(t.Context(), logr.Discard(), &rest.Config{Host: api.URL}, probes) }()
	get := func(path string) (status int, body string) {
		for range 3000 {
			response, err := http.Get("http://" + probes + path)
			if err == nil {
				defer func() { _ = response.Body.Close() }()
				text, _ := io.ReadAll(response.Body)
				return response.StatusCode, string(text)
			}
			<-time.After(20 * time.Millisecond) // the probe server is not listening yet
		}
		t.Fatalf("the probe server does not answer %s", path)
		return 0, ""
	}
	if status, _ := get("/healthz"); status != http.StatusOK {
		t.Errorf("/healthz = %d, want 200 so that the kubelet does not restart a waiting operator", status)
	}
	if status, body := get("/readyz"); status != http.StatusServiceUnavailable || !strings.Contains(body, "API server") {
		t.Errorf("/readyz = %d %q, want 503 and a message about the API server", status, body)
	}
	select {
	case err := <-waited:
		t.Fatalf("waitForAPIServer returned %v while the API server was down, want it to wait", err)
	default:
	}
	there.Store(true)
	if err := <-waited; err != nil {
		t.Fatal(err)
	}
	again, err := net.Listen("tcp", probes)
	if err != nil {
		t.Fatalf("the port of the probes is not free for the manager: %v", err)
	}
	_ = again.Close()
	if err := waitForAPIServer(t.Context(), logr.Discard(), &rest.Config{Host: api.URL}, "no address"); err != nil {
		t.Errorf("waitForAPIServer with a running API server = %v, want nil", err)
	}
	there.Store(false)
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if err := waitForAPIServer(over, logr.Discard(), &rest.Config{Host: api.URL}, probes); !errors.Is(err, context.Canceled) {
		t.Errorf("waitForAPIServer with a canceled context = %v, want context.Canceled", err)
	}
}

// freeAddress reserves an address of the loopback interface.
func freeAddress(t *testing.T) string {
	t.Helper()
	port, err := testport.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("127.0.0.1:%d", port)
}

package e2e

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

// hostAddress is this machine's end of the link into the network of hack/kube.
const hostAddress = "198.18.0.1"

// serverForPods returns an unstarted server that pods can reach.
func serverForPods(t *testing.T, ctx context.Context, handler http.Handler) *httptest.Server {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(hostAddress, "0"))
	must.Succeed(t, err)
	return &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}}
}

// requestPod sends a request to port 8080 of a pod, without a proxy, and returns the body of a
// successful response.
func requestPod(t *testing.T, ctx context.Context, method, podIP, path, body string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+clientPort(podIP)+path, strings.NewReader(body))
	must.Succeed(t, err)
	client := http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Do(request)
	must.Succeed(t, err)
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	must.Succeed(t, err)
	if response.StatusCode/100 != 2 {
		t.Fatalf("%s %s returned %s with the body %s, want a 2xx status", method, request.URL, response.Status, text)
	}
	return strings.TrimSpace(string(text))
}

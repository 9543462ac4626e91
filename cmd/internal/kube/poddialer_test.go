package kube

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// kubelet fakes an API server that supports port forwarding over SPDY but not over WebSockets, and the pod behind it. It
// answers HTTP requests, or reports complaint as an error.
type kubelet struct {
	complaint string
	mu        sync.Mutex
	paths     []string
	port      string
}

func (k *kubelet) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	k.mu.Lock()
	k.paths = append(k.paths, r.Method+" "+r.URL.Path)
	k.mu.Unlock()
	if r.Header.Get("Upgrade") == "websocket" {
		http.Error(w, "no such upgrade", http.StatusBadRequest)
		return
	}
	if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
		return
	}
	streams := make(chan httpstream.Stream, 2)
	connection := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(s httpstream.Stream, _ <-chan struct{}) error {
		streams <- s
		return nil
	})
	if connection == nil {
		return
	}
	defer func() { _ = connection.Close() }()
	complaints, data := <-streams, <-streams
	if complaints.Headers().Get(corev1.StreamType) != corev1.StreamTypeError {
		complaints, data = data, complaints
	}
	k.mu.Lock()
	k.port = data.Headers().Get(corev1.PortHeader)
	k.mu.Unlock()
	if k.complaint != "" {
		_, _ = io.WriteString(complaints, k.complaint)
		_ = complaints.Close()
		_ = data.Close()
		<-connection.CloseChan()
		return
	}
	buffer := make([]byte, 4096)
	for {
		if _, err := data.Read(buffer); err != nil {
			return
		}
		_, _ = io.WriteString(data, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello")
	}
}

func dialer(t *testing.T, handler http.Handler) PodDialer {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return PodDialer{Config: &rest.Config{Host: server.URL}}
}

func get(t *testing.T, d PodDialer) (string, error) {
	t.Helper()
	c, err := d.Dial(t.Context(), "shop", "demo-0", 9090)
	if err != nil {
		return "", err
	}
	defer c.Close()
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: demo-0\r\n\r\n"); err != nil {
		return "", err
	}
	buffer := make([]byte, 4096)
	n, err := c.Read(buffer)
	return string(buffer[:n]), err
}

// A tunnel carries data in both directions, and falls back to SPDY if the API server lacks WebSockets.
func TestConnectionToAPod(t *testing.T) {
	k := &kubelet{}
	answer, err := get(t, dialer(t, k))
	if err != nil || !strings.HasSuffix(answer, "hello") {
		t.Errorf("response = %q (error: %v), want it to end in hello", answer, err)
	}
	if want := "POST /api/v1/namespaces/shop/pods/demo-0/portforward"; k.paths[len(k.paths)-1] != want || k.port != "9090" {
		t.Errorf("%v to port %s, want %s to 9090", k.paths, k.port, want)
	}
}

// The user sees the kubelet's error instead of an unexpected end of the stream.
func TestKubeletComplains(t *testing.T) {
	_, err := get(t, dialer(t, &kubelet{complaint: "dial tcp4 127.0.0.1:9090: connect: connection refused"}))
	if err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("error = %v, want connection refused", err)
	}
}

// A connection from WithDeadlines passes on the same data and errors, and honors its deadlines.
func TestDeadlines(t *testing.T) {
	dial := func(k *kubelet) net.Conn {
		c, err := dialer(t, k).Dial(t.Context(), "shop", "demo-0", 8080)
		if err != nil {
			t.Fatal(err)
		}
		return WithDeadlines(c)
	}
	buffer := make([]byte, 4096)
	c := dial(&kubelet{})
	defer c.Close()
	if _, err := io.WriteString(c, "GET / HTTP/1.1\r\nHost: demo-0\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if n, err := c.Read(buffer); err != nil || !strings.HasSuffix(string(buffer[:n]), "hello") {
		t.Errorf("Read = %q, %v; want a response that ends in hello", buffer[:n], err)
	}
	if err := c.SetReadDeadline(time.Now().Add(10 * time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Read(buffer); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("Read after the deadline = %v, want os.ErrDeadlineExceeded", err)
	}
	refused := dial(&kubelet{complaint: "connection refused"})
	defer refused.Close()
	if _, err := refused.Read(buffer); err == nil || !strings.Contains(err.Error(), "connection refused") {
		t.Errorf("Read = %v, want the kubelet's error, connection refused", err)
	}
}

// A user who may not forward ports gets the API server's Forbidden message.
func TestForwardingIsForbidden(t *testing.T) {
	_, err := get(t, dialer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"Forbidden","code":403,"message":"you may not create pods/portforward"}`)
	})))
	if err == nil || !strings.Contains(err.Error(), "you may not create pods/portforward") {
		t.Errorf("error = %v, want the API server's message about pods/portforward", err)
	}
}

// Dial stops waiting for a silent API server when its context ends.
func TestNobodyAnswers(t *testing.T) {
	release := make(chan struct{})
	d := dialer(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { <-release }))
	defer close(release)
	late := errors.New("too late")
	ctx, cancel := context.WithTimeoutCause(t.Context(), 50*time.Millisecond, late)
	defer cancel()
	if _, err := d.Dial(ctx, "shop", "demo-0", 9090); !errors.Is(err, late) {
		t.Errorf("Dial = %v, want %v", err, late)
	}
}

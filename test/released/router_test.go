package released

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"log/slog"
	"math/big"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
)

const realm = `apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata:
  name: realm1
spec:
  clusterRef: {name: released}
  realm: realm1
  anonymous: {role: guest}
  http: {}
  roles:
  - name: guest
    permissions: [{uri: com., match: prefix, allow: [call]}]
`

var insecure = &tls.Config{InsecureSkipVerify: true}

// startRouter starts a router on loopback with every feature that adds metrics or routes, and waits until it is ready.
func startRouter(t *testing.T) *router.Router {
	folder := t.TempDir()
	documents := filepath.Join(folder, "documents.yaml")
	if err := os.WriteFile(documents, []byte(realm), 0o600); err != nil {
		t.Fatal(err)
	}
	configuration := &v1alpha1.RouterConfiguration{
		Listen: "127.0.0.1:0", Admin: v1alpha1.RouterAdmin{Listen: "127.0.0.1:0"},
		TLS: certificate(t, folder), LongPoll: &v1alpha1.RouterLongPoll{}, Documents: []string{documents},
	}
	config.DefaultRouter(configuration)
	r, err := router.Start(router.Config{Configuration: configuration, Version: "VERSION", Pprof: true, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- r.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	for range 300 {
		if len(r.Missing()) == 0 {
			return r
		}
		<-time.After(100 * time.Millisecond)
	}
	t.Fatalf("the router is not ready: %v", r.Missing())
	return nil
}

func certificate(t *testing.T, folder string) *v1alpha1.RouterTLS {
	template := &x509.Certificate{SerialNumber: big.NewInt(1), DNSNames: []string{"localhost"}, NotAfter: time.Now().Add(time.Hour)}
	signed := testcert.SelfSigned(template)
	files := &v1alpha1.RouterTLS{CertFile: filepath.Join(folder, "tls.crt"), KeyFile: filepath.Join(folder, "tls.key")}
	must.Succeed(t, os.WriteFile(files.CertFile, signed.PEM(), 0o600))
	must.Succeed(t, os.WriteFile(files.KeyFile, signed.KeyPEM(), 0o600))
	return files
}

// join joins realm1 over RawSocket, and leaves it when the test ends.
func join(t *testing.T, address string) {
	client, err := tls.Dial("tcp", address, insecure)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	hello := `[1,"realm1",{"roles":{"caller":{}}}]`
	_, err = fmt.Fprintf(client, "\x7f\xf1\x00\x00\x00\x00\x00%c%s", len(hello), hello)
	if err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, 4+4+2)
	if _, err := io.ReadFull(client, answer); err != nil || string(answer[8:]) != "[2" {
		t.Fatalf("the answer to HELLO is %q (error: %v), want WELCOME", answer, err)
	}
}

var (
	metricType  = regexp.MustCompile(`^# TYPE (wamp_\S+) (\S+)$`)
	metricLabel = regexp.MustCompile(`(\w+)="(?:[^"\\]|\\.)*"`)
)

// routerMetrics returns the metrics that a router serves, with their type and labels.
func routerMetrics(t *testing.T) (all []string) {
	r := startRouter(t)
	join(t, r.Address())
	response, err := http.Get("http://" + r.AdminAddress() + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = response.Body.Close() }()
	kind := ""
	for scanner := bufio.NewScanner(response.Body); scanner.Scan(); {
		line := scanner.Text()
		if found := metricType.FindStringSubmatch(line); found != nil {
			kind = found[2]
		}
		if !strings.HasPrefix(line, "wamp_") {
			continue
		}
		var labels []string
		for _, found := range metricLabel.FindAllStringSubmatch(line, -1) {
			labels = append(labels, found[1])
		}
		name := line[:strings.IndexAny(line, "{ ")]
		all = append(all, metric(name, kind, labels))
	}
	return all
}

func metric(name, kind string, labels []string) string {
	slices.Sort(labels)
	return fmt.Sprintf("%s %s {%s}", name, kind, strings.Join(labels, ","))
}

// requests lists the HTTP requests whose statuses are recorded. A release that adds routes adds them here.
var requests = []struct{ port, method, path, upgrade string }{
	{port: "client", method: "GET", path: "/"},
	{port: "client", method: "GET", path: "/ws"},
	{port: "client", method: "GET", path: "/ws", upgrade: "wamp.2.json"},
	{port: "client", method: "GET", path: "/ws", upgrade: "wamp.2.msgpack"},
	{port: "client", method: "GET", path: "/ws", upgrade: "wamp.2.cbor"},
	{port: "client", method: "GET", path: "/ws", upgrade: "wamp.2.json.batched"},
	{port: "client", method: "GET", path: "/any/other/path", upgrade: "wamp.2.json"},
	{port: "client", method: "POST", path: "/longpoll/open"},
	{port: "client", method: "OPTIONS", path: "/longpoll/open"},
	{port: "client", method: "POST", path: "/realm1/call"},
	{port: "client", method: "POST", path: "/realm1/publish"},
	{port: "client", method: "GET", path: "/realm1/events"},
	{port: "admin", method: "GET", path: "/healthz"},
	{port: "admin", method: "GET", path: "/readyz"},
	{port: "admin", method: "GET", path: "/metrics"},
	{port: "admin", method: "GET", path: "/v1/state"},
	{port: "admin", method: "GET", path: "/v1/links"},
	{port: "admin", method: "GET", path: "/v1/callees?realm=realm1&uri=com.example.add&match=exact"},
	{port: "admin", method: "GET", path: "/servingz"},
	{port: "admin", method: "GET", path: "/v1/load"},
	{port: "admin", method: "GET", path: "/v1/figures"},
	{port: "admin", method: "GET", path: "/v1/activity"},
	{port: "admin", method: "GET", path: "/v1/realms"},
	{port: "admin", method: "GET", path: "/v1/realm?realm=realm1"},
	{port: "admin", method: "GET", path: "/debug/pprof/"},
	{port: "admin", method: "GET", path: "/debug/pprof/cmdline"},
	{port: "admin", method: "GET", path: "/debug/pprof/symbol"},
}

// routes returns the status with which a router answers each of the requests.
func routes(t *testing.T) (all []string) {
	r := startRouter(t)
	client := &http.Client{Timeout: 20 * time.Second, Transport: &http.Transport{TLSClientConfig: insecure, DisableKeepAlives: true}}
	for _, request := range requests {
		address := "http://" + r.AdminAddress()
		body := ""
		if request.port == "client" {
			address = "https://" + r.Address()
		}
		if request.method == "POST" {
			body = `{"protocols": ["wamp.2.json"]}`
		}
		asked, err := http.NewRequestWithContext(t.Context(), request.method, address+request.path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		line := request.port + " " + request.method + " " + request.path
		if request.upgrade != "" {
			for name, value := range map[string]string{
				"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
				"Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA==", "Sec-WebSocket-Protocol": request.upgrade,
			} {
				asked.Header.Set(name, value)
			}
			line += " (WebSocket, " + request.upgrade + ")"
		}
		response, err := client.Do(asked)
		if err != nil {
			t.Fatalf("requesting %s: %v", line, err)
		}
		_ = response.Body.Close()
		all = append(all, fmt.Sprintf("%s: %d", line, response.StatusCode))
	}
	return all
}

package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

func TestOnlyTheOperatorsConfigurationOfAnotherNamespaceIsForeign(t *testing.T) {
	for _, test := range []struct {
		namespace, name, join string
		want                  bool
	}{
		{"copy", "shop/demo", "demo-headless.shop.svc", true},
		{"shop", "shop/demo", "demo-headless.shop.svc", false},
		{"", "shop/demo", "demo-headless.shop.svc", false},
		{"shop", "default/wamp", "wamp.shop.svc", false},
		{"shop", "default/wamp", "wamp", false},
		{"copy", "shop", "wamp.shop.svc", false},
	} {
		cfg := &v1alpha1.RouterConfiguration{Cluster: &v1alpha1.RouterClusterConfiguration{Name: test.name, Join: []string{test.join}}}
		if got := isOfOtherNamespace(cfg, test.namespace); got != test.want {
			t.Errorf("isOfOtherNamespace = %v for %+v", got, test)
		}
	}
}

// restoredRouter is a router in the namespace copy, with the configuration of the cluster shop/demo.
type restoredRouter struct {
	file, admin, clients, gossip string
}

// startRestoredRouter starts the router. It must end without an error when the test ends.
func startRestoredRouter(t *testing.T) *restoredRouter {
	t.Helper()
	t.Setenv("POD_NAMESPACE", "copy")
	r := &restoredRouter{admin: "127.0.0.1:" + freePort(t), clients: "127.0.0.1:" + freePort(t), gossip: "127.0.0.1:" + freePort(t)}
	r.file = file(t, "router.yaml", r.configuration(`cluster: {name: shop/demo, keyFile: key, join: [demo-headless.shop.svc], gossip: "`+r.gossip+`"}`))
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- run(ctx, io.Discard, "serve", "--config", r.file) }()
	t.Cleanup(func() {
		stop()
		must.Succeed(t, <-ended)
	})
	testwait.Until(t, time.Minute, "a live router", func() bool { return r.probe("/healthz") == "200 ok" })
	return r
}

func (r *restoredRouter) configuration(more string) string {
	return fmt.Sprintf("apiVersion: wamp-operator.io/v1alpha1\nkind: RouterConfiguration\nlisten: %q\nadmin: {listen: %q}\n%s\n", r.clients, r.admin, more)
}

// probe returns the status and the body of a response of the administration port, or the error.
func (r *restoredRouter) probe(path string) string {
	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	response, err := client.Get("http://" + r.admin + path)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	body, _ := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", strings.TrimSpace(string(body)))
}

func TestRestoredRouterWaitsAndSaysWhy(t *testing.T) {
	r := startRestoredRouter(t)
	const reason = "that of the cluster shop/demo, but this pod is in the namespace copy"
	for _, path := range []string{"/readyz", "/servingz"} {
		if got := r.probe(path); !strings.HasPrefix(got, "503 ") || !strings.Contains(got, reason) {
			t.Errorf("%s = %q, want 503 and %q", path, got, reason)
		}
	}
	for _, address := range []string{r.clients, r.gossip} {
		if conn, err := net.Dial("tcp", address); err == nil {
			_ = conn.Close()
			t.Errorf("%s is open, want only the administration port", address)
		}
	}
}

func TestRestoredRouterStartsWithTheRewrittenConfiguration(t *testing.T) {
	r := startRestoredRouter(t)
	rewritten := file(t, "router.yaml", r.configuration(fmt.Sprintf("documents: [%q]", file(t, "realm.yaml", realm))))
	must.Succeed(t, os.Rename(rewritten, r.file))
	testwait.Until(t, time.Minute, "a ready router", func() bool { return r.probe("/readyz") == "200 ok" })
}

package main

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
)

// The ui command serves a page about the WampCluster at the address that it prints, until it is interrupted.
func TestUI(t *testing.T) {
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 1, Listen: "127.0.0.1:0", Logger: slog.New(slog.DiscardHandler),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Cluster.Replica = "demo-0" }, // the name of its pod
	})
	if err != nil {
		t.Fatal(err)
	}
	defer dev.Close()
	if err := dev.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	p := newFakePlugin(t, interceptor.Funcs{})
	connect := p.connect
	p.connect = func(p *plugin) (*kubeSession, error) {
		s, err := connect(p)
		s.Dial = func(ctx context.Context, _, _ string, _ int) (net.Conn, error) {
			return (&net.Dialer{}).DialContext(ctx, "tcp", dev.Routers[0].AdminAddress())
		}
		return s, err
	}

	ctx, interrupt := context.WithTimeout(t.Context(), time.Minute)
	defer interrupt()
	printed, out := io.Pipe()
	ended := make(chan error, 1)
	go func() {
		root := command(p)
		root.SetOut(out)
		root.SetArgs([]string{"ui", "--browser=false"})
		err := root.ExecuteContext(ctx)
		_ = out.CloseWithError(io.EOF)
		ended <- err
	}()
	address, err := bufio.NewReader(printed).ReadString('\n')
	if err != nil {
		t.Fatalf("ui printed no address, and returned %v", <-ended)
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSpace(address)+"events", nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	missing := []string{`"name":"shop/demo"`, `"state":"ready"`, `"declared":"shop/subtract"`}
	lines := bufio.NewScanner(response.Body)
	for len(missing) > 0 && lines.Scan() {
		for len(missing) > 0 && strings.Contains(lines.Text(), missing[0]) {
			missing = missing[1:]
		}
	}
	if len(missing) > 0 {
		t.Errorf("the page did not get %s", missing)
	}
	interrupt()
	if err := <-ended; err != nil {
		t.Errorf("ui returned %v after an interrupt, want nil", err)
	}
}

func TestUIWithoutCluster(t *testing.T) {
	for line, want := range map[string]string{
		"ui dmo --browser=false":      "it has: demo",
		"ui -n other --browser=false": "no WampClusters found in namespace other",
		"ui --port 70000":             "invalid argument",
	} {
		if out, err := run(newFakePlugin(t, interceptor.Funcs{}), strings.Split(line, " ")...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s returned %v and printed %q, want an error with %q", line, err, out, want)
		}
	}
}

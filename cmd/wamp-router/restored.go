package main

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// rereadInterval is how often a router that has another namespace's configuration reads the file again.
const rereadInterval = 500 * time.Millisecond

// awaitOwnConfiguration loads the router's configuration. A pod that was restored from a backup into another namespace has
// the original's configuration and gossip key, and would join the original's cluster. So while the file belongs to another
// namespace, the function waits for the operator to rewrite it, and opens only the administration port, for the probes.
func awaitOwnConfiguration(ctx context.Context, log *slog.Logger, file string) (*v1alpha1.RouterConfiguration, error) {
	namespace := os.Getenv("POD_NAMESPACE")
	cfg, err := config.LoadRouter(file)
	if err != nil || !isOfOtherNamespace(cfg, namespace) {
		return cfg, err
	}
	reason := fmt.Sprintf("the configuration is that of the cluster %s, but this pod is in the namespace %s: "+
		"waiting for the operator to rewrite it, which needs a WampCluster that is not paused", cfg.Cluster.Name, namespace)
	log.Warn(reason, "file", file)
	stop, err := serveUnready(cfg.Admin.Listen, reason)
	if err != nil {
		return nil, err
	}
	defer stop()
	for {
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(rereadInterval):
		}
		cfg, err = config.LoadRouter(file)
		if err != nil || !isOfOtherNamespace(cfg, namespace) {
			return cfg, err
		}
	}
}

// isOfOtherNamespace reports whether cfg is one that the operator writes for another namespace: its cluster is named
// OTHER/NAME, and is joined through a Service in OTHER. The name alone proves nothing, because it is free without the operator.
func isOfOtherNamespace(cfg *v1alpha1.RouterConfiguration, namespace string) bool {
	if cfg.Cluster == nil || namespace == "" {
		return false
	}
	other, _, qualified := strings.Cut(cfg.Cluster.Name, "/")
	inOther := func(host string) bool { return strings.HasSuffix(host, "."+other+".svc") }
	return qualified && other != namespace && slices.ContainsFunc(cfg.Cluster.Join, inOther)
}

// serveUnready serves the administration port of a router that has not started. The liveness probe succeeds, and every other
// request fails with reason. The returned function closes the port.
func serveUnready(address, reason string) (stop func(), err error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, fmt.Errorf("opening the administration port: %w", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprintln(w, "ok") })
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "not ready: "+reason, http.StatusServiceUnavailable)
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener)
	}()
	return func() {
		_ = server.Close()
		<-done
	}, nil
}

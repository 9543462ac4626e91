package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"

	"github.com/wamp-operator/wamp-operator/controllers/installation"
)

// apiServerRetry is the pause between attempts to reach the API server at startup.
const apiServerRetry = time.Second

// rightsRetry is the pause between checks of the operator's RBAC permissions while some are missing at startup.
const rightsRetry = 5 * time.Second

// waitForAPIServer blocks until the API server responds or ctx is done. Without this wait, the operator would exit at each
// start while the API server is down, and the kubelet's restart back-off would grow to five minutes. Such starts are common,
// because an operator exits when it cannot renew its Lease.
//
// During the wait, the liveness probe succeeds, and the readiness probe fails with the reason for the wait.
func waitForAPIServer(ctx context.Context, log logr.Logger, config *rest.Config, probes string) error {
	shortTimeout := rest.CopyConfig(config)
	shortTimeout.Timeout = 5 * time.Second
	client, err := discovery.NewDiscoveryClientForConfig(shortTimeout)
	if err != nil {
		return err
	}
	if _, err = client.ServerVersion(); err == nil {
		return nil
	}
	stop := answerProbes(log, probes, "waiting for the API server")
	defer stop()
	var lastLogged time.Time
	for {
		if time.Since(lastLogged) > time.Minute {
			log.Info("waiting for the API server", "reason", err.Error())
			lastLogged = time.Now()
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(apiServerRetry):
		}
		if _, err = client.ServerVersion(); err == nil {
			return nil
		}
	}
}

// waitForRights blocks until the operator has its RBAC permissions in at least one namespace. It returns the permitted
// namespaces, or an empty list if the operator watches all namespaces. Without permissions the caches would not sync, and
// the operator would exit at each start. During the wait, the readiness probe lists the missing permissions.
func waitForRights(ctx context.Context, log logr.Logger, watch *installation.WatchRights, probes string) ([]string, error) {
	stop := func() {}
	for {
		namespaces, err := watch.Begin(ctx)
		stop()
		if err == nil {
			return namespaces, nil
		}
		stop = answerProbes(log, probes, err.Error())
		select {
		case <-ctx.Done():
			stop()
			return nil, ctx.Err()
		case <-time.After(rightsRetry):
		}
	}
}

// answerProbes serves the health probes at address until stop is called. /healthz succeeds, and /readyz fails with reason.
func answerProbes(log logr.Logger, address, reason string) (stop func()) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		log.Info("cannot serve the probes yet", "notReady", reason, "reason", err.Error())
		return func() {}
	}
	probes := http.NewServeMux()
	probes.HandleFunc("/healthz", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte("ok\n")) })
	probes.HandleFunc("/readyz", func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, reason, http.StatusServiceUnavailable)
	})
	server := &http.Server{Handler: probes, ReadHeaderTimeout: 5 * time.Second}
	done := make(chan struct{})
	go func() {
		defer close(done)
		if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
			log.Error(err, "serving the probes")
		}
	}()
	return func() {
		_ = server.Close()
		<-done
	}
}

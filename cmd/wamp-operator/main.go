// Command wamp-operator runs the controllers of WampCluster, WampRealm, WampProcedure and WampService.
package main

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"strings"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	runtimemetrics "sigs.k8s.io/controller-runtime/pkg/metrics"
	"sigs.k8s.io/controller-runtime/pkg/metrics/filters"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/installation"
	"github.com/wamp-operator/wamp-operator/controllers/metrics"
)

func main() {
	for _, k := range commands {
		if len(os.Args) > 1 && os.Args[1] == k.name {
			os.Exit(k.main(os.Args[2:]))
		}
	}
	options, err := parse(os.Args[1:])
	if errors.Is(err, pflag.ErrHelp) {
		return
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "wamp-operator:", err)
		os.Exit(2)
	}
	if options.showVersion {
		fmt.Println("wamp-operator", versionString())
		return
	}
	logger := slog.New(slog.NewJSONHandler(os.Stderr, &slog.HandlerOptions{Level: options.level()}))
	slog.SetDefault(logger)
	ctrl.SetLogger(logr.FromSlogHandler(logger.Handler()))
	klog.SetLogger(ctrl.Log) // leader election and client-go log through klog
	config, err := ctrl.GetConfig()
	if err == nil {
		err = run(config, options)
	}
	if errors.Is(err, installation.ErrNamespaceBack) {
		ctrl.Log.Info("exiting to restart", "reason", err.Error())
		return
	}
	if err != nil {
		ctrl.Log.Error(err, "exiting")
		os.Exit(1)
	}
}

func run(config *rest.Config, o options) error {
	ctx := ctrl.SetupSignalHandler()
	setMemoryLimit(ctx, ctrl.Log)
	config.UserAgent = "wamp-operator/" + versionString()
	// Disable client-side rate limiting, because thousands of procedure statuses are written after all routers restart. The
	// number of reconcilers bounds the concurrent requests, and API Priority and Fairness limits their rate.
	config.QPS = -1

	metricsOptions := metricsserver.Options{BindAddress: o.metricsAddress, SecureServing: o.metricsSecure}
	if o.metricsSecure {
		metricsOptions.FilterProvider = filters.WithAuthenticationAndAuthorization
	}
	if err := waitForAPIServer(ctx, ctrl.Log, config, o.probeAddress); err != nil {
		return err
	}
	reviewClient, err := client.New(config, client.Options{Scheme: controllers.NewScheme()})
	if err != nil {
		return fmt.Errorf("creating a client: %w", err)
	}
	permissions := &installation.WatchRights{Client: reviewClient, Log: ctrl.Log.WithName("rights"), Namespaces: o.namespaces}
	namespaces, err := waitForRights(ctx, ctrl.Log, permissions, o.probeAddress)
	if err != nil {
		return err
	}
	managerOptions := ctrl.Options{
		Scheme:                 controllers.NewScheme(),
		Cache:                  controllers.CacheOptions(namespaces),
		Client:                 controllers.ClientOptions(),
		Metrics:                metricsOptions,
		HealthProbeBindAddress: o.probeAddress,
	}
	if o.leaderElection {
		controllers.ElectLeader(&managerOptions, o.leaderElectionNamespace)
		if err := controllers.NameLeader(&managerOptions, config, os.Getenv("POD_NAME")); err != nil {
			return fmt.Errorf("preparing the lease: %w", err)
		}
	}
	config.Wrap(controllers.WrapTransport)
	mgr, err := ctrl.NewManager(config, managerOptions)
	if err != nil {
		return fmt.Errorf("starting the manager: %w", err)
	}
	if err := mgr.AddHealthzCheck("ping", healthz.Ping); err != nil {
		return err
	}
	if err := mgr.AddReadyzCheck("caches", controllers.Ready(mgr.GetCache())); err != nil {
		return err
	}
	if err := mgr.AddReadyzCheck("rights", permissions.Ready); err != nil {
		return err
	}
	if err := mgr.Add(permissions); err != nil {
		return err
	}
	if err := o.scaler.Locate(controllers.PodNamespace(), os.Getenv("POD_NAME"), os.Getenv("POD_IP")); err != nil {
		return err
	}
	err = controllers.SetupWithManager(ctx, mgr, controllers.Options{
		RouterImage:            o.routerImage,
		RouterImagePullSecrets: o.routerImagePullSecrets,
		Namespaces:             namespaces,
		Name:                   controllers.OperatorName(&managerOptions),
		Node:                   os.Getenv("WAMP_OPERATOR_NODE"),
		Scaler:                 o.scaler,
	})
	if err != nil {
		return err
	}
	for _, collector := range []prometheus.Collector{
		metrics.Build{Version: versionString()},
		metrics.Readiness{Lacking: permissions.Lacking, Ready: func() bool {
			request := (&http.Request{}).WithContext(ctx)
			return permissions.Ready(request) == nil && controllers.Ready(mgr.GetCache())(request) == nil
		}},
	} {
		if err := runtimemetrics.Registry.Register(collector); err != nil {
			return fmt.Errorf("registering metrics: %w", err)
		}
	}
	mgr.GetLogger().Info("starting wamp-operator", "version", versionString(), "routerImage", o.routerImage,
		"namespaces", strings.Join(namespaces, ","))
	return mgr.Start(ctx)
}

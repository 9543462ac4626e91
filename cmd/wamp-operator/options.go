package main

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/wamp-operator/wamp-operator/controllers/keda"
)

// routerRepository is the repository of the default router image. Release builds override it with -ldflags.
var routerRepository = "ghcr.io/wamp-operator/wamp-router"

// options holds the values of the operator's command-line flags.
type options struct {
	routerImage             string
	routerImagePullSecrets  []string
	namespaces              []string
	metricsAddress          string
	metricsSecure           bool
	probeAddress            string
	leaderElection          bool
	leaderElectionNamespace string
	scaler                  keda.Options
	logLevel                string
	showVersion             bool
}

func parse(args []string) (options, error) {
	var o options
	flags := pflag.NewFlagSet("wamp-operator", pflag.ContinueOnError)
	flags.SortFlags = false
	flags.StringVar(&o.routerImage, "router-image", defaultRouterImage(), "default image of the routers")
	flags.StringSliceVar(&o.routerImagePullSecrets, "router-image-pull-secrets", nil, "default pull Secrets of the routers, separated by commas; they must exist in the namespace of each WampCluster")
	flags.StringSliceVar(&o.namespaces, "watch-namespaces", nil, "namespaces to watch, separated by commas; all if empty")
	flags.StringVar(&o.metricsAddress, "metrics-bind-address", ":8443", "address of /metrics; 0 disables it")
	flags.BoolVar(&o.metricsSecure, "metrics-secure", true, "serve /metrics over TLS with authentication and authorization; false serves it over HTTP without them")
	flags.StringVar(&o.probeAddress, "health-probe-bind-address", ":8081", "address of /healthz and /readyz")
	flags.BoolVar(&o.leaderElection, "leader-elect", false, "use leader election, so that only one of several operator pods is active")
	flags.StringVar(&o.leaderElectionNamespace, "leader-election-namespace", "", "namespace of the Lease; default: the namespace of the pod")
	flags.StringVar(&o.scaler.Address, "scaler-bind-address", "0", "address of KEDA's external push scaler, for example :9443; 0 disables it")
	flags.StringVar(&o.scaler.Endpoint.Service.Name, "scaler-service", "", "Service of the scaler in the namespace of the pod, without a selector; the leading operator pod becomes its endpoint")
	flags.StringVar(&o.scaler.CertificateDir, "scaler-certificate", "", "folder with tls.crt and tls.key of the scaler; without one it has no TLS")
	flags.StringVar(&o.scaler.ClientCA, "scaler-client-ca", "", "file with the authorities of client certificates; with one the scaler refuses other clients")
	flags.StringVar(&o.logLevel, "log-level", "info", "log level: debug, info or error")
	flags.BoolVar(&o.showVersion, "version", false, "print the version and exit")
	flags.Usage = func() {
		fmt.Fprintf(os.Stdout, "wamp-operator runs the controllers of WampCluster, WampRealm, WampProcedure and WampService.\n\n%s\n", flags.FlagUsages())
		for _, k := range commands {
			fmt.Fprintf(os.Stdout, "wamp-operator %s %s; see wamp-operator %s --help.\n", k.name, k.description, k.name)
		}
	}
	flags.SetOutput(io.Discard)
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	return o, o.check(flags.Args())
}

func (o options) check(rest []string) error {
	if len(rest) > 0 {
		return fmt.Errorf("unknown argument %q: all options begin with --, see --help", rest[0])
	}
	if o.routerImage == "" {
		return fmt.Errorf("--router-image is empty: set the image of the routers, for example %s", defaultRouterImage())
	}
	for _, name := range o.routerImagePullSecrets {
		if problems := validation.IsDNS1123Subdomain(name); len(problems) > 0 {
			return fmt.Errorf("invalid name %q in --router-image-pull-secrets: %s", name, problems[0])
		}
	}
	if slices.Contains(o.namespaces, "") {
		return fmt.Errorf("--watch-namespaces contains an empty name: separate names by single commas")
	}
	if !slices.Contains([]string{"debug", "info", "error"}, o.logLevel) {
		return fmt.Errorf("invalid --log-level %q: use debug, info or error", o.logLevel)
	}
	return nil
}

func (o options) level() slog.Level {
	switch o.logLevel {
	case "debug":
		return slog.LevelDebug
	case "error":
		return slog.LevelError
	}
	return slog.LevelInfo
}

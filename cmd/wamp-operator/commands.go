package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/go-logr/logr"
	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/controllers"
	"github.com/wamp-operator/wamp-operator/controllers/installation"
)

// command is a subcommand of wamp-operator. The Helm chart runs these subcommands in its hook Job and in its test.
type command struct {
	name, description string
	// flag is the name of the flag that selects the command's object as NAMESPACE/NAME, and flagUsage is its help text.
	flag, flagUsage string
	timeout         time.Duration
	run             func(ctx context.Context, c client.Client, object types.NamespacedName, progress func(string)) error
}

var commands = []command{
	{
		name: "apply", description: "applies the WampCluster, WampRealms, WampProcedures and WampServices in a ConfigMap, which becomes their owner",
		flag: "configmap", flagUsage: "NAMESPACE/NAME of the ConfigMap, with the manifests under the key manifests.yaml", timeout: time.Minute,
		run: installation.Apply,
	},
	{
		name: "check", description: "checks that the API server accepts the custom resources and that an operator is active",
		flag: "deployment", flagUsage: "NAMESPACE/NAME of the operator's Deployment", timeout: 2 * time.Minute,
		run: func(ctx context.Context, c client.Client, deployment types.NamespacedName, progress func(string)) error {
			return installation.Check(ctx, c, deployment, controllers.LeaseName, progress)
		},
	},
}

// parse reads the arguments after the command's name.
func (cm command) parse(args []string) (object types.NamespacedName, timeout time.Duration, err error) {
	flags := pflag.NewFlagSet("wamp-operator "+cm.name, pflag.ContinueOnError)
	name := flags.String(cm.flag, "", cm.flagUsage)
	flags.DurationVar(&timeout, "timeout", cm.timeout, "how long to wait")
	flags.Usage = func() {
		fmt.Fprintf(os.Stdout, "wamp-operator %s %s.\n\n%s", cm.name, cm.description, flags.FlagUsages())
	}
	if err := flags.Parse(args); err != nil {
		return object, 0, err
	}
	if flags.NArg() > 0 {
		return object, 0, fmt.Errorf("unknown argument %q: all options begin with --, see --help", flags.Arg(0))
	}
	if object, err = installation.Name(*name); err != nil {
		return object, 0, fmt.Errorf("--%s: %w", cm.flag, err)
	}
	return object, timeout, nil
}

// refusedStatus is the exit status for an error that a retry cannot fix. The chart's Job depends on this value.
const refusedStatus = 3

// main runs the command and returns the exit status: 2 for invalid arguments, 3 for an error that a retry cannot fix, and 1
// for any other error.
func (cm command) main(args []string) int {
	object, timeout, err := cm.parse(args)
	if errors.Is(err, pflag.ErrHelp) {
		return 0
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "wamp-operator %s: %v\n", cm.name, err)
		return 2
	}
	ctrl.SetLogger(logr.Discard()) // the command prints its own progress and errors
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	config, err := ctrl.GetConfig()
	if err == nil {
		config.UserAgent = "wamp-operator-" + cm.name + "/" + versionString()
		var c client.Client
		if c, err = client.New(config, client.Options{Scheme: controllers.NewScheme()}); err == nil {
			err = cm.run(ctx, c, object, func(line string) { fmt.Println(line) })
		}
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "wamp-operator %s: %v\n", cm.name, err)
		if installation.Refused(err) {
			return refusedStatus
		}
		return 1
	}
	return 0
}

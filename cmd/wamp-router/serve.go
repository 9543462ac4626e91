package main

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"os/signal"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
)

func serveCommand(logging *logFlags) *cobra.Command {
	var file string
	var pprof bool
	cmd := &cobra.Command{
		Use:   "serve --config FILE",
		Short: "Run one router, as in a pod",
		Long: `Run one router. FILE is a RouterConfiguration: where to listen, where the other
routers are, and which WampRealm, WampProcedure and WampService documents to serve. They are
watched: valid changes are served without a restart, and invalid ones are ignored with an error in
the log. SIGTERM drains: the router becomes unready, finishes calls in flight and closes its sessions
within drainTimeout. With drainDelay it continues to admit clients for that long first.`,
		Example: "  wamp-router serve --config /etc/wamp/router/router.yaml",
		Args:    noArguments("--config"),
		// What other routers' commands are called.
		SuggestFor: []string{"start", "run"},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if file == "" {
				return errors.New("serve needs --config FILE; for a first try use: wamp-router dev")
			}
			signal.Ignore(syscall.SIGPIPE) // Ctrl-C also ends a tee that reads the log, and the drain has to go on
			log, err := logging.logger(cmd, slog.LevelInfo)
			if err != nil {
				return err
			}
			cfg, err := config.LoadRouter(file)
			if err != nil {
				return err
			}
			boundMemory(cmd.Context(), log)
			r, err := router.Start(router.Config{
				Configuration: cfg, PeersFile: config.PeersFile(file), Version: versionText(), Pprof: pprof, Logger: log,
			})
			if err != nil {
				return err
			}
			// A drain needs steps too, so the watch outlasts the signal.
			watch, stopWatch := context.WithCancel(context.WithoutCancel(cmd.Context()))
			defer stopWatch()
			go exitWhenBlocked(watch, r.SinceLastStep, log, logging.out)
			log.Info("serving", "version", versionText(), "clients", r.Address(), "admin", r.AdminAddress())
			logWarnings(log, file, cfg)
			return r.Run(cmd.Context())
		},
	}
	cmd.Flags().StringVarP(&file, "config", "c", "", "RouterConfiguration to serve with")
	cmd.Flags().BoolVar(&pprof, "pprof", false, "serve /debug/pprof on the administration port")
	return cmd
}

// logWarnings logs what check --config warns of in a configuration. The router logs errors in the files by itself.
func logWarnings(log *slog.Logger, file string, cfg *v1alpha1.RouterConfiguration) {
	docs, err := config.LoadDocuments(cfg.Documents)
	if err != nil {
		docs = &config.Documents{}
	}
	warnings := exposureWarnings(cfg, docs)
	peers, err := config.LoadPeers(config.PeersFile(file), func(string) {})
	// Numbered routers, such as those of the operator, are scaled by changing the two numbers one after the other.
	if err == nil && peers.NamePrefix == "" {
		warnings = append(warnings, countWarnings(peers, docs)...)
	}
	for _, warning := range warnings {
		log.Warn(warning)
	}
	for _, misread := range config.Misread(file) {
		log.Warn(misread.Error())
	}
}

// limitEvery is how often the memory limit is read: that of a pod may change while it runs.
const limitEvery = time.Minute

// boundMemory makes the garbage collector run more often before the container's memory limit is reached, at 90 % of
// it, so that a router is not killed for garbage. Without a limit, or with GOMEMLIMIT in the environment, it
// changes nothing.
func boundMemory(ctx context.Context, log *slog.Logger) {
	limit, err := memlimit.Set(memlimit.WithRefreshInterval(ctx, limitEvery))
	switch {
	case err != nil:
		log.Debug("the memory limit of the container is not known", "error", err)
	case limit != math.MaxInt64:
		log.Info("memory is limited", "bytes", limit)
	}
}

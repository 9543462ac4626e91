package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os/signal"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/config"
)

// readyTimeout is how long the routers of "dev" may take to form a cluster and become ready.
const readyTimeout = 30 * time.Second

func devCommand(logging *logFlags) *cobra.Command {
	cfg := router.DevConfig{Replicas: 3}
	cmd := &cobra.Command{
		Use:   "dev [--replicas 3] [--listen 127.0.0.1:8080] [-f FILE ...]",
		Short: "Run a cluster of routers in one process, for development",
		Long: `Run a cluster of several routers in one process. They find one another over the loopback
interface as pods do over their network, so that what works here works there. The first router
listens on --listen, and each further router ten ports higher. A router's administration port is one
above its client port, and serves a page that shows routers, callees and take-overs live.

-f names files or folders with WampRealm, WampProcedure and WampService documents, as kubectl apply
takes them; they are watched. Other kinds are skipped, and so are a folder's files without kind and
apiVersion. Without -f there is one realm, realm1, open to everyone. If the files have no WampRealm,
the realms that they name are open to everyone. --replicas replaces spec.replicas of a WampCluster.

A POST request to an administration port kills one router, as SIGKILL would, and starts it again 10 s later:

  curl -X POST http://127.0.0.1:8101/restart/dev-0

?down=1m sets the pause. ?drain=true stops the router as a rolling update does: it waits for open
calls for 20 s, or for the spec.drainTimeout that a WampCluster had when dev started. Ctrl-C waits 2 s.`,
		Example: "  wamp-router dev\n  wamp-router dev --replicas 1 -f config/samples",
		Args:    noArguments("-f"),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var err error
			if cfg.Logger, err = logging.logger(cmd, slog.LevelWarn); err != nil {
				return err
			}
			cfg.Version = versionText()
			cfg.PromptRefusals = true
			return dev(cmd.Context(), cmd.OutOrStdout(), cfg)
		},
	}
	cmd.Flags().Var(intRangeFlag{value: &cfg.Replicas, min: 1, max: 64}, "replicas", "number of routers, at most 64")
	cmd.Flags().StringVar(&cfg.Listen, "listen", "127.0.0.1:8080", "address of the first router")
	cmd.Flags().StringSliceVarP(&cfg.Documents, "filename", "f", nil, "file or folder of documents; may be repeated")
	cmd.Flags().BoolVar(&cfg.Pprof, "pprof", false, "serve /debug/pprof on the administration ports")
	return cmd
}

func dev(ctx context.Context, out io.Writer, cfg router.DevConfig) error {
	began := time.Now()
	ignoreHangupWithoutTerminal()
	docs, err := config.LoadProject(cfg.Documents)
	if err != nil {
		return err
	}
	// Decide this only at startup: removing a WampRealm later must not open its realm to everyone.
	cfg.OpenRealms = len(cfg.Documents) > 0 && len(docs.Realms) == 0
	d, err := router.StartDev(cfg)
	if err != nil {
		return err
	}
	defer d.Close()
	ready, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	if err := d.Ready(ready); err != nil {
		if ctx.Err() != nil {
			return nil
		}
		return err
	}
	printBanner(out, d, cfg, time.Since(began))
	if len(cfg.Documents) > 0 {
		// A script may close the output after the banner, and the routers must survive the report of an edit.
		signal.Ignore(syscall.SIGPIPE)
		// Nothing waits for this goroutine, because a write to a full pipe would block the exit.
		go reportEdits(ctx, out, cfg, docs.Hash)
	}
	return d.Run(ctx)
}

// printBanner prints the startup message of "dev", with the routers' addresses and example commands.
func printBanner(out io.Writer, d *router.Dev, cfg router.DevConfig, took time.Duration) {
	fmt.Fprintf(out, "wamp-router %s: %s, ready after %d ms\n\n", cfg.Version, phrase.Count(len(d.Routers), "router"), took.Milliseconds())
	fmt.Fprintf(out, "  %-8s %-29s %-24s %s\n", "router", "WebSocket", "RawSocket", "administration")
	for _, r := range d.Routers {
		fmt.Fprintf(out, "  %-8s ws://%-24s tcp://%-18s http://%s\n", r.State().Replica, r.Address()+"/ws", r.Address(), r.AdminAddress())
	}
	first, last := d.Routers[0], d.Routers[len(d.Routers)-1]
	fmt.Fprintln(out)
	procedure := "a procedure with\n{invoke: \"roundrobin\"}"
	if len(cfg.Documents) == 0 {
		fmt.Fprintln(out, "Realm realm1 is open to everyone; serve your own with -f FILE.")
	} else {
		realms := phrase.Count(len(first.Realms()), "realm")
		if len(first.Realms()) > 0 {
			realms += " (" + strings.Join(first.Realms(), ", ") + ")"
		}
		fmt.Fprintf(out, "Serving %s from %s; changes apply when you save a file.\n", realms, strings.Join(cfg.Documents, ", "))
		if docs, err := config.LoadProject(cfg.Documents); err == nil {
			describeDocuments(out, docs, cfg.OpenRealms)
			if len(docs.Procedures)+len(docs.Services) > 0 {
				procedure = "one of the\ndeclared procedures"
			}
		}
	}
	fmt.Fprintf(out, `
Try it: connect a callee to %s and register %s, a second callee to %s, and call the procedure
from any router: the routers act as one. Watch it in a browser:

  http://%s/

`, "ws://"+first.Address()+"/ws", procedure, "ws://"+last.Address()+"/ws", last.AdminAddress())
	// Do not suggest stopping the only router, which serves the web UI.
	if last != first {
		fmt.Fprintf(out, "Stop the router of the first callee for 10 s:\n\n  curl -X POST http://%s/restart/%s\n\n", last.AdminAddress(), first.State().Replica)
	}
	fmt.Fprintln(out, "Ctrl-C stops.")
}

// describeDocuments prints the warnings about the manifests, and lists the WampCluster settings that "dev" ignores.
func describeDocuments(out io.Writer, docs *config.Documents, openRealms bool) {
	if openRealms && router.AddOpenRealms(docs) == nil && len(docs.Realms) > 0 {
		fmt.Fprintln(out, "note: there is no WampRealm among the documents, so everyone may join and do everything")
	}
	warn(out, warningsOf(docs))
	for _, skipped := range docs.Skipped {
		printNote(out, skipped)
	}
	if ignored := ignoredSettings(docs.Cluster); len(ignored) > 0 {
		fmt.Fprintf(out, "note: dev ignores these settings of WampCluster %s: %s\n", docs.Cluster.Name, strings.Join(ignored, ", "))
	}
}

// ignoredSettings returns the fields of a WampCluster that are set and that only the operator reads.
func ignoredSettings(cluster *v1alpha1.WampCluster) []string {
	if cluster == nil {
		return nil
	}
	var ignored []string
	for field, value := range reflect.ValueOf(cluster.Spec).Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if !value.IsZero() && !slices.Contains([]string{"replicas", "partitionPolicy", "egress", "realmLimits", "drainTimeout"}, name) {
			ignored = append(ignored, "spec."+name)
		}
	}
	return ignored
}

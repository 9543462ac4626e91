// Command wamp-router is a WAMP router that, together with its other replicas, is one dealer.
package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/build"
	"github.com/wamp-operator/wamp-operator/cmd/internal/printable"
	"github.com/wamp-operator/wamp-operator/cmd/internal/verbs"
)

// version is set by the build with -ldflags "-X main.version=…".
var version = ""

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if err := command().ExecuteContext(ctx); err != nil {
		text := err.Error()
		if strings.Contains(text, "\n") { // several problems, a line each
			text = "\n" + text
		}
		fmt.Fprintln(os.Stderr, "wamp-router:", text)
		os.Exit(1)
	}
}

func command() *cobra.Command {
	root := &cobra.Command{
		Use:           "wamp-router",
		Short:         "WAMP router that forms a cluster, in which all routers act as one",
		Version:       versionText(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}\n")
	var logging logFlags
	logging.add(root)
	root.AddCommand(serveCommand(&logging), devCommand(&logging), checkCommand(), credentialCommand(), convertCommand(), benchCommand(), versionCommand())
	return root
}

// noArguments refuses arguments of a command that takes its files by a flag.
func noArguments(flag string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return fmt.Errorf("%s takes no arguments: write %s %s", cmd.Name(), flag, args[0])
	}
}

func versionCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		Run: func(cmd *cobra.Command, _ []string) {
			fmt.Fprintln(cmd.OutOrStdout(), versionText())
		},
	}
}

// versionText returns the version that the build set, or that of the module.
func versionText() string { return build.Version(version) }

// logFlags choose what is logged and how.
type logFlags struct{ level, format string }

func (f *logFlags) add(cmd *cobra.Command) {
	cmd.PersistentFlags().StringVar(&f.level, "log-level", "", "minimum log level: debug, info, warn or error (default $WAMP_LOG_LEVEL, else info; for dev: warn)")
	cmd.PersistentFlags().StringVar(&f.format, "log-format", "", "text or json (default $WAMP_LOG_FORMAT, else text)")
	verbs.CompleteFlag(cmd, "log-level", "debug", "info", "warn", "error")
	verbs.CompleteFlag(cmd, "log-format", "text", "json")
}

func (f *logFlags) logger(otherwise slog.Level) (*slog.Logger, error) {
	level := otherwise
	if text, from := orVariable(f.level, "--log-level", "WAMP_LOG_LEVEL"); text != "" {
		if err := level.UnmarshalText([]byte(text)); err != nil {
			return nil, fmt.Errorf("%s %q: write debug, info, warn or error", from, text)
		}
	}
	options := &slog.HandlerOptions{Level: level}
	format, from := orVariable(f.format, "--log-format", "WAMP_LOG_FORMAT")
	switch format {
	case "", "text":
		return slog.New(slog.NewTextHandler(os.Stderr, options)), nil
	case "json":
		return slog.New(slog.NewJSONHandler(printable.JSON{To: os.Stderr}, options)), nil
	}
	return nil, fmt.Errorf("%s %q: write text or json", from, format)
}

// orVariable returns the value of a flag, or of an environment variable where the flag is not given, and which
// of the two it is. In pods, whose arguments are fixed, there is the variable.
func orVariable(value, flag, variable string) (text, from string) {
	if value != "" {
		return value, flag
	}
	return os.Getenv(variable), variable
}

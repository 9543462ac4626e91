// Command wamp-router is a WAMP router. Several of its replicas form a cluster that clients see as a single router.
package main

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/build"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
)

// version is set by the build with -ldflags "-X main.version=…".
var version = ""

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	root := command()
	if err := root.ExecuteContext(ctx); err != nil {
		writeLast(root.ErrOrStderr(), errorText(err))
		os.Exit(1)
	}
	writeLast(root.ErrOrStderr(), "")
}

// errorText returns the lines with which the program reports err.
func errorText(err error) string {
	text := printable(err.Error())
	if strings.Contains(text, "\n") { // start a multi-line error on its own line
		text = "\n" + text
	}
	return fmt.Sprintln("wamp-router:", text)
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

// noArguments returns a validator that rejects positional arguments, with a hint to pass the file through flag.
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

// versionText returns the version set by -ldflags, or else the Go module's version.
func versionText() string { return build.Version(version) }

// logFlags holds the flags --log-level and --log-format, and the log's writer.
type logFlags struct {
	level, format string
	// out is the log's writer. It is nil until logger is called.
	out *logWriter
}

func (f *logFlags) add(cmd *cobra.Command) {
	cmd.PersistentFlags().StringVar(&f.level, "log-level", "", "minimum log level: debug, info, warn or error (default $WAMP_LOG_LEVEL, else info; for dev: warn)")
	cmd.PersistentFlags().StringVar(&f.format, "log-format", "", "text or json (default $WAMP_LOG_FORMAT, else text)")
	clientcmd.CompleteFlag(cmd, "log-level", "debug", "info", "warn", "error")
	clientcmd.CompleteFlag(cmd, "log-format", "text", "json")
}

// logger returns the logger of a command that runs routers. From then on, standard error goes through f.out.
func (f *logFlags) logger(cmd *cobra.Command, otherwise slog.Level) (*slog.Logger, error) {
	level := otherwise
	if text, from := flagOrEnv(f.level, "--log-level", "WAMP_LOG_LEVEL"); text != "" {
		if err := level.UnmarshalText([]byte(text)); err != nil {
			return nil, fmt.Errorf("%s %q: write debug, info, warn or error", from, text)
		}
	}
	format, from := flagOrEnv(f.format, "--log-format", "WAMP_LOG_FORMAT")
	if format != "" && format != "text" && format != "json" {
		return nil, fmt.Errorf("%s %q: write text or json", from, format)
	}
	direct := newLogger(os.Stderr, format, slog.LevelWarn) // report dropped lines regardless of --log-level
	f.out = &logWriter{to: os.Stderr, reportDropped: func(lines int) {
		direct.Warn("log lines dropped because the log was not read", "lines", lines)
	}}
	cmd.Root().SetErr(f.out)
	// net/http uses the standard logger while it holds a connection to an HTTP service, so that logger must not block
	// either.
	log.SetOutput(f.out)
	return newLogger(f.out, format, level), nil
}

func newLogger(to io.Writer, format string, level slog.Level) *slog.Logger {
	options := &slog.HandlerOptions{Level: level}
	if format == "json" {
		return slog.New(slog.NewJSONHandler(terminal.JSON{To: to}, options))
	}
	return slog.New(slog.NewTextHandler(to, options))
}

// writeLast flushes the log, and then writes text to standard error as the process's final output. text may be empty.
func writeLast(stderr io.Writer, text string) {
	out, isLog := stderr.(*logWriter)
	if isLog {
		out.finish([]byte(text))
	} else if text != "" {
		fmt.Fprint(stderr, text)
	}
}

// flagOrEnv returns a flag's value or, if that is empty, the environment variable's value. from is the name of the flag or
// variable used. The variable is for pods, whose arguments are fixed.
func flagOrEnv(value, flag, variable string) (text, from string) {
	if value != "" {
		return value, flag
	}
	return os.Getenv(variable), variable
}

// Package clientcmd implements the commands that act as a WAMP client, such as call, register, publish, subscribe, sessions
// and bench. The program that includes them supplies the function that connects to a router.
package clientcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Connect connects to the realm that the flags of cmd select. It must call configure before dialing, so that the command can
// set callbacks in the client's configuration.
type Connect func(cmd *cobra.Command, configure func(*client.Config)) (*client.Client, error)

// commandEnv holds the connect function and the flag values that all client commands share.
type commandEnv struct {
	connect  Connect
	calls    WatchCalls // may be nil
	output   format
	timeout  time.Duration
	instance string
	// leadingArgs is the number of positional arguments that precede the command's own; see LeadingArg.
	leadingArgs int
}

// Add adds all client commands to root. name is the program's name in help texts, such as "wamp".
func Add(root *cobra.Command, name string, connect Connect, calls WatchCalls) {
	t := &commandEnv{connect: connect, calls: calls}
	for _, cmd := range t.commands(name) {
		root.AddCommand(cmd)
	}
}

// LeadingArg describes a positional argument that a program inserts before each command's own arguments, such as the cluster
// name in kubectl wamp. Connect reads its value with cmd.Flags().Arg(0).
type LeadingArg struct {
	// Placeholder is the argument's name in usage lines, such as CLUSTER. Example is its value in examples.
	Placeholder, Example string
	Complete             cobra.CompletionFunc
}

// Commands returns the client subcommands that names selects, such as "call" and "publish". The parameter name is the
// program as help texts show it, such as "kubectl wamp". If first is not nil, each subcommand takes that positional argument
// before its own.
func Commands(name string, first *LeadingArg, connect Connect, names ...string) []*cobra.Command {
	t := &commandEnv{connect: connect}
	chosen := slices.DeleteFunc(t.commands(name), func(cmd *cobra.Command) bool { return !slices.Contains(names, cmd.Name()) })
	if first != nil {
		t.leadingArgs = 1
		for _, cmd := range chosen {
			first.prepend(cmd, name)
		}
	}
	return chosen
}

func (a *LeadingArg) prepend(cmd *cobra.Command, name string) {
	verb, others, _ := strings.Cut(cmd.Use, " ")
	cmd.Use = strings.TrimSpace(verb + " " + a.Placeholder + " " + others)
	cmd.Example = strings.ReplaceAll(cmd.Example, name+" "+verb, name+" "+verb+" "+a.Example)
	check, run, complete := cmd.Args, cmd.RunE, cmd.ValidArgsFunction
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || cmd.ArgsLenAtDash() == 0 {
			return fmt.Errorf("the first argument is missing: %s, such as %s", a.Placeholder, a.Example)
		}
		return check(cmd, args[1:])
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, args[1:]) }
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return a.Complete(cmd, args, word)
		}
		return complete(cmd, args[1:], word)
	}
}

func (env *commandEnv) commands(name string) []*cobra.Command {
	all := []*cobra.Command{
		callCommand(env, name), registerCommand(env, name), publishCommand(env, name), subscribeCommand(env, name),
		proceduresCommand(env, name), sessionsCommand(env, name), topCommand(env, name), benchCommand(env, name), rebalanceCommand(env, name), switchoverCommand(env, name),
	}
	for _, cmd := range all {
		cmd.Flags().StringVarP((*string)(&env.output), "output", "o", "text", "text (or table), json or yaml")
		CompleteFlag(cmd, "output", "text", "json", "yaml")
		check := cmd.Args
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := env.output.check(); err != nil {
				return err
			}
			return check(cmd, args)
		}
		if cmd.Name() != "bench" { // bench prints its errors in its final record
			env.printFailures(cmd)
		}
	}
	return all
}

// failure is an error in JSON or YAML output.
type failure struct {
	// Error is the WAMP error URI. It is empty unless the error came from a router or callee.
	Error   string          `json:"error,omitempty"`
	Message string          `json:"message"`
	Args    json.RawMessage `json:"args,omitempty"`
	Kwargs  json.RawMessage `json:"kwargs,omitempty"`
}

// printFailures makes cmd also print its error to standard output if the output format is JSON or YAML.
func (env *commandEnv) printFailures(cmd *cobra.Command) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if err == nil || !env.output.isStructured() || cmd.Context().Err() != nil {
			return err
		}
		if errors.As(err, new(*callsFailedError)) { // the command has already printed each call's error
			return err
		}
		_ = env.output.print(cmd.OutOrStdout(), failureOf(err)) // err matters more than a failure to print it
		return err
	}
}

func failureOf(err error) failure {
	out := failure{Message: terminal.Printable(errorMessage(err), "\n\t")}
	if e, ok := errors.AsType[*client.Error](err); ok {
		out.Error = e.URI
		if p, err := wamp.NewPayload(wamp.JSON, e.Args, e.Kwargs); err == nil {
			out.Args, out.Kwargs = p.Args, p.Kwargs
		}
	}
	return out
}

// timeoutFlag adds --timeout, which limits the wait for each answer from the router.
func (env *commandEnv) timeoutFlag(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&env.timeout, "timeout", 30*time.Second, "how long to wait for the answer")
}

// withTimeout derives a context from that of cmd, which expires after --timeout.
func (env *commandEnv) withTimeout(cmd *cobra.Command) (context.Context, context.CancelFunc) {
	return context.WithTimeout(cmd.Context(), env.timeout)
}

// connectShortLived connects a command that exits after its requests. It prints no messages about connection losses or
// reconnects.
func (env *commandEnv) connectShortLived(cmd *cobra.Command) (*client.Client, error) {
	return env.connect(cmd, func(*client.Config) {})
}

// connectLongLived connects a command that runs until it is interrupted. It reports connection losses and reconnects on
// standard error.
func (env *commandEnv) connectLongLived(cmd *cobra.Command) (*client.Client, error) {
	lost := false
	return env.connect(cmd, func(cfg *client.Config) {
		cfg.Instance = env.instance
		cfg.OnError = func(err error) {
			lost = true
			fmt.Fprintln(cmd.ErrOrStderr(), sanitize(err.Error()))
		}
		cfg.OnConnect = func(_ context.Context, s *client.Setup) {
			if lost {
				fmt.Fprintf(cmd.ErrOrStderr(), "connected again to %s\n", dialing.Redact(s.Address))
			}
			lost = false
		}
	})
}

// Exit codes, for scripts.
const (
	// ExitRefused means that a callee or router answered with an error, or that "status --check" found a problem.
	ExitRefused = 1
	// ExitUsage means an invalid command line, or any error without an exit code of its own.
	ExitUsage = 2
	// ExitUnreachable means that the client could not connect or log in, or lost its connection.
	ExitUnreachable = 3
	// ExitTimeout means that an answer did not arrive in time.
	ExitTimeout = 4
)

// ErrNeedsAttention is returned by "status --check" for a cluster with a problem.
var ErrNeedsAttention = errors.New("the cluster needs attention")

// UnreachableError wraps an error in connecting or logging in to a router.
type UnreachableError struct{ Err error }

func (e *UnreachableError) Error() string { return e.Err.Error() }
func (e *UnreachableError) Unwrap() error { return e.Err }

// callsFailedError is returned by "bench" and "call --all" if some of their calls failed.
type callsFailedError struct{ failed, calls uint64 }

func (e *callsFailedError) Error() string {
	return fmt.Sprintf("%d of %d calls failed", e.failed, e.calls)
}

// ExitCode returns the process's exit code for err.
func ExitCode(err error) int {
	var unreachable *UnreachableError
	var refused *client.Error
	var failed *callsFailedError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &unreachable), errors.Is(err, client.ErrLost):
		return ExitUnreachable
	case errors.As(err, &refused), errors.As(err, &failed), errors.Is(err, ErrNeedsAttention):
		return ExitRefused
	case errors.Is(err, context.DeadlineExceeded):
		return ExitTimeout
	}
	return ExitUsage
}

// FormatError returns the text of err for a terminal. It escapes line breaks in errors from routers and callees, so only the
// program's own errors can span several lines.
func FormatError(err error) string {
	var joined interface {
		error
		Unwrap() []error
	}
	// A failed dial joins the errors of all addresses. Keep each on its own line.
	if errors.As(err, &joined) && ExitCode(err) != ExitTimeout && joined.Error() == errors.Join(joined.Unwrap()...).Error() {
		var lines []string
		for _, one := range joined.Unwrap() {
			lines = append(lines, FormatError(one))
		}
		before, after, found := strings.Cut(err.Error(), joined.Error())
		if found {
			return sanitize(before) + strings.Join(lines, "\n") + sanitize(after)
		}
	}
	if errors.As(err, new(*client.Error)) {
		return sanitize(errorMessage(err))
	}
	return terminal.Printable(errorMessage(err), "\n\t")
}

func errorMessage(err error) string {
	if ExitCode(err) == ExitTimeout && !errors.As(err, new(*missingEventsError)) && !errors.As(err, new(*lineError)) {
		return "timed out waiting for an answer; see --timeout"
	}
	return err.Error()
}

// Package verbs has the commands that do something in a realm: call, register, publish, subscribe, and those that list
// and measure. How they connect is for the program that they are in.
package verbs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/printable"
	"github.com/wamp-operator/wamp-operator/internal/redact"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Connect connects a command to the realm that its flags choose. change may set the functions of the configuration.
type Connect func(cmd *cobra.Command, change func(*client.Config)) (*client.Client, error)

// tool is what all commands share.
type tool struct {
	connect  Connect
	calls    WatchCalls // may be nil
	output   format
	timeout  time.Duration
	instance string
	behind   int // arguments that are the program's own
}

// Add adds the commands to root. name is how people call that.
func Add(root *cobra.Command, name string, connect Connect, calls WatchCalls) {
	t := &tool{connect: connect, calls: calls}
	for _, cmd := range t.commands(name) {
		root.AddCommand(cmd)
	}
}

// First is an argument that stands before those of a command and is for the program that it is in, such as the name of a
// cluster. Connect finds it with cmd.Flags().Arg(0).
type First struct {
	// Word is what the usage has for it, and Example what the examples have.
	Word, Example string
	Complete      cobra.CompletionFunc
}

// Some returns the commands with these names for a program that people call name. first may be nil.
func Some(name string, first *First, connect Connect, names ...string) []*cobra.Command {
	t := &tool{connect: connect}
	chosen := slices.DeleteFunc(t.commands(name), func(cmd *cobra.Command) bool { return !slices.Contains(names, cmd.Name()) })
	if first != nil {
		t.behind = 1
		for _, cmd := range chosen {
			first.prepend(cmd, name)
		}
	}
	return chosen
}

func (f *First) prepend(cmd *cobra.Command, name string) {
	verb, others, _ := strings.Cut(cmd.Use, " ")
	cmd.Use = strings.TrimSpace(verb + " " + f.Word + " " + others)
	cmd.Example = strings.ReplaceAll(cmd.Example, name+" "+verb, name+" "+verb+" "+f.Example)
	check, run, complete := cmd.Args, cmd.RunE, cmd.ValidArgsFunction
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 || cmd.ArgsLenAtDash() == 0 {
			return fmt.Errorf("the first argument is missing: %s, such as %s", f.Word, f.Example)
		}
		return check(cmd, args[1:])
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return run(cmd, args[1:]) }
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return f.Complete(cmd, args, word)
		}
		return complete(cmd, args[1:], word)
	}
}

func (t *tool) commands(name string) []*cobra.Command {
	all := []*cobra.Command{
		callCommand(t, name), registerCommand(t, name), publishCommand(t, name), subscribeCommand(t, name),
		proceduresCommand(t, name), sessionsCommand(t, name), topCommand(t, name), benchCommand(t, name), rebalanceCommand(t, name), switchoverCommand(t, name),
	}
	for _, cmd := range all {
		cmd.Flags().StringVarP((*string)(&t.output), "output", "o", "text", "text (or table), json or yaml")
		CompleteFlag(cmd, "output", "text", "json", "yaml")
		check := cmd.Args
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			if err := t.output.check(); err != nil {
				return err
			}
			return check(cmd, args)
		}
		if cmd.Name() != "bench" { // its last line has the errors
			t.printFailures(cmd)
		}
	}
	return all
}

// failure is an error as it is printed for scripts.
type failure struct {
	// Error is the URI, if a router or a callee answered.
	Error   string          `json:"error,omitempty"`
	Message string          `json:"message"`
	Args    json.RawMessage `json:"args,omitempty"`
	Kwargs  json.RawMessage `json:"kwargs,omitempty"`
}

// printFailures makes cmd print its error to standard output too, if that is for scripts.
func (t *tool) printFailures(cmd *cobra.Command) {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		if err == nil || !t.output.forScripts() || cmd.Context().Err() != nil {
			return err
		}
		if errors.As(err, new(*failedError)) { // the output has each error already
			return err
		}
		_ = t.output.print(cmd.OutOrStdout(), failureOf(err)) // err is the more useful one
		return err
	}
}

func failureOf(err error) failure {
	out := failure{Message: printable.Text(errorMessage(err), "\n\t")}
	if e, ok := errors.AsType[*client.Error](err); ok {
		out.Error = e.URI
		if p, err := wamp.NewPayload(wamp.JSON, e.Args, e.Kwargs); err == nil {
			out.Args, out.Kwargs = p.Args, p.Kwargs
		}
	}
	return out
}

// timeoutFlag adds --timeout, for what a command waits for.
func (t *tool) timeoutFlag(cmd *cobra.Command) {
	cmd.Flags().DurationVar(&t.timeout, "timeout", 30*time.Second, "how long to wait for the answer")
}

// within returns the context of a command that ends with --timeout.
func (t *tool) within(cmd *cobra.Command) (context.Context, context.CancelFunc) {
	return context.WithTimeout(cmd.Context(), t.timeout)
}

// quiet connects a command that ends soon: nothing goes on after its connection was lost.
func (t *tool) quiet(cmd *cobra.Command) (*client.Client, error) {
	return t.connect(cmd, func(*client.Config) {})
}

// lasting connects a command that goes on until it is interrupted, and reports when the connection was lost and is back.
func (t *tool) lasting(cmd *cobra.Command) (*client.Client, error) {
	lost := false
	return t.connect(cmd, func(cfg *client.Config) {
		cfg.Instance = t.instance
		cfg.OnError = func(err error) {
			lost = true
			fmt.Fprintln(cmd.ErrOrStderr(), clean(err.Error()))
		}
		cfg.OnConnect = func(s client.Session) {
			if lost {
				fmt.Fprintf(cmd.ErrOrStderr(), "connected again to %s\n", redact.Address(s.Address))
			}
			lost = false
		}
	})
}

// Exit codes, for scripts.
const (
	// Refused is the answer of a callee or a router that is an error, or a cluster that needs attention.
	Refused = 1
	// Usage is a command that makes no sense, and anything that is not told apart.
	Usage = 2
	// Unreachable is a router that cannot be reached, or does not admit the client.
	Unreachable = 3
	// Late is an answer that did not come in time.
	Late = 4
)

// ErrNeedsAttention is the end of status --check for a cluster with a problem.
var ErrNeedsAttention = errors.New("the cluster needs attention")

// UnreachableError is what Connect returns when the client cannot connect.
type UnreachableError struct{ Err error }

func (e *UnreachableError) Error() string { return e.Err.Error() }
func (e *UnreachableError) Unwrap() error { return e.Err }

// failedError is the end of a command of whose calls some failed.
type failedError struct{ failed, calls uint64 }

func (e *failedError) Error() string { return fmt.Sprintf("%d of %d calls failed", e.failed, e.calls) }

// ExitCode returns what a program ends with because of an error.
func ExitCode(err error) int {
	var unreachable *UnreachableError
	var refused *client.Error
	var failed *failedError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &unreachable), errors.Is(err, client.ErrLost):
		return Unreachable
	case errors.As(err, &refused), errors.As(err, &failed), errors.Is(err, ErrNeedsAttention):
		return Refused
	case errors.Is(err, context.DeadlineExceeded):
		return Late
	}
	return Usage
}

// Explained returns the text of an error for people. Only the program's own errors may have several lines.
func Explained(err error) string {
	var joined interface {
		error
		Unwrap() []error
	}
	// errors.Join has a line for each address that was tried.
	if errors.As(err, &joined) && ExitCode(err) != Late && joined.Error() == errors.Join(joined.Unwrap()...).Error() {
		var lines []string
		for _, one := range joined.Unwrap() {
			lines = append(lines, Explained(one))
		}
		before, after, found := strings.Cut(err.Error(), joined.Error())
		if found {
			return clean(before) + strings.Join(lines, "\n") + clean(after)
		}
	}
	if errors.As(err, new(*client.Error)) {
		return clean(errorMessage(err))
	}
	return printable.Text(errorMessage(err), "\n\t")
}

func errorMessage(err error) string {
	if ExitCode(err) == Late && !errors.As(err, new(*missingEventsError)) && !errors.As(err, new(*lineError)) {
		return "timed out waiting for an answer; see --timeout"
	}
	return err.Error()
}

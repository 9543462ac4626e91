package clientcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const (
	// shutdownTimeout is how long running calls and unprinted events may take after the command is interrupted.
	shutdownTimeout = 10 * time.Second
	// duplicateSignalWindow is how long further signals are ignored after the first. timeout(1) signals its child and then
	// its process group, so the same signal arrives twice.
	duplicateSignalWindow = 500 * time.Millisecond
	// maxOutputBytes limits the standard output of a program that answers a call. More output makes the call fail.
	maxOutputBytes = 16 << 20
	// maxStderrBytes is how much of the end of a failed program's standard error is logged.
	maxStderrBytes = 1024
)

// responder holds the state of the "register" command, and answers its calls.
type responder struct {
	env      *commandEnv
	cmd      *cobra.Command
	program  []string
	values   client.Args
	echo     bool
	quiet    bool
	parallel chan struct{}

	printMu  sync.Mutex
	answered int
	maxCalls int
	done     chan struct{}
	// stdoutErr receives the first broken-pipe error from standard output.
	stdoutErr chan error
}

func registerCommand(t *commandEnv, name string) *cobra.Command {
	a := &responder{env: t, done: make(chan struct{}), stdoutErr: make(chan error, 1)}
	var with messageFlags
	var values []string
	match, invoke, parallel := "", "", 0
	cmd := &cobra.Command{
		Use:   "register PROCEDURE [-- PROGRAM ARGUMENT…]",
		Short: "Answer the calls of a procedure: with a fixed value, or by running a program",
		Long: `Registers a procedure and answers its calls until it is interrupted. It then finishes the running
calls and exits; after 10 s or a second interrupt it cancels them. It reconnects when the connection
is lost.

A program gets {"procedure": …, "args": […], "kwargs": {…}} on its standard input, and what it
prints is the result: a JSON value if it is valid JSON, else text. No part of a call is put on its
command line. If it fails, the end of its standard error is logged under a reference. The caller gets
wamp.error.runtime_error with only that reference.`,
		Example: `  ` + name + ` register com.example.add -- jq '.args | add'
  ` + name + ` register com.example.open --value true
  ` + name + ` register com.example.echo --echo --invoke roundrobin`,
		Args: func(cmd *cobra.Command, args []string) error {
			dash := cmd.ArgsLenAtDash() - t.leadingArgs
			if len(args) == 0 || dash == 0 || dash < 0 && len(args) > 1 || dash > 1 {
				return errors.New("expected one procedure, optionally followed by -- PROGRAM")
			}
			ways := 0
			for _, chosen := range []bool{len(args) > 1, len(values) > 0, a.echo} {
				if chosen {
					ways++
				}
			}
			if ways != 1 {
				return errors.New("write how to answer: --value VALUE, --echo, or a program behind --")
			}
			return nil
		},
		ValidArgsFunction: t.completeProcedures,
		RunE: func(cmd *cobra.Command, args []string) error {
			a.cmd, a.program, a.parallel = cmd, args[1:], make(chan struct{}, max(parallel, 1))
			for _, text := range values {
				v, err := parseArgument(text)
				if err != nil {
					return fmt.Errorf("--value: %w", err)
				}
				a.values = append(a.values, v)
			}
			if len(a.program) > 0 {
				if _, err := exec.LookPath(a.program[0]); err != nil {
					return err
				}
			}
			asked, err := with.registerOrSubscribeOptions(cmd, args[0], match)
			if err != nil {
				return err
			}
			if invoke != "" {
				asked["invoke"] = invoke
			}
			return a.run(args[0], asked)
		},
	}
	matchFlag(cmd, &match)
	with.optionFlag(cmd)
	f := cmd.Flags()
	f.StringArrayVar(&values, "value", nil, "answer with this value; may be repeated for several results")
	f.BoolVar(&a.echo, "echo", false, "answer with the arguments of the call")
	f.StringVar(&invoke, "invoke", "", "invocation policy: single, roundrobin, random, first or last (default: the declared one, or else single)")
	CompleteFlag(cmd, "invoke", "single", "roundrobin", "random", "first", "last")
	f.IntVar(&parallel, "parallel", runtime.NumCPU(), "maximum number of programs that run at once; further calls wait")
	f.IntVar(&a.maxCalls, "count", 0, "exit after this many calls")
	f.BoolVarP(&a.quiet, "quiet", "q", false, "print no line for each call")
	f.StringVar(&t.instance, "instance", "", "name of this callee, for switchover and spec.failover of a WampProcedure")
	t.timeoutFlag(cmd)
	cmd.Flag("timeout").Usage = "how long to wait for the registration"
	return cmd
}

func (resp *responder) run(procedure string, options client.Options) error {
	c, err := resp.env.connectLongLived(resp.cmd)
	if err != nil {
		return err
	}
	// Closing the client cancels the running calls, which kills their child processes.
	deliverSignal := deferFatalSignals(c.Close)
	defer deliverSignal()
	defer resp.awaitPrograms()
	defer c.Close()
	ctx, cancel := resp.env.withTimeout(resp.cmd)
	defer cancel()
	r, err := c.Register(ctx, procedure, resp.answer, options)
	if err != nil {
		return err
	}
	fmt.Fprintf(resp.cmd.ErrOrStderr(), "registered %s at %s\n", sanitize(procedure), dialing.Redact(c.Session().Address))
	if resp.env.instance != "" {
		reportActive(ctx, resp.cmd, r, resp.env.instance)
	}
	select {
	case <-r.Done():
		return fmt.Errorf("the registration ended: %w", r.Err())
	case err := <-resp.stdoutErr:
		return fmt.Errorf("printing a call: %w", err)
	case <-resp.done:
	case <-resp.cmd.Context().Done():
	}
	ending, stop := context.WithTimeout(context.Background(), shutdownTimeout)
	defer stop()
	var watching sync.WaitGroup
	watching.Go(func() { resp.cancelOnSecondSignal(ending, stop) })
	err = c.Shutdown(ending)
	stop()
	watching.Wait()
	resp.printMu.Lock()
	defer resp.printMu.Unlock()
	if err == nil && resp.answered < resp.maxCalls {
		return resp.cmd.Context().Err()
	}
	return err
}

// cancelOnSecondSignal calls cancel when the command is interrupted again. It returns when ctx ends.
func (resp *responder) cancelOnSecondSignal(ctx context.Context, cancel context.CancelFunc) {
	select {
	case <-ctx.Done():
		return
	case <-time.After(duplicateSignalWindow):
	}
	interrupted, release := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer release()
	if running := len(resp.parallel); running > 0 {
		fmt.Fprintf(resp.cmd.ErrOrStderr(), "waiting for %s; interrupt again to cancel\n", phrase.Count(running, "running call"))
	}
	<-interrupted.Done()
	cancel()
}

// awaitPrograms waits until the child processes of canceled calls have exited, so that none outlives the command.
func (resp *responder) awaitPrograms() {
	for range cap(resp.parallel) {
		resp.parallel <- struct{}{}
	}
}

// call is an invocation as "register" prints it in JSON, and as the answering program receives it on standard input.
type call struct {
	Procedure string `json:"procedure"`
	content
	Error string `json:"error,omitempty"`
}

func (resp *responder) answer(ctx context.Context, i *client.Invocation) (any, error) {
	what := call{Procedure: i.Procedure}
	var err error
	if what.content, err = contentOf(&i.Message); err != nil {
		return nil, err
	}
	var result any = resp.values
	switch {
	case resp.echo:
		result = i
	case len(resp.program) > 0:
		result, err = resp.execute(ctx, what)
	}
	if err != nil {
		what.Error = err.Error()
	}
	resp.recordCall(&what)
	return result, err
}

// recordCall prints an answered call unless --quiet is set, and closes resp.done when --count is reached.
func (resp *responder) recordCall(c *call) {
	resp.printMu.Lock()
	defer resp.printMu.Unlock()
	var err error
	if !resp.quiet && resp.env.output.isStructured() {
		err = resp.env.output.print(resp.cmd.OutOrStdout(), c)
	} else if !resp.quiet {
		line := append([]string{time.Now().Format(time.TimeOnly), c.Procedure}, c.compactArguments()...)
		if c.Error != "" {
			line = append(line, "failed: "+c.Error)
		}
		_, err = fmt.Fprintln(resp.cmd.OutOrStdout(), sanitize(strings.Join(line, "  ")))
	}
	if errors.Is(err, syscall.EPIPE) && len(resp.stdoutErr) == 0 {
		resp.stdoutErr <- err
	}
	if resp.answered++; resp.answered == resp.maxCalls {
		close(resp.done)
	}
}

// execute runs the user's program to answer a call. The program is killed if the call is canceled.
func (resp *responder) execute(ctx context.Context, c call) (any, error) {
	select {
	case resp.parallel <- struct{}{}:
		defer func() { <-resp.parallel }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	input, err := json.Marshal(c)
	if err != nil {
		return nil, err
	}
	out, stderr := limitedBuffer{limit: maxOutputBytes}, limitedBuffer{limit: maxStderrBytes, keepTail: true}
	program := exec.CommandContext(ctx, resp.program[0], resp.program[1:]...)
	program.Stdin, program.Stdout, program.Stderr = bytes.NewReader(input), &out, &stderr
	isolate(program)
	program.WaitDelay = time.Second
	err = program.Run()
	if errors.Is(err, exec.ErrWaitDelay) && ctx.Err() == nil { // the program itself has exited with 0
		resp.printMu.Lock()
		warn(resp.cmd, "a child of the program keeps its output open; later output is not part of the result")
		resp.printMu.Unlock()
	} else if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		text := strings.TrimSpace(string(stderr.b))
		if text == "" {
			text = err.Error()
		}
		return nil, errors.New(text)
	}
	if out.truncated {
		return nil, fmt.Errorf("the program printed more than %d MiB", maxOutputBytes>>20)
	}
	if !utf8.Valid(out.b) {
		return out.b, nil
	}
	text := strings.TrimRight(string(out.b), "\r\n")
	if text == "" {
		return nil, nil
	}
	return parseValue(text), nil
}

// limitedBuffer is a writer that keeps at most limit bytes: the first ones, or the last ones if keepTail is set.
type limitedBuffer struct {
	b         []byte
	limit     int
	keepTail  bool
	truncated bool
}

func (l *limitedBuffer) Write(b []byte) (int, error) {
	l.b = append(l.b, b...)
	if extra := len(l.b) - l.limit; extra > 0 {
		l.truncated = true
		if l.keepTail {
			l.b = append(l.b[:0], l.b[extra:]...)
		} else {
			l.b = l.b[:l.limit]
		}
	}
	return len(b), nil
}

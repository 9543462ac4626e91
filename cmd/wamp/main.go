// Command wamp is a command-line client for any WAMP router. It calls, registers, publishes, subscribes and runs benchmarks.
//
//	go install github.com/wamp-operator/wamp-operator/cmd/wamp@latest
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
)

func main() { os.Exit(run(os.Args[1:], os.Stdin, os.Stdout, os.Stderr)) }

func run(args []string, in io.Reader, out, errors io.Writer) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	root := command()
	root.SetArgs(clientcmd.AllowNegativeNumbers(root, args))
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(errors)
	err := root.ExecuteContext(ctx)
	if err != nil && ctx.Err() == nil {
		fmt.Fprintln(errors, "wamp:", clientcmd.FormatError(err))
	}
	return clientcmd.ExitCode(err)
}

// Command kubectl-wamp is a kubectl plugin. It shows the state of a WampCluster's routers in more detail than the resources'
// statuses do, and runs the client commands of the wamp program in the cluster's realms.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
)

// completer is the name of the executable that kubectl runs for this plugin's shell completions. Users install it as a link
// to this program.
const completer = "kubectl_complete-wamp"

func main() {
	// Discard the logs of the Kubernetes libraries: the user should see only the command's own error.
	log.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	root := command(&plugin{connect: connect})
	root.SetArgs(clientcmd.AllowNegativeNumbers(root, os.Args[1:]))
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == completer {
		root.SetArgs(append([]string{"__complete"}, os.Args[1:]...))
	}
	if cmd, err := root.ExecuteContextC(ctx); err != nil {
		text, code := errorTextAndCode(cmd, err)
		fmt.Fprintln(os.Stderr, "kubectl wamp:", text)
		os.Exit(code)
	}
}

// errorTextAndCode returns the message and exit code for a command's error. Commands that join a realm use the same exit
// codes as the wamp program.
func errorTextAndCode(cmd *cobra.Command, err error) (string, int) {
	if cmd.GroupID != realmGroup {
		return errorWithAdvice(err), 1
	}
	var status apierrors.APIStatus
	var unreachable *clientcmd.UnreachableError
	switch {
	case errors.As(err, &unreachable), errors.Is(err, context.DeadlineExceeded):
	case errors.As(err, &status), meta.IsNoMatchError(err), isNetworkError(err): // an error of the API server, not of a router
		return errorWithAdvice(err), clientcmd.ExitUnreachable
	}
	return clientcmd.FormatError(err), clientcmd.ExitCode(err)
}

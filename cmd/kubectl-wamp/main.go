// Command kubectl-wamp is a plugin of kubectl: kubectl wamp shows what the routers of a WampCluster
// know, which the status of resources tells only in part, and does in its realms what the program wamp does.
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

	"github.com/wamp-operator/wamp-operator/cmd/internal/verbs"
)

// completer is the name under which kubectl asks a plugin for completions: a link to this program.
const completer = "kubectl_complete-wamp"

func main() {
	// Libraries have nothing to say to the user of a command beside its error.
	log.SetLogger(logr.Discard())
	klog.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	root := command(&plugin{connect: connect})
	root.SetArgs(verbs.AllowNegativeNumbers(root, os.Args[1:]))
	if strings.TrimSuffix(filepath.Base(os.Args[0]), ".exe") == completer {
		root.SetArgs(append([]string{"__complete"}, os.Args[1:]...))
	}
	if cmd, err := root.ExecuteContextC(ctx); err != nil {
		text, code := ending(cmd, err)
		fmt.Fprintln(os.Stderr, "kubectl wamp:", text)
		os.Exit(code)
	}
}

// ending returns what the user reads of an error, and the exit code. The commands in a realm have those of wamp.
func ending(cmd *cobra.Command, err error) (string, int) {
	if cmd.GroupID != realmGroup {
		return explained(err), 1
	}
	var status apierrors.APIStatus
	var unreachable *verbs.UnreachableError
	switch {
	case errors.As(err, &unreachable), errors.Is(err, context.DeadlineExceeded):
	case errors.As(err, &status), meta.IsNoMatchError(err), isConnection(err): // of the API server
		return explained(err), verbs.Unreachable
	}
	return verbs.Explained(err), verbs.ExitCode(err)
}

package main

import (
	"errors"
	"net"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/build"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
)

// version is set by the build with -ldflags "-X main.version=…".
var version string

// versionString returns the version of this program.
func versionString() string { return build.Version(version) }

// IDs of the command groups in the help. The commands in realmGroup join a realm as a WAMP client.
const (
	clusterGroup = "cluster"
	realmGroup   = "realm"
)

func command(p *plugin) *cobra.Command {
	root := &cobra.Command{
		Use:   "kubectl-wamp",
		Short: "Inspect the routers of a WampCluster and use its realms",
		Long: `kubectl wamp shows the state of the routers of a WampCluster: registered callees, which of
them receive calls, and whether the routers agree. It can also call, register, publish and
subscribe in the realms of the cluster, and benchmark them.

It reads the resources from the API server and the state from the routers. It connects to
their pods like kubectl port-forward does, and authenticates with the token in the Secret
CLUSTER-admin.`,
		Example: `  kubectl wamp status                    # the WampClusters of the namespace
  kubectl wamp status demo               # an overview of one of them: start here
  kubectl wamp procedures demo --problems
  kubectl wamp callees demo com.example.add
  kubectl wamp explain add               # why the WampProcedure add is not Ready
  kubectl wamp call demo com.example.add 2 3`,
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl wamp"},
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	p.flags(root.PersistentFlags())
	root.AddGroup(&cobra.Group{ID: clusterGroup, Title: "Cluster Commands:"}, &cobra.Group{ID: realmGroup, Title: "Realm Commands:"})
	root.AddCommand(realmCommands(p)...)
	for _, cmd := range []*cobra.Command{
		statusCommand(p), eventsCommand(p), uiCommand(p), proceduresCommand(p), calleesCommand(p), callsCommand(p), topCommand(p), explainCommand(p), reportCommand(p), rotateCommand(p), versionCommand(p),
		drainCommand(p), undrainCommand(p),
	} {
		cmd.GroupID = clusterGroup
		root.AddCommand(cmd)
	}
	clientcmd.ShowUsage(root)
	return root
}

// isNetworkError reports whether err is a network failure, as opposed to an error response from a server.
func isNetworkError(err error) bool {
	var network net.Error
	return errors.As(err, &network)
}

package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/build"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
)

// version is set by the build with -ldflags "-X main.version=…".
var version string

// versionString returns the version of this program.
func versionString() string { return build.Version(version) }

func command() *cobra.Command {
	root := &cobra.Command{
		Use:   "wamp",
		Short: "Call, register, publish and subscribe in a realm of a WAMP router",
		Long: `wamp calls procedures, answers them, publishes and prints events, shows who is in a realm, and
measures how fast it answers. It works with any WAMP router.

By default it connects to ws://localhost:8080/ws and joins realm1 anonymously. WAMP_ADDRESS and
WAMP_REALM change that, and "wamp context set" saves an address and a log-in under a name.
The log-in and TLS come from the variables that services read too, such as WAMP_TICKET_FILE and
WAMP_CA_FILE. WAMP_PROXY names an HTTP proxy. Without it, WebSocket connections follow HTTPS_PROXY,
HTTP_PROXY and NO_PROXY.

status, events, callees, calls and ui read the administration ports of wamp-router: see --admin.

Exit codes: 1 a callee or the router answered with an error, or status --check found a problem,
2 invalid command or another error, 3 the router is unreachable or refuses the client, or the
connection was lost during a call, which may have run, 4 timeout.`,
		Example: `  wamp register com.example.add -- jq '.args | add'
  wamp call com.example.add 2 3
  wamp context set shop --address wss://shop.example/ws --realm shop --method ticket --authid alice`,
		Version:       versionString(),
		SilenceUsage:  true,
		SilenceErrors: true,
	}
	root.SetVersionTemplate("{{.Version}}\n")
	p := &globalOptions{}
	p.flags(root)
	clientcmd.Add(root, "wamp", p.connect, p.watchCalls)
	p.addTopFlags(root)
	root.AddCommand(statusCommand(p), eventsCommand(p), calleesCommand(p), callsCommand(p), uiCommand(p))
	p.addCompletions(root)
	root.AddCommand(contextCommand(p), &cobra.Command{
		Use: "version", Short: "Print the version of this program", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintln(cmd.OutOrStdout(), versionString())
			return err
		},
	})
	clientcmd.ShowUsage(root)
	return root
}

package main

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// devAdmin lists the default admin addresses of the routers that "wamp-router dev" starts.
var devAdmin = []string{"127.0.0.1:8081", "127.0.0.1:8091", "127.0.0.1:8101"}

// routers returns a client for the admin addresses from the flags, the environment or the saved context. The caller must
// close it.
func (o *globalOptions) routers(cmd *cobra.Command) (*routers.Standalone, error) {
	at, err := o.resolveTarget(cmd)
	if err != nil {
		return nil, err
	}
	if len(at.Admin) == 0 {
		at.Admin = devAdmin
	}
	return routers.NewStandalone(at.Admin, at.AdminTokenFile)
}

// readCluster reads the state of the routers, without undeclared procedures. The caller must close the readers.
func (o *globalOptions) readCluster(cmd *cobra.Command) (*routers.Cluster, routers.Readers, error) {
	return o.readClusterWith(cmd, view.Selection{})
}

// readClusterWith is like readCluster, but also reads the undeclared procedures that match selection.
func (o *globalOptions) readClusterWith(cmd *cobra.Command, selection view.Selection) (*routers.Cluster, routers.Readers, error) {
	all, err := o.routers(cmd)
	if err != nil {
		return nil, nil, err
	}
	c, readers, err := all.ReadCluster(cmd.Context(), selection)
	if err != nil {
		all.Close()
		return nil, nil, &clientcmd.UnreachableError{Err: err}
	}
	return c, readers, nil
}

func statusCommand(p *globalOptions) *cobra.Command {
	var output inspect.Output
	var check inspect.Check
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the routers of a cluster, and what needs attention",
		Long: `Shows the problems of the routers, procedures and services, a line for each router and for each
service, and whether the callee lists of the routers are the same. It reads the administration ports.

  REGISTRATIONS  registrations of callees that are connected to this router
  DOCUMENTS      hash of the served documents, or refused
  SEES           live routers known to this router, including itself
  LINKS          other routers that it can send calls to
  LISTS          hash of all callee lists; the same on all routers when nothing changes`,
		Example: `  wamp status
  wamp status --check > /dev/null || echo "look at the cluster"
  wamp status --admin router-0:9090,router-1:9090,router-2:9090 --admin-token-file admin-token`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, readers, err := p.readCluster(cmd)
			if err != nil {
				return err
			}
			defer readers.Close()
			status := render.NewStatus(c, time.Now())
			if err := output.Print(cmd.OutOrStdout(), status); err != nil {
				return err
			}
			return check.Err(status)
		},
	}
	output.Flag(cmd)
	check.Flag(cmd)
	return cmd
}

// historyPrinter prints the part of the routers' history that a realm and a command's argument select.
type historyPrinter func(cmd *cobra.Command, readers routers.Readers, realm, argument string, now time.Time) error

// printHistory returns a command's function that calls printer with all routers of the cluster.
func (p *globalOptions) printHistory(printer historyPrinter) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, args []string) error {
		all, err := p.routers(cmd)
		if err != nil {
			return err
		}
		defer all.Close()
		_, readers, err := all.Discover(cmd.Context())
		if err != nil {
			return &clientcmd.UnreachableError{Err: err}
		}
		return printer(cmd, readers, p.fromFlags.Realm, strings.Join(args, ""), time.Now())
	}
}

func eventsCommand(p *globalOptions) *cobra.Command {
	var events inspect.Events
	cmd := &cobra.Command{
		Use:     "events [NAME]",
		Example: "  wamp events\n  wamp events billing --since 1h --details",
		Args:    cobra.MaximumNArgs(1),
		RunE:    p.printHistory(events.Print),
	}
	events.Describe(cmd)
	return cmd
}

func calleesCommand(p *globalOptions) *cobra.Command {
	var output inspect.Output
	var pattern inspect.Pattern
	cmd := &cobra.Command{
		Use:     "callees PROCEDURE|SERVICE",
		Short:   "List the callees of a procedure and show which of them receive calls",
		Long:    inspect.CalleesHelp,
		Example: `  wamp callees com.example.add`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			match, err := pattern.Match()
			if err != nil {
				return err
			}
			c, readers, err := p.readCluster(cmd)
			if err != nil {
				return err
			}
			defer readers.Close()
			callees, err := inspect.Callees(cmd.Context(), c, readers, p.fromFlags.Realm, args[0], match, time.Now())
			if err != nil {
				return err
			}
			return output.Print(cmd.OutOrStdout(), callees)
		},
	}
	pattern.Flag(cmd)
	output.Flag(cmd)
	return cmd
}

func callsCommand(p *globalOptions) *cobra.Command {
	var calls inspect.Calls
	cmd := &cobra.Command{
		Use:     "calls [TEXT]",
		Example: "  wamp calls\n  wamp calls --failed\n  wamp calls com.billing. --realm shop --slow",
		Args:    cobra.MaximumNArgs(1),
		RunE:    p.printHistory(calls.Print),
	}
	calls.Describe(cmd)
	return cmd
}

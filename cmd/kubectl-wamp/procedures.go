package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func proceduresCommand(p *plugin) *cobra.Command {
	var filter render.Filter
	cmd := &cobra.Command{
		Use:   "procedures CLUSTER",
		Short: "List the registered and declared procedures of a WampCluster",
		Long: `Lists the procedures that have a callee or are declared by a WampProcedure or WampService.

  ACTIVE   the callee that receives the calls, as router/session; all if the policy shares
           them (roundrobin, random); or none
  ROUTERS  the routers that the callees are connected to, with the number of callees
  INSTANCE the instance of the active callee, else its authid and address
  NOTE     not declared; no callee; declared with another policy; or the condition of the
           WampProcedure that is not met`,
		Example: `  kubectl wamp procedures demo --realm realm1
  kubectl wamp procedures demo --match billing      # URIs that contain billing
  kubectl wamp procedures demo --problems           # only those with a note`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: p.completeClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			_, c, err := p.readLiveClusterWith(cmd, args[0], view.Selection{Limit: routers.Everything.Limit, Realm: filter.Realm, Text: filter.Text})
			if err != nil {
				return err
			}
			return p.print(cmd.OutOrStdout(), render.NewProcedures(c, filter))
		},
	}
	p.realmFlag(cmd, &filter.Realm, "show only this realm")
	cmd.Flags().StringVar(&filter.Text, "match", "", "show only URIs that contain this text")
	cmd.Flags().BoolVar(&filter.Problems, "problems", false, "show only procedures with a note")
	p.outputFlag(cmd)
	return cmd
}

func calleesCommand(p *plugin) *cobra.Command {
	var realm string
	var pattern inspect.Pattern
	cmd := &cobra.Command{
		Use:   "callees CLUSTER URI|SERVICE",
		Short: "List the callees of a procedure and show which of them receive calls",
		Long:  inspect.CalleesHelp,
		Example: `  kubectl wamp callees demo com.example.add
  kubectl wamp callees demo com.example. --realm realm1 --pattern prefix`,
		Args:              cobra.ExactArgs(2),
		ValidArgsFunction: p.completeURIsAndServices,
		RunE: func(cmd *cobra.Command, args []string) error {
			match, err := pattern.Match()
			if err != nil {
				return err
			}
			c, readers, err := p.openReaders(cmd, args[0])
			if err != nil {
				return err
			}
			defer readers.Close()
			callees, err := inspect.Callees(cmd.Context(), c, readers, realm, args[1], match, p.now())
			if err != nil {
				return err
			}
			return p.print(cmd.OutOrStdout(), callees)
		},
	}
	p.realmFlag(cmd, &realm, "realm of the procedure")
	pattern.Flag(cmd)
	p.outputFlag(cmd)
	return cmd
}

// openReaders is like readLiveCluster, and also returns a reader for each router. The caller must close the readers.
func (p *plugin) openReaders(cmd *cobra.Command, name string) (*routers.Cluster, routers.Readers, error) {
	s, c, err := p.readLiveCluster(cmd, name)
	if err != nil {
		return nil, nil, err
	}
	readers, err := s.Readers(cmd.Context(), c)
	return c, readers, err
}

// readLiveCluster reads a WampCluster and the state of its routers, without undeclared procedures. It fails unless at least
// one router responds.
func (p *plugin) readLiveCluster(cmd *cobra.Command, name string) (*kubeSession, *routers.Cluster, error) {
	return p.readLiveClusterWith(cmd, name, view.Selection{})
}

// readLiveClusterWith is like readLiveCluster, but also reads the undeclared procedures that match selection.
func (p *plugin) readLiveClusterWith(cmd *cobra.Command, name string, selection view.Selection) (*kubeSession, *routers.Cluster, error) {
	s, err := p.connect(p)
	if err != nil {
		return nil, nil, err
	}
	c, err := s.readLiveCluster(cmd.Context(), types.NamespacedName{Namespace: s.namespace, Name: name}, selection)
	return s, c, err
}

// readLiveCluster reads a WampCluster and the state of its routers, with the undeclared procedures that match selection. It
// fails unless at least one router responds.
func (s *kubeSession) readLiveCluster(ctx context.Context, name types.NamespacedName, selection view.Selection) (*routers.Cluster, error) {
	c, err := s.ReadClusterWith(ctx, name, selection)
	switch {
	case err != nil:
		return nil, err
	case c.QueryError != "":
		return nil, errors.New(c.QueryError)
	case len(c.States) > 0:
		return c, nil
	}
	for pod, why := range c.Errors {
		return nil, fmt.Errorf("no router of WampCluster %s responds; %s: %s", name.Name, pod, why)
	}
	return nil, fmt.Errorf("WampCluster %[1]s has no running routers: see kubectl wamp status %[1]s", name.Name)
}

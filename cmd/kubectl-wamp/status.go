package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
)

func statusCommand(p *plugin) *cobra.Command {
	allNamespaces := false
	cmd := &cobra.Command{
		Use:   "status [CLUSTER]",
		Short: "Show the status of a WampCluster and its routers",
		Long: `Shows the conditions of a WampCluster that need attention, the most important one first;
problems that the routers report; a line for each router; and whether the callee lists of
the routers are the same.

  STATE          state of the router (ready, not ready, draining, minority), or the state
                 of its pod if the router does not respond
  REGISTRATIONS  registrations of callees that are connected to this router
  SNAPSHOT       served (the latest realms and procedures), older, or refused
  SEES           live routers known to this router, including itself, of spec.replicas
  LINKS          other routers that it can send calls to
  LISTS          hash of all callee lists; the same on all routers when nothing changes

Without a name it shows the only WampCluster of the namespace, or a line for each.`,
		Example: `  kubectl wamp status demo -n shop
  kubectl wamp status -A --check
  kubectl wamp status demo -o json | jq '.routers[] | select(.state != "ready")'`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: p.completeClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := p.connect(p)
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return p.clusters(cmd, s, allNamespaces)
			}
			return p.status(cmd, s, types.NamespacedName{Namespace: s.namespace, Name: args[0]})
		},
	}
	cmd.Flags().BoolVarP(&allNamespaces, "all-namespaces", "A", false, "list the WampClusters of all namespaces")
	p.outputFlag(cmd)
	p.check.Flag(cmd)
	return cmd
}

func (p *plugin) status(cmd *cobra.Command, s *kubeSession, name types.NamespacedName) error {
	c, err := s.ReadCluster(cmd.Context(), name)
	if err != nil {
		return err
	}
	status := render.NewStatus(c, p.now())
	if err := p.print(cmd.OutOrStdout(), status); err != nil {
		return err
	}
	return p.check.Err(status)
}

func (p *plugin) clusters(cmd *cobra.Command, s *kubeSession, allNamespaces bool) error {
	list, err := s.clusters(cmd.Context(), allNamespaces)
	if err != nil {
		return err
	}
	switch {
	case len(list) == 0 && allNamespaces:
		return fmt.Errorf("no WampClusters found in any namespace")
	case len(list) == 0:
		return fmt.Errorf("no WampClusters found in namespace %s: choose another namespace with -n, or list all with -A", s.namespace)
	case len(list) == 1 && !allNamespaces:
		return p.status(cmd, s, client.ObjectKeyFromObject(&list[0]))
	}
	operatorLastSeen := map[string]time.Time{}
	for i := range list {
		if _, asked := operatorLastSeen[list[i].Namespace]; !asked {
			operatorLastSeen[list[i].Namespace] = s.OperatorLastSeen(cmd.Context(), list[i].Namespace)
		}
	}
	if err := p.print(cmd.OutOrStdout(), render.NewClusters(list, operatorLastSeen, p.now())); err != nil {
		return err
	}
	return p.checkAll(cmd.Context(), s, list)
}

// checkAll implements --check for a list of clusters. It queries the routers of each, because a WampCluster's conditions do
// not show the problems of its services.
func (p *plugin) checkAll(ctx context.Context, s *kubeSession, list []v1alpha1.WampCluster) error {
	if !p.check {
		return nil
	}
	var all []*render.Status
	for i := range list {
		c, err := s.ReadCluster(ctx, client.ObjectKeyFromObject(&list[i]))
		if err != nil {
			return err
		}
		all = append(all, render.NewStatus(c, p.now()))
	}
	return p.check.Err(all...)
}

// clusters lists the WampClusters of the selected namespace or of all namespaces, sorted by namespace and name.
func (s *kubeSession) clusters(ctx context.Context, allNamespaces bool) ([]v1alpha1.WampCluster, error) {
	var list v1alpha1.WampClusterList
	namespace := s.namespace
	if allNamespaces {
		namespace = ""
	}
	if err := s.Client.List(ctx, &list, client.InNamespace(namespace)); err != nil {
		return nil, err
	}
	slices.SortFunc(list.Items, func(a, b v1alpha1.WampCluster) int {
		return strings.Compare(a.Namespace+"/"+a.Name, b.Namespace+"/"+b.Name)
	})
	return list.Items, nil
}

package main

import (
	"context"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
)

// completeWith connects to Kubernetes and returns the names from find as shell completions. It offers nothing if it cannot
// connect.
func (p *plugin) completeWith(cmd *cobra.Command, find func(context.Context, *kubeSession) []string) ([]cobra.Completion, cobra.ShellCompDirective) {
	s, err := p.connect(p)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), clientcmd.CompletionTimeout)
	defer cancel()
	return clientcmd.Completions(find(ctx, s))
}

func (p *plugin) completeClusters(cmd *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return p.completeWith(cmd, func(ctx context.Context, s *kubeSession) (names []string) {
		list, _ := s.clusters(ctx, false)
		for _, c := range list {
			names = append(names, c.Name)
		}
		return names
	})
}

func (p *plugin) completeProcedures(cmd *cobra.Command, args []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return p.completeWith(cmd, func(ctx context.Context, s *kubeSession) (names []string) {
		var list v1alpha1.WampProcedureList
		_ = s.Client.List(ctx, &list, client.InNamespace(s.namespace))
		for _, item := range list.Items {
			names = append(names, item.Name)
		}
		var services v1alpha1.WampServiceList
		_ = s.Client.List(ctx, &services, client.InNamespace(s.namespace))
		for i := range services.Items {
			names = append(names, services.Items[i].Name)
		}
		return names
	})
}

// completeInstances completes the first argument with WampServices and WampProcedures, and the second with the instances in
// that resource's status.
func (p *plugin) completeInstances(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return p.completeProcedures(cmd, args, word)
	}
	return p.completeWith(cmd, func(ctx context.Context, s *kubeSession) (names []string) {
		found, _ := s.declarations(ctx, args[0])
		for _, d := range found {
			if d.service != nil {
				for _, instance := range d.service.Status.InstanceList {
					names = append(names, instance.Instance)
				}
				continue
			}
			for _, callee := range d.procedure.Status.CalleeList {
				names = append(names, callee.Instance)
			}
		}
		return names
	})
}

// completeURIs completes the first argument with WampClusters, and the second with the URIs of that cluster's procedures.
func (p *plugin) completeURIs(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return p.completeClusters(cmd, args, word)
	}
	return p.namesInCluster(cmd, args[0], word, func(procedures, _ []string) []string { return procedures })
}

// completeURIsAndServices completes the first argument with WampClusters, and the second with that cluster's procedure URIs
// and service names.
func (p *plugin) completeURIsAndServices(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) != 1 {
		return p.completeClusters(cmd, args, word)
	}
	return p.namesInCluster(cmd, args[0], word, func(procedures, services []string) []string { return append(procedures, services...) })
}

// completeServices offers the services of the cluster that the first argument names.
func (p *plugin) completeServices(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	if len(args) == 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return p.namesInCluster(cmd, args[0], word, func(_, services []string) []string { return services })
}

func (p *plugin) namesInCluster(cmd *cobra.Command, cluster, word string, choose func(procedures, services []string) []string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return p.completeWith(cmd, func(ctx context.Context, s *kubeSession) []string {
		c, err := s.ReadClusterWith(ctx, types.NamespacedName{Namespace: s.namespace, Name: cluster}, routers.Suggestions(word))
		if err != nil {
			return nil
		}
		return choose(render.Names(c))
	})
}

func (p *plugin) completeRealms(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return p.completeWith(cmd, func(ctx context.Context, s *kubeSession) (names []string) {
		var list v1alpha1.WampRealmList
		_ = s.Client.List(ctx, &list, client.InNamespace(s.namespace))
		for _, item := range list.Items {
			names = append(names, item.Spec.Realm)
		}
		return names
	})
}

// realmFlag adds --realm.
func (p *plugin) realmFlag(cmd *cobra.Command, into *string, usage string) {
	cmd.Flags().StringVar(into, "realm", "", usage)
	if err := cmd.RegisterFlagCompletionFunc("realm", p.completeRealms); err != nil {
		panic(err) // cannot happen: the flag has just been added
	}
}

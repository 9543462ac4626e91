package main

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
)

// addCompletions adds the shell completions that read names of realms, procedures and services from the admin ports.
func (o *globalOptions) addCompletions(root *cobra.Command) {
	clientcmd.CompleteFlagWith(root, "realm", o.completeFromRouters(realmNames))
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "callees", "events", "top":
			cmd.ValidArgsFunction = clientcmd.FirstArgument(o.completeFromRouters(procedureNames, serviceNames))
		case "calls":
			cmd.ValidArgsFunction = clientcmd.FirstArgument(o.completeFromRouters(procedureNames))
		case "switchover":
			clientcmd.CompleteFlagWith(cmd, "service", o.completeFromRouters(serviceNames))
		}
	}
}

// completeFromRouters returns a shell completion function that reads the routers' state, and offers the names that the given
// functions extract from it.
func (o *globalOptions) completeFromRouters(finders ...func(*routers.Cluster) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		ctx, cancel := context.WithTimeout(cmd.Context(), clientcmd.CompletionTimeout)
		defer cancel()
		cmd.SetContext(ctx)
		c, readers, err := o.readClusterWith(cmd, routers.Suggestions(word))
		if err != nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer readers.Close()
		var names []string
		for _, find := range finders {
			names = append(names, find(c)...)
		}
		return clientcmd.Completions(names)
	}
}

func procedureNames(c *routers.Cluster) []string {
	procedures, _ := render.Names(c)
	return procedures
}

func serviceNames(c *routers.Cluster) []string {
	_, services := render.Names(c)
	return services
}

func realmNames(c *routers.Cluster) (names []string) {
	for i := range c.Realms {
		names = append(names, c.Realms[i].Spec.Realm)
	}
	return names
}

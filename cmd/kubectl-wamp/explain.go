package main

import (
	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
)

func explainCommand(p *plugin) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "explain PROCEDURE",
		Short: "Explain why a WampProcedure or WampService is not Ready",
		Long: `Checks the WampCluster, the WampRealm, the declaration, the configuration of the routers
and the registered callees. For each check that fails it shows the cause and what to do.
It ends with the settings that calls have: idempotent, hold, timeout and maxAttempts.
If both kinds have the name, write wampservice/NAME for the service.`,
		Example:           `  kubectl wamp explain add -n shop`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: p.completeProcedures,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := p.connect(p)
			if err != nil {
				return err
			}
			found, err := s.declarations(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			if service := found[0].service; service != nil {
				c, missing := s.ReadClusterWith(cmd.Context(), service.Spec.ClusterRef.Key(service.Namespace), routers.Everything)
				return p.print(cmd.OutOrStdout(), render.NewServiceExplanation(service, c, missing))
			}
			procedure := found[0].procedure
			c, missing := s.ReadClusterWith(cmd.Context(), procedure.Spec.ClusterRef.Key(procedure.Namespace), routers.Everything)
			return p.print(cmd.OutOrStdout(), render.NewExplanation(procedure, c, missing))
		},
	}
	p.outputFlag(cmd)
	return cmd
}

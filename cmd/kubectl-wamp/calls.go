package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
)

func callsCommand(p *plugin) *cobra.Command {
	var calls inspect.Calls
	var realm string
	cmd := &cobra.Command{
		Use:               "calls CLUSTER [TEXT]",
		Example:           "  kubectl wamp calls demo\n  kubectl wamp calls demo --failed\n  kubectl wamp calls demo com.billing. --realm shop --slow",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: p.completeURIs,
		RunE: func(cmd *cobra.Command, args []string) error {
			_, readers, err := p.openReaders(cmd, args[0])
			if err != nil {
				return err
			}
			defer readers.Close()
			return calls.Print(cmd, readers, realm, strings.Join(args[1:], ""), p.now())
		},
	}
	p.realmFlag(cmd, &realm, "show only this realm")
	calls.Describe(cmd)
	return cmd
}

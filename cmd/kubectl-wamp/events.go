package main

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
)

func eventsCommand(p *plugin) *cobra.Command {
	var events inspect.Events
	var realm string
	cmd := &cobra.Command{
		Use:               "events CLUSTER [NAME]",
		Example:           "  kubectl wamp events demo\n  kubectl wamp events demo billing --since 1h --details",
		Args:              cobra.RangeArgs(1, 2),
		ValidArgsFunction: p.completeURIsAndServices,
		RunE: func(cmd *cobra.Command, args []string) error {
			_, readers, err := p.openReaders(cmd, args[0])
			if err != nil {
				return err
			}
			defer readers.Close()
			return events.Print(cmd, readers, realm, strings.Join(args[1:], ""), p.now())
		},
	}
	p.realmFlag(cmd, &realm, "show only this realm")
	events.Describe(cmd)
	return cmd
}

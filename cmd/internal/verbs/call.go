package verbs

import (
	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func callCommand(t *tool, name string) *cobra.Command {
	var with arguments
	progress := false
	cmd := &cobra.Command{
		Use:   "call PROCEDURE [ARGUMENT…]",
		Short: "Call a procedure and print its result",
		Long: `Calls a procedure and prints its result: text as it is, all else in JSON, each argument
on a line of its own. An error of the callee or the router ends it with code 1.

` + argumentsHelp,
		Example: `  ` + name + ` call com.example.add 2 3
  ` + name + ` call com.example.order '{"item": "chair"}' -k express=true
  ` + name + ` call com.example.order - < order.json
  ` + name + ` call wamp.session.count -o json | jq '.args[0]'`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: t.completeProcedures,
		RunE: func(cmd *cobra.Command, args []string) error {
			m, err := with.parse(cmd, args[1:])
			if err != nil {
				return err
			}
			c, err := t.quiet(cmd)
			if err != nil {
				return err
			}
			defer c.Close()
			return with.each(cmd, m, func() error { return t.call(cmd, c, args[0], m.list(), progress) })
		},
	}
	with.flags(cmd)
	cmd.Flags().BoolVar(&progress, "progress", false, "ask for progressive results, and print each")
	t.timeoutFlag(cmd)
	return cmd
}

// call makes one call and prints its results.
func (t *tool) call(cmd *cobra.Command, c *client.Client, procedure string, args []any, progress bool) error {
	ctx, cancel := t.within(cmd)
	defer cancel()
	var failed error
	if progress {
		args = append(args, client.Progress(func(r *client.Result) {
			if err := t.show(cmd, &r.Message); err != nil {
				failed = err
				cancel()
			}
		}))
	}
	result, err := c.Call(ctx, procedure, args...)
	switch {
	case failed != nil:
		return failed
	case err != nil:
		return err
	}
	return t.show(cmd, &result.Message)
}

// show prints the arguments of a message.
func (t *tool) show(cmd *cobra.Command, m *client.Message) error {
	if t.output.forScripts() {
		return t.output.print(cmd.OutOrStdout(), m)
	}
	c, err := contentOf(m)
	if err != nil {
		return err
	}
	for _, line := range c.lines() {
		if err := printLine(cmd.OutOrStdout(), line); err != nil {
			return err
		}
	}
	return nil
}

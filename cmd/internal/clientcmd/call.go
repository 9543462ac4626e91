package clientcmd

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/router/client"
)

func callCommand(t *commandEnv, name string) *cobra.Command {
	var with messageFlags
	progress := false
	all := false
	instance := ""
	cmd := &cobra.Command{
		Use:   "call PROCEDURE [ARGUMENT…]",
		Short: "Call a procedure and print its result",
		Long: `Calls a procedure and prints its result: text as it is, all else in JSON, each argument
on a line of its own. An error of the callee or the router ends it with code 1.

In a pool, --instance calls the worker with that name, and --all calls each worker. --all prints
a row for each, and ends with code 1 if one has failed.

` + argumentsHelp,
		Example: `  ` + name + ` call com.example.add 2 3
  ` + name + ` call com.example.order '{"item": "chair"}' -k express=true
  ` + name + ` call com.example.order - < order.json
  ` + name + ` call com.example.reload --all
  ` + name + ` call com.example.version --instance worker-3
  ` + name + ` call wamp.session.count -o json | jq '.args[0]'`,
		Args:              cobra.MinimumNArgs(1),
		ValidArgsFunction: t.completeProcedures,
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("instance") && instance == "" {
				return errors.New("--instance is empty: write the name of a worker")
			}
			m, err := with.parse(args[1:])
			if err != nil {
				return err
			}
			if _, given := m.options["timeout"]; given && all {
				return errors.New("--all does not take the option timeout: use --timeout")
			}
			if m.options["receive_progress"] == true && !progress {
				return errors.New("the option receive_progress would drop the progressive results: use --progress, which prints them")
			}
			c, err := t.connectShortLived(cmd)
			if err != nil {
				return err
			}
			defer c.Close()
			return with.sendEach(cmd.Context(), cmd, m, func() error {
				list := m.list()
				if all {
					return t.callAll(cmd, c, args[0], list)
				}
				if instance != "" {
					list = append(list, client.Instance(instance))
				}
				return t.call(cmd, c, args[0], list, progress)
			})
		},
	}
	with.flags(cmd)
	cmd.Flags().BoolVar(&progress, "progress", false, "ask for progressive results, and print each")
	cmd.Flags().BoolVar(&all, "all", false, "call each worker of a pool")
	cmd.Flags().StringVar(&instance, "instance", "", "call the worker of a pool that has this name")
	cmd.MarkFlagsMutuallyExclusive("all", "instance")
	cmd.MarkFlagsMutuallyExclusive("all", "progress")
	t.timeoutFlag(cmd)
	return cmd
}

// call makes one call and prints its results.
func (env *commandEnv) call(cmd *cobra.Command, c *client.Client, procedure string, args []any, progress bool) error {
	ctx, cancel := env.withTimeout(cmd)
	defer cancel()
	var failed error
	if progress {
		args = append(args, client.Progress(func(r *client.Result) {
			if err := env.show(cmd, &r.Message); err != nil {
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
	return env.show(cmd, &result.Message)
}

// show prints the arguments of a message.
func (env *commandEnv) show(cmd *cobra.Command, m *client.Message) error {
	if env.output.isStructured() {
		return env.output.print(cmd.OutOrStdout(), m)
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

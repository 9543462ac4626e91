package clientcmd

import (
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// CompletionTimeout limits the lookups for shell completion.
const CompletionTimeout = 3 * time.Second

// Completions returns names as shell completions: sorted, without duplicates, and without names that contain shell
// metacharacters.
func Completions(names []string) ([]cobra.Completion, cobra.ShellCompDirective) {
	names = slices.DeleteFunc(names, func(name string) bool { return !terminal.IsPlainName(name) })
	slices.Sort(names)
	return slices.Compact(names), cobra.ShellCompDirectiveNoFileComp
}

// FirstArgument returns a completion that applies only to the first argument of a command.
func FirstArgument(complete cobra.CompletionFunc) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return complete(cmd, args, word)
	}
}

// CompleteFlagWith sets the completion of a flag.
func CompleteFlagWith(cmd *cobra.Command, flag string, complete cobra.CompletionFunc) {
	if err := cmd.RegisterFlagCompletionFunc(flag, complete); err != nil {
		panic(err) // the flag does not exist, or already has a completion
	}
}

// CompleteFlag sets a fixed list of words as the shell completions of a flag.
func CompleteFlag(cmd *cobra.Command, flag string, words ...cobra.Completion) {
	CompleteFlagWith(cmd, flag, cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
}

// completeFromRealm returns a completion function that joins the realm and offers the names that find returns.
func (env *commandEnv) completeFromRealm(find func(context.Context, *client.Client) []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]cobra.Completion, cobra.ShellCompDirective) {
		c, err := env.connectShortLived(cmd)
		if err != nil {
			return nil, cobra.ShellCompDirectiveError
		}
		defer c.Close()
		ctx, cancel := context.WithTimeout(cmd.Context(), CompletionTimeout)
		defer cancel()
		return Completions(find(ctx, c))
	}
}

// completeProcedures offers the URIs that can be called.
func (env *commandEnv) completeProcedures(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return FirstArgument(env.completeFromRealm(procedureNames))(cmd, args, word)
}

// completeTopics offers the topics that have subscribers.
func (env *commandEnv) completeTopics(cmd *cobra.Command, args []string, word string) ([]cobra.Completion, cobra.ShellCompDirective) {
	return FirstArgument(env.completeFromRealm(topicNames))(cmd, args, word)
}

func procedureNames(ctx context.Context, c *client.Client) (names []string) {
	all, _ := procedures(ctx, c)
	for _, p := range all {
		if p.Match == "exact" {
			names = append(names, p.URI)
		}
	}
	return names
}

func topicNames(ctx context.Context, c *client.Client) []string {
	var lists map[string][]uint64
	if callMeta(ctx, c, &lists, "wamp.subscription.list") != nil {
		return nil
	}
	names, _ := getAll(lists["exact"], func(id uint64) (string, error) {
		var subscription struct{ URI string }
		err := callMeta(ctx, c, &subscription, "wamp.subscription.get", id)
		return subscription.URI, err
	})
	return names
}

func instanceNames(ctx context.Context, c *client.Client) (names []string) {
	all, _ := sessions(ctx, c, nil)
	for _, s := range all {
		if s.ID != c.Session().ID {
			names = append(names, s.Instance)
		}
	}
	return names
}

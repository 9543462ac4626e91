package inspect

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Calls holds the flags of the "calls" command.
type Calls struct {
	output       Output
	limit        int
	failed, slow bool
}

// Describe adds the help and the flags to cmd.
func (c *Calls) Describe(cmd *cobra.Command) {
	cmd.Short = "List the calls that are open, that have failed, or that were slow"
	cmd.Long = `Lists the open calls of WAMP clients, or those whose procedure contains a text. Payloads are never shown.

  AGE       the time since the router received the call
  STATE     running (a callee has the call), or waiting (for a callee, or for its concurrency)
  CALLER    the instance of the caller, else its authid; FROM is its router
  INSTANCE  the instance of the callee, else its authid; AT is its router

--failed and --slow list the calls of the last hour, the newest first. Calls with the same cause, URI
and error are one line, which describes the latest of them; -o json has the latest three. Beyond five
lines with one cause and declaration, the others come last. A stopping router passes its calls to the
others. If calls may be missing, as after the loss of a router, a note says how far back the list goes.

  CAUSE     RuntimeError, TimedOut, GivenUp (by the caller, after 2 s or more), Lost, NoCallee,
            NoMajority, Refused, Denied, PermissionRemoved or UnknownURI. An ApplicationError is an
            answer of the callee, and no failure. Slow is a result after latencyTarget, or after 1 s
            without one
  WAITED    the time until a callee had the call; RAN is the time at the callee. Both are ? if
            only the sum is known, as when the callee's router was lost with the call
  TRACE     the trace id, if the call had a trace context`
	cmd.Flags().BoolVar(&c.failed, "failed", false, "list recent calls that ended with an error")
	cmd.Flags().BoolVar(&c.slow, "slow", false, "list recent calls whose result came late")
	cmd.Flags().IntVar(&c.limit, "limit", 50, fmt.Sprintf("how many calls to list, at most %d", view.MaxOpenCalls))
	c.output.Flag(cmd)
}

// Print fetches the open calls from the routers, or with --failed or --slow the ended calls, and prints those whose URI
// contains text. An empty realm selects all realms.
func (c *Calls) Print(cmd *cobra.Command, readers routers.Readers, realm, text string, now time.Time) error {
	if c.limit < 1 || c.limit > view.MaxOpenCalls {
		return fmt.Errorf("--limit %d: write a number from 1 to %d", c.limit, view.MaxOpenCalls)
	}
	if c.failed || c.slow {
		return c.printEnded(cmd, readers, realm, text, now)
	}
	return c.output.Print(cmd.OutOrStdout(), render.NewCalls(readers.OpenCalls(cmd.Context(), realm, text, c.limit)))
}

func (c *Calls) printEnded(cmd *cobra.Command, readers routers.Readers, realm, text string, now time.Time) error {
	selects := func(group *view.CallGroup) bool {
		return group.Cause.IsListed(c.failed, c.slow) && (realm == "" || group.Realm == realm) && strings.Contains(group.URI, text)
	}
	ended, omitted, failures := readers.EndedCalls(cmd.Context(), selects, c.limit)
	if len(failures) > 0 && len(failures) == len(readers) {
		first := slices.MinFunc(slices.Collect(maps.Keys(failures)), routers.CompareNames)
		return fmt.Errorf("no router reports its failed and slow calls; %s: %s", first, failures[first])
	}
	return c.output.Print(cmd.OutOrStdout(), render.NewEndedCalls(ended, c.failed, c.slow, omitted, failures, now))
}

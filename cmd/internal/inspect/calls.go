package inspect

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Calls is what the flags of a command calls choose.
type Calls struct {
	output Output
	limit  int
}

// Describe adds the help and the flags to cmd.
func (c *Calls) Describe(cmd *cobra.Command) {
	cmd.Short = "List the calls that run or wait right now, the oldest first"
	cmd.Long = `Lists the open calls of WAMP clients, or those whose procedure contains a text. Payloads are never shown.

  AGE       the time since the router received the call
  STATE     running (a callee has the call), or waiting (for a callee, or for its concurrency)
  CALLER    the instance of the caller, else its authid; FROM is its router
  INSTANCE  the instance of the callee, else its authid; AT is its router`
	cmd.Flags().IntVar(&c.limit, "limit", 50, fmt.Sprintf("how many calls to list, at most %d", view.MaxOpenCalls))
	c.output.Flag(cmd)
}

// Print asks the routers and prints their calls. An empty realm selects all.
func (c *Calls) Print(cmd *cobra.Command, readers routers.Readers, realm, text string) error {
	if c.limit < 1 || c.limit > view.MaxOpenCalls {
		return fmt.Errorf("--limit %d: write a number from 1 to %d", c.limit, view.MaxOpenCalls)
	}
	return c.output.Print(cmd.OutOrStdout(), render.NewCalls(readers.OpenCalls(cmd.Context(), realm, text, c.limit)))
}

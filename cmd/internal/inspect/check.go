package inspect

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
)

// Check is the value of the "status" command's flag --check.
type Check bool

// Flag adds --check to cmd.
func (c *Check) Flag(cmd *cobra.Command) {
	cmd.Flags().BoolVar((*bool)(c), "check", false, "exit with code 1 if something needs attention")
}

// Err returns an error if --check is set and any of the clusters needs attention.
func (c *Check) Err(all ...*render.Status) error {
	var names []string
	for _, status := range all {
		if bool(*c) && status.NeedsAttention {
			names = append(names, strings.TrimPrefix(status.Namespace+"/"+status.Name, "/"))
		}
	}
	switch {
	case len(names) == 0:
		return nil
	case len(all) == 1:
		return clientcmd.ErrNeedsAttention
	}
	return fmt.Errorf("%s: %w", strings.Join(names, ", "), clientcmd.ErrNeedsAttention)
}

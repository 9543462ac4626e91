package clientcmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// ShowUsage makes cmd and its subcommands append their usage line to errors about their arguments.
func ShowUsage(cmd *cobra.Command) {
	for _, below := range cmd.Commands() {
		ShowUsage(below)
	}
	check := cmd.Args
	if check == nil {
		return
	}
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			return fmt.Errorf("%w: write %s", err, strings.TrimSuffix(cmd.UseLine(), " [flags]"))
		}
		return nil
	}
}

// AllowNegativeNumbers returns the command line with a space before each argument that is a negative
// number. pflag would take -3 for a flag; with the space it is an argument, and still the same JSON.
func AllowNegativeNumbers(root *cobra.Command, args []string) []string {
	cmd, _, err := root.Find(args)
	if err != nil {
		return args
	}
	args = slices.Clone(args)
	for i := 0; i < len(args) && args[i] != "--"; i++ {
		switch arg := args[i]; {
		case !strings.HasPrefix(arg, "-"):
		case jsonError(arg) == nil:
			args[i] = " " + arg
		case takesValue(cmd, arg):
			i++
		}
	}
	return args
}

// takesValue reports whether arg is a flag whose value is the next argument.
func takesValue(cmd *cobra.Command, arg string) bool {
	flag := cmd.Flag(strings.TrimPrefix(arg, "--"))
	if len(arg) == 2 {
		flag = cmd.Flags().ShorthandLookup(arg[1:])
	}
	return flag != nil && flag.NoOptDefVal == ""
}

// Package inspect implements the parts of the commands status, events, callees, calls and ui that wamp and kubectl wamp
// share. Each program locates the routers itself.
package inspect

import (
	"encoding/json"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
)

// Output is the value of the flag -o: table, text, json or yaml.
type Output string

// Flag adds -o to a command that prints a report.
func (o *Output) Flag(cmd *cobra.Command) {
	cmd.Flags().StringVarP((*string)(o), "output", "o", "table", "table (or text), json or yaml")
	clientcmd.CompleteFlag(cmd, "output", "table", "json", "yaml")
	check := cmd.Args
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		switch *o {
		case "table", "text", "json", "yaml":
			return check(cmd, args)
		}
		return fmt.Errorf("-o %q: write table, json or yaml", *o)
	}
}

// Report is the result of a command. Write prints it as text; for -o json and -o yaml, the value itself is marshaled.
type Report interface{ Write(w io.Writer) error }

// Print writes a report in the chosen format.
func (o *Output) Print(w io.Writer, r Report) error {
	var out []byte
	var err error
	switch *o {
	case "json":
		out, err = json.MarshalIndent(r, "", "  ")
		out = append(out, '\n')
		if terminal.IsTerminal(w) {
			w = terminal.JSON{To: w}
		}
	case "yaml":
		out, err = terminal.YAML(r)
		if terminal.IsTerminal(w) {
			out = []byte(terminal.Printable(string(out), "\n"))
		}
	default:
		return r.Write(w)
	}
	if err == nil {
		_, err = w.Write(out)
	}
	return err
}

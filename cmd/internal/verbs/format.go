package verbs

import (
	"bytes"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/cmd/internal/printable"
)

// FormatUsage describes the flag -o, which takes the same values in all commands.
const FormatUsage = "text (or table), json or yaml"

// CompleteFormat offers the values of -o.
func CompleteFormat(cmd *cobra.Command) { CompleteFlag(cmd, "output", "text", "table", "json", "yaml") }

// CheckFormat returns an error unless format is a value of -o.
func CheckFormat(format string) error {
	switch format {
	case "text", "table", "json", "yaml":
		return nil
	}
	return fmt.Errorf("-o %q: write text, json or yaml", format)
}

// chooseFormat reduces the value of -o to text or json, which is all that the commands print. YAML is converted from JSON.
func (t *tool) chooseFormat(cmd *cobra.Command) error {
	err := CheckFormat(t.output)
	switch t.output {
	case "table":
		t.output = "text"
	case "yaml":
		t.output = "json"
		cmd.SetOut(&yamlWriter{to: cmd.OutOrStdout()})
	}
	return err
}

// yamlWriter writes each line of JSON as a YAML document.
type yamlWriter struct {
	to io.Writer
	// partial is the beginning of a line.
	partial []byte
}

func (w *yamlWriter) Write(b []byte) (int, error) {
	w.partial = append(w.partial, b...)
	for {
		line, rest, complete := bytes.Cut(w.partial, []byte("\n"))
		if !complete {
			return len(b), nil
		}
		w.partial = rest
		document, err := yaml.JSONToYAML(line)
		if err != nil {
			return 0, fmt.Errorf("converting the output to YAML: %w", err)
		}
		text := string(document)
		if printable.IsTerminal(w.to) {
			text = printable.Text(text, "\n")
		}
		if _, err := io.WriteString(w.to, "---\n"+text); err != nil {
			return 0, err
		}
	}
}

package clientcmd

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// content holds the positional and keyword arguments of a WAMP message, each as JSON.
type content struct {
	Args   []json.RawMessage          `json:"args,omitempty"`
	Kwargs map[string]json.RawMessage `json:"kwargs,omitempty"`
}

func contentOf(m *client.Message) (c content, err error) {
	text, err := m.MarshalJSON()
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	return c, err
}

// lines formats each argument for text output: strings without quotes, and everything else as JSON.
func (c *content) lines() []string {
	lines := make([]string, 0, len(c.Args)+len(c.Kwargs))
	for _, a := range c.Args {
		lines = append(lines, formatValue(a))
	}
	for _, name := range slices.Sorted(maps.Keys(c.Kwargs)) {
		lines = append(lines, name+": "+formatValue(c.Kwargs[name]))
	}
	return lines
}

// maxInlineJSON is the length in bytes above which a list or dictionary is printed indented, on several lines.
const maxInlineJSON = 100

func formatValue(raw json.RawMessage) string {
	var text string
	if json.Unmarshal(raw, &text) == nil && !strings.HasPrefix(text, "\x00") && len(raw) > 0 && raw[0] == '"' {
		return text
	}
	var b bytes.Buffer
	if len(raw) > maxInlineJSON && json.Indent(&b, raw, "", "  ") == nil {
		return b.String()
	}
	return string(raw)
}

// printLine writes a line of a message's payload. On a terminal it escapes unprintable characters, except for line breaks,
// tabs, and the Unicode spaces and joiners of ordinary text. Files and pipes get the line unchanged.
func printLine(w io.Writer, line string) error {
	if terminal.IsTerminal(w) {
		line = terminal.Printable(strings.ReplaceAll(line, "\r\n", "\n"), "\n\t\u00a0\u202f\u3000\u200c\u200d")
	}
	_, err := fmt.Fprintln(w, line)
	return err
}

// table writes rows in aligned columns, as kubectl does. An empty cell is printed as a dash.
func table(w io.Writer, head []string, rows [][]string) error {
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	for _, row := range append([][]string{head}, rows...) {
		cells := make([]string, len(row))
		for i, cell := range row {
			if cells[i] = sanitize(cell); cell == "" {
				cells[i] = "-"
			}
		}
		fmt.Fprintln(t, strings.Join(cells, "\t"))
	}
	return t.Flush()
}

// sanitize escapes line breaks and unprintable characters. The text comes from other clients, and must not be able to move
// the terminal's cursor or forge lines of output.
func sanitize(text string) string {
	return terminal.Printable(strings.ReplaceAll(text, "\n", `\n`), "")
}

// compact returns JSON without the line breaks and other white space that its sender put between values.
func compact(raw json.RawMessage) string {
	var b bytes.Buffer
	if json.Compact(&b, raw) != nil {
		return string(raw)
	}
	return b.String()
}

package render

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
)

// width is the column at which text is wrapped.
const width = 100

// table writes rows in aligned columns, as kubectl does. An empty cell is printed as a dash, so that awk sees the same
// number of fields in each row.
func table(w io.Writer, head []string, rows [][]string) error {
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	for _, row := range append([][]string{head}, rows...) {
		line := make([]string, len(row))
		for i, cell := range row {
			if line[i] = sanitize(cell); cell == "" {
				line[i] = "-"
			}
		}
		fmt.Fprintln(t, strings.Join(line, "\t"))
	}
	return t.Flush()
}

// wrapped wraps sentence into lines. The first line begins with prefix, and the others are indented by the length of prefix.
func wrapped(prefix, sentence string) string {
	words := strings.Join(strings.Fields(sentence), " ") // sanitize would escape line ends and tabs
	lines := phrase.Wrap(sanitize(words), width-len(prefix))
	return prefix + strings.Join(lines, "\n"+strings.Repeat(" ", len(prefix))) + "\n"
}

// sanitize escapes unprintable characters. Clients choose URIs and names, so these must not be able to move the terminal's
// cursor.
func sanitize(text string) string { return terminal.Printable(text, "") }

// ago returns the time from since to now in the format of kubectl's AGE column, or "" if since is zero.
func ago(now, since time.Time) string {
	if since.IsZero() {
		return ""
	}
	return duration.HumanDuration(max(0, now.Sub(since)))
}

// program returns the name of the program that the user is running, for hints in the output.
func program(c *routers.Cluster) string {
	if c.Standalone() {
		return "wamp"
	}
	return "kubectl wamp"
}

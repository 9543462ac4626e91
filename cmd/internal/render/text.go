package render

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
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
	var b strings.Builder
	indent := strings.Repeat(" ", len(prefix))
	line := prefix
	for i, word := range strings.Fields(sentence) {
		word = sanitize(word)
		if i > 0 {
			if len(line)+1+len(word) > width {
				b.WriteString(line + "\n")
				line = indent
			} else {
				line += " "
			}
		}
		line += word
	}
	return b.String() + line + "\n"
}

// sanitize escapes unprintable characters. Clients choose URIs and names, so these must not be able to move the terminal's
// cursor.
func sanitize(text string) string { return terminal.Printable(text, "") }

// plural returns a count with its noun, such as "1 callee" or "2 callees".
func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}

// ago returns the time from since to now in the format of kubectl's AGE column, or "" if since is zero.
func ago(now, since time.Time) string {
	if since.IsZero() {
		return ""
	}
	return duration.HumanDuration(max(0, now.Sub(since)))
}

// joinAtMost joins up to limit names with commas, and appends "and N more" for the rest.
func joinAtMost(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}

// program returns the name of the program that the user is running, for hints in the output.
func program(c *routers.Cluster) string {
	if c.Standalone() {
		return "wamp"
	}
	return "kubectl wamp"
}

package render

import (
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/wamp-operator/wamp-operator/cmd/internal/printable"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
)

// width is where sentences are broken.
const width = 100

// table writes lines of cells in columns, as kubectl does. A cell that is empty is a dash, so that
// columns stay columns for awk.
func table(w io.Writer, head []string, rows [][]string) error {
	t := tabwriter.NewWriter(w, 0, 0, 3, ' ', 0)
	for _, row := range append([][]string{head}, rows...) {
		line := make([]string, len(row))
		for i, cell := range row {
			if line[i] = clean(cell); cell == "" {
				line[i] = "-"
			}
		}
		fmt.Fprintln(t, strings.Join(line, "\t"))
	}
	return t.Flush()
}

// wrapped breaks a sentence into lines, the first of which begins with first and the others with as
// much space.
func wrapped(first, sentence string) string {
	var b strings.Builder
	indent := strings.Repeat(" ", len(first))
	line := first
	for i, word := range strings.Fields(sentence) {
		word = clean(word)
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

// clean shows what would not print: URIs and names are what clients choose, and must not move the cursor
// of whoever looks at them.
func clean(text string) string { return printable.Text(text, "") }

// plural writes a number of things.
func plural(n int, one string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %ss", n, one)
}

// ago is how long something has been so, in the words of kubectl; empty when that is not known.
func ago(now, since time.Time) string {
	if since.IsZero() {
		return ""
	}
	return duration.HumanDuration(max(0, now.Sub(since)))
}

// some joins the first names of many.
func some(names []string, most int) string {
	if len(names) <= most {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), len(names)-most)
}

// program is the command that the reader has used.
func program(c *routers.Cluster) string {
	if c.Standalone() {
		return "wamp"
	}
	return "kubectl wamp"
}

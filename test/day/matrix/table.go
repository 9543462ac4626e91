package matrix

import (
	"fmt"
	"strings"
)

const rowFormat = "| %-22v | %-8s | %6v | %6v | %13s | %12s | %19s | %s\n"

// Heading returns the header of the Markdown table of results.
func Heading() string {
	names := fmt.Sprintf(rowFormat, "cell", "with", "failed", "killed", "without a job", "longest wait", "until over", "result |")
	return names + strings.Map(func(r rune) rune {
		if r == '|' || r == '\n' {
			return r
		}
		return '-'
	}, names)
}

// Row formats a cell's measurements as a line of the table of results.
func Row(c Cell, subject string, f Figures, result string) string {
	took := fmt.Sprintf("%.0f s", f.Took.Seconds())
	if f.Unfinished > 0 {
		took = fmt.Sprintf("%d unfinished, %s", f.Unfinished, took)
	}
	return fmt.Sprintf(rowFormat, c, subject, f.Failed, f.Killed,
		fmt.Sprintf("%.1f s", f.WithoutJob.Seconds()), fmt.Sprintf("%.1f s", f.Wait.Seconds()), took, result+" |")
}

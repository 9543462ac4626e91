package day

import (
	"fmt"
	"strings"
)

const rowFormat = "| %-46s | %5v | %5v | %6v | %7v | %12v | %11v | %13v | %-6s |\n"

// Heading returns the header of the Markdown table of results.
func Heading() string {
	names := fmt.Sprintf(rowFormat, "step", "took", "calls", "failed", "excused", "longest wait", "lost events", "without a job", "result")
	return names + strings.Map(func(r rune) rune {
		if r == '|' || r == '\n' {
			return r
		}
		return '-'
	}, names)
}

// String returns the row's line of the table, followed by a line for each violation.
func (r Row) String() string {
	result := "ok"
	if len(r.Violations) > 0 {
		result = "FAILED"
	}
	var text strings.Builder
	fmt.Fprintf(&text, rowFormat, r.Step, fmt.Sprintf("%.0f s", r.Took.Seconds()), r.Calls, r.Failed, r.Excused,
		fmt.Sprintf("%.1f s", r.LongestWait.Seconds()), r.LostEvents, fmt.Sprintf("%.1f s", r.WithoutJob.Seconds()), result)
	for _, violation := range r.Violations {
		fmt.Fprintf(&text, "    %s\n", violation)
	}
	return text.String()
}

// Package phrase formats counts, lists and paragraphs for messages to users.
package phrase

import (
	"fmt"
	"strings"

	"github.com/dustin/go-humanize/english"
	"github.com/mitchellh/go-wordwrap"
)

// Count returns a number with its noun, such as "1 call" or "2 calls". Like the other numbers in messages, and unlike those
// of english.Plural, it has no thousands separators.
func Count[N int | int32 | int64 | uint64](n N, noun string) string {
	return fmt.Sprintf("%d %s", n, english.PluralWord(int(min(n, 2)), noun, ""))
}

// AtMost joins up to limit names with commas, and appends "and N more" for the rest.
func AtMost(names []string, limit int) string {
	if len(names) <= limit {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), len(names)-limit)
}

// Wrap returns the words of text in lines of at most width characters. A longer word gets a line of its own, and a text
// without words gives one empty line.
func Wrap(text string, width int) []string {
	words := strings.Join(strings.Fields(text), " ")
	return strings.Split(wordwrap.WrapString(words, uint(width)), "\n")
}

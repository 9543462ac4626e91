package terminal

import (
	"fmt"
	"io"
	"os"
	"strings"
	"unicode"

	"golang.org/x/term"
)

// This file escapes untrusted text, such as names chosen by WAMP clients, so that it is safe to print on a terminal.

// Printable returns text with all unprintable characters escaped, except those in keep. Clients choose URIs and names, so these
// must not be able to move the terminal's cursor.
func Printable(text, keep string) string {
	unprintable := func(r rune) bool { return !unicode.IsPrint(r) && !strings.ContainsRune(keep, r) }
	if !strings.ContainsFunc(text, unprintable) {
		return text
	}
	var b strings.Builder
	for _, r := range text {
		if unprintable(r) {
			fmt.Fprintf(&b, "\\u%04x", r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.String()
}

// IsTerminal reports whether w is a terminal. Callers use it to leave text unescaped in files and pipes.
func IsTerminal(w io.Writer) bool {
	f, ok := w.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

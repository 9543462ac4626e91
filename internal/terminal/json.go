package terminal

import (
	"bytes"
	"fmt"
	"io"
	"unicode"
	"unicode/utf8"
)

// JSON is a writer that escapes the unprintable characters that JSON allows unescaped. Otherwise a name chosen by a client
// could reverse or hide nearby text in a log or terminal. The decoded JSON value does not change.
type JSON struct{ To io.Writer }

func needsEscape(r rune) bool { return r >= 0x7f && !unicode.IsPrint(r) }

// Write implements io.Writer.
func (j JSON) Write(line []byte) (int, error) {
	if !bytes.ContainsFunc(line, needsEscape) {
		return j.To.Write(line)
	}
	out := make([]byte, 0, len(line)+16)
	for _, r := range string(line) {
		switch {
		case !needsEscape(r):
			out = utf8.AppendRune(out, r)
		case r > 0xffff: // needs a surrogate pair (RFC 8259, section 7)
			r -= 0x10000
			out = fmt.Appendf(out, `\u%04x\u%04x`, 0xd800+r>>10, 0xdc00+r&0x3ff)
		default:
			out = fmt.Appendf(out, `\u%04x`, r)
		}
	}
	if _, err := j.To.Write(out); err != nil {
		return 0, err
	}
	return len(line), nil
}

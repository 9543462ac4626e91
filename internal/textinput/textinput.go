// Package textinput turns the bytes of a file or of standard input into text. Text is UTF-8, unless it begins with the byte
// order mark of UTF-16, as in kubectl. The package is not for a secret of which a router has a copy: both must keep the same
// bytes.
package textinput

import (
	"bytes"
	"errors"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

var errNotUTF8 = errors.New("this line is not UTF-8 text: save the file as UTF-8")

// Check returns an error unless line is UTF-8 without NUL. The error does not quote the line, which may hold a password.
func Check(line []byte) error {
	if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 {
		return errNotUTF8
	}
	return nil
}

// Decode returns the content of a file as UTF-8, without a byte order mark and with LF for each CRLF or CR. With an error,
// it returns the number of the line that fails Check.
func Decode(content []byte) (text []byte, invalidLine int, err error) {
	text, _, err = transform.Bytes(newDecoder(), content)
	if err != nil {
		return nil, 1, err
	}
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n"))
	text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	number := 1
	for line := range bytes.Lines(text) {
		if err := Check(line); err != nil {
			return nil, number, err
		}
		number++
	}
	return text, 0, nil
}

// NewReader returns a reader that removes a byte order mark from in, and converts UTF-16 to UTF-8. Other bytes pass
// unchanged, so the caller must Check each line.
func NewReader(in io.Reader) io.Reader { return transform.NewReader(in, newDecoder()) }

// decoder adapts BOMOverride in two ways. It passes on a first line such as "1\n" at once, where BOMOverride waits for a third
// byte, which a program that waits for the answer never sends. And it makes broken UTF-16 fail Check.
type decoder struct {
	transform.Transformer
	// started is true once the Transformer has consumed a byte. isUTF16 does not change after that.
	started, isUTF16 bool
}

func newDecoder() *decoder { return &decoder{Transformer: unicode.BOMOverride(transform.Nop)} }

// Transform implements transform.Transformer.
func (d *decoder) Transform(dst, src []byte, atEOF bool) (written, consumed int, err error) {
	if !d.started {
		d.isUTF16 = bytes.HasPrefix(src, []byte("\xff\xfe")) || bytes.HasPrefix(src, []byte("\xfe\xff"))
		atEOF = atEOF || bytes.HasSuffix(src, []byte("\n")) && len(src) <= len("1\n")
	}
	written, consumed, err = d.Transformer.Transform(dst, src, atEOF)
	d.started = d.started || consumed > 0
	if d.isUTF16 {
		// The library writes U+FFFD for half a character. Bytes that are not UTF-8 take its place.
		copy(dst, bytes.ReplaceAll(dst[:written], []byte("\ufffd"), []byte("\xff\xff\xff")))
	}
	return written, consumed, err
}

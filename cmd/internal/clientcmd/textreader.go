package clientcmd

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// This file reads text that may be in UTF-16, which Windows PowerShell writes when it redirects output to a file.

// maxCharSize is the number of bytes of the longest character in UTF-16.
const maxCharSize = 4

var errInvalidUTF16 = errors.New("invalid UTF-16: save the file as UTF-8")

// byteOrderOf returns the byte order that the byte order mark of UTF-16 at the start of content states. It returns nil if
// there is no such mark.
func byteOrderOf(content []byte) binary.ByteOrder {
	switch {
	case bytes.HasPrefix(content, []byte{0xff, 0xfe}):
		return binary.LittleEndian
	case bytes.HasPrefix(content, []byte{0xfe, 0xff}):
		return binary.BigEndian
	}
	return nil
}

// IsUTF16 reports whether content begins with the byte order mark of UTF-16.
func IsUTF16(content []byte) bool { return byteOrderOf(content) != nil }

// NewTextReader returns a reader that converts in to UTF-8 without a byte order mark, if in begins with the mark of UTF-16. Any
// other input passes unchanged.
//
// Unlike the decoders of golang.org/x/text, it fails on invalid UTF-16 instead of replacing it, and does not hold back a
// first line of two bytes.
func NewTextReader(in io.Reader) io.Reader { return &textReader{in: bufio.NewReader(in)} }

type textReader struct {
	in *bufio.Reader
	// started is true once the first bytes have been examined. From then on, order is nil if the input is not UTF-16.
	started bool
	order   binary.ByteOrder
	// decoded holds the converted text that Read has yet to return, and err is the error that follows it.
	decoded bytes.Buffer
	err     error
}

// Read implements io.Reader.
func (r *textReader) Read(p []byte) (int, error) {
	if !r.started {
		start, err := r.in.Peek(2)
		// Do not read again after the end of the input: a terminal would wait for more.
		if err != nil {
			r.decoded.Write(start)
			r.err = err
		}
		r.started = true
		r.order = byteOrderOf(start)
		if r.order != nil {
			_, _ = r.in.Discard(len(start)) // cannot fail, since these bytes are buffered
		}
	}
	if r.order == nil && r.err == nil {
		return r.in.Read(p)
	}
	// Wait for one character, and add those that have arrived with it.
	for r.err == nil && (r.decoded.Len() == 0 || r.in.Buffered() >= maxCharSize) {
		var char rune
		char, r.err = r.readRune()
		if r.err == nil {
			r.decoded.WriteRune(char)
		}
	}
	if r.decoded.Len() == 0 {
		return 0, r.err
	}
	return r.decoded.Read(p)
}

// readRune reads one character, which has one or two code units.
func (r *textReader) readRune() (rune, error) {
	first, err := r.readUnit()
	if err != nil || !utf16.IsSurrogate(first) {
		return first, err
	}
	second, err := r.readUnit()
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	char := utf16.DecodeRune(first, second)
	if char == utf8.RuneError {
		return 0, errInvalidUTF16
	}
	return char, nil
}

func (r *textReader) readUnit() (rune, error) {
	var unit [2]byte
	_, err := io.ReadFull(r.in, unit[:])
	switch {
	case errors.Is(err, io.ErrUnexpectedEOF):
		return 0, errInvalidUTF16
	case err != nil:
		return 0, err
	case unit == [2]byte{}: // text has no NUL, but UTF-32 does, and its byte order mark begins like that of UTF-16
		return 0, errInvalidUTF16
	}
	return rune(r.order.Uint16(unit[:])), nil
}

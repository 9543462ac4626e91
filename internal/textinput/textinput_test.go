package textinput

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
)

func TestNewReader(t *testing.T) {
	for _, test := range []struct{ name, in, want string }{
		{"empty input", "", ""},
		{"one byte", "\xff", "\xff"},
		{"UTF-8 with a byte order mark", "\ufeffé\n", "é\n"},
		{"Latin-1 after a byte order mark", "\ufeff\xe9\n", "\xe9\n"},
		{"little-endian", "\xff\xfea\x00\xe9\x00\x3d\xd8\x00\xde", "aé😀"},
		{"big-endian", "\xfe\xff\x00a\x00\xe9\xd8\x3d\xde\x00", "aé😀"},
		{"characters with the byte of a line feed", "\xfe\xff\x01\x0a\xd8\x0a\xdc\x00", "Ċ\U00012800"},
	} {
		for _, in := range []io.Reader{strings.NewReader(test.in), iotest.OneByteReader(strings.NewReader(test.in))} {
			got, err := io.ReadAll(NewReader(in))
			if string(got) != test.want || err != nil {
				t.Errorf("%s: got %q and the error %v, want %q", test.name, got, err, test.want)
			}
		}
	}
}

// NewReader passes on a short line without waiting for more input. If it waited, synctest would report a deadlock.
func TestNewReaderPassesOnALineAsItArrives(t *testing.T) {
	for _, line := range []string{"1\n", "\xff\xfe1\x00\n\x00"} {
		synctest.Test(t, func(t *testing.T) {
			in, out := io.Pipe()
			go func() { _, _ = io.WriteString(out, line) }()
			got, err := bufio.NewReader(NewReader(in)).ReadString('\n')
			if got != "1\n" || err != nil {
				t.Errorf("reading %q: got %q and the error %v, want the line 1", line, got, err)
			}
		})
	}
}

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

func TestBrokenUTF16IsRefused(t *testing.T) {
	for name, in := range map[string]string{
		"a high surrogate alone":   "\xff\xfea\x00\n\x00\x3d\xd8b\x00\n\x00",
		"a low surrogate alone":    "\xfe\xff\x00a\x00\n\xde\x00\x00b\x00\n",
		"the end within a pair":    "\xff\xfea\x00\n\x00\x3d\xd8",
		"a line of UTF-8 after it": "\xff\xfea\x00\n\x00bc\n",
	} {
		if text, line, err := Decode([]byte(in)); err == nil || line != 2 {
			t.Errorf("%s: Decode() = %q, %d, %v, want an error in line 2", name, text, line, err)
		}
		text, err := io.ReadAll(NewReader(iotest.OneByteReader(strings.NewReader(in))))
		if rest, found := strings.CutPrefix(string(text), "a\n"); err != nil || !found || Check([]byte(rest)) == nil {
			t.Errorf("%s: read %q with the error %v, want a second line that fails Check", name, text, err)
		}
	}
	if text, _, err := Decode([]byte("\ufeff\ufffd")); string(text) != "\ufffd" {
		t.Errorf("U+FFFD in UTF-8: got %q and the error %v, want it unchanged", text, err)
	}
}

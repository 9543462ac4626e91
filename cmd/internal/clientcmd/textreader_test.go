package clientcmd

import (
	"bufio"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
)

func TestNewReader(t *testing.T) {
	for _, test := range []struct {
		name, in, want string
		err            error
	}{
		{"empty input", "", "", nil},
		{"one byte", "\xff", "\xff", nil},
		{"UTF-8 with a byte order mark", "\ufeffé\n", "\ufeffé\n", nil},
		{"binary data", "\xff\x00\xfe", "\xff\x00\xfe", nil},
		{"only a UTF-16 byte order mark", "\xff\xfe", "", nil},
		{"little-endian", "\xff\xfea\x00\xe9\x00\x3d\xd8\x00\xde", "aé😀", nil},
		{"big-endian", "\xfe\xff\x00a\x00\xe9\xd8\x3d\xde\x00", "aé😀", nil},
		{"UTF-16 that is longer than a buffer", "\xff\xfe" + strings.Repeat("\x3d\xd8\x00\xde", 3000), strings.Repeat("😀", 3000), nil},
		{"half a code unit", "\xff\xfea\x00b", "a", errInvalidUTF16},
		{"half a surrogate pair at the end", "\xff\xfea\x00\x3d\xd8", "a", errInvalidUTF16},
		{"half a surrogate pair in the middle", "\xff\xfe\x3d\xd8a\x00b\x00", "", errInvalidUTF16},
		{"UTF-32", "\xff\xfe\x00\x00a\x00\x00\x00", "", errInvalidUTF16},
	} {
		for _, in := range []io.Reader{strings.NewReader(test.in), iotest.OneByteReader(strings.NewReader(test.in))} {
			got, err := io.ReadAll(NewTextReader(in))
			if string(got) != test.want || !errors.Is(err, test.err) {
				t.Errorf("%s: got %.40q and the error %v, want %.40q and %v", test.name, got, err, test.want, test.err)
			}
		}
	}
}

// NewTextReader passes on a short line without waiting for more input. If it waited, synctest would report a deadlock.
func TestNewReaderPassesOnALineAsItArrives(t *testing.T) {
	for _, line := range []string{"1\n", "\xff\xfe1\x00\n\x00"} {
		synctest.Test(t, func(t *testing.T) {
			in, out := io.Pipe()
			go func() { _, _ = io.WriteString(out, line) }()
			got, err := bufio.NewReader(NewTextReader(in)).ReadString('\n')
			if got != "1\n" || err != nil {
				t.Errorf("reading %q: got %q and the error %v, want the line 1", line, got, err)
			}
		})
	}
}

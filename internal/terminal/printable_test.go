package terminal

import "testing"

func TestText(t *testing.T) {
	for _, c := range []struct{ text, keep, want string }{
		{"com.example.größe", "", "com.example.größe"},
		{"a\x1b[2Jb\n", "", `a\u001b[2Jb\u000a`},
		{"a\tb\n\x07", "\n\t", "a\tb\n\\u0007"},
		{"a\u202eb", "", `a\u202eb`},
	} {
		if got := Printable(c.text, c.keep); got != c.want {
			t.Errorf("%q becomes %q, want %q", c.text, got, c.want)
		}
	}
}

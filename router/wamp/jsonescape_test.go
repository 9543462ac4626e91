package wamp

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// compareEscaping checks that appendString escapes text like a simple rune-by-rune reference implementation.
func compareEscaping(t *testing.T, text string) {
	t.Helper()
	var want strings.Builder
	for _, r := range text {
		switch short := strings.IndexRune("\"\\\b\f\n\r\t", r); {
		case short >= 0:
			want.WriteString(`\` + `"\bfnrt`[short:short+1])
		case r < ' ':
			fmt.Fprintf(&want, `\u%04x`, r)
		default:
			want.WriteRune(r)
		}
	}
	if got := string(jsonSyntax{}.appendString([]byte("["), text)); got != `["`+want.String()+`"` {
		t.Fatalf("%q is written as %q, want the content %q", text, got, want.String())
	}
}

// compareUnescaping checks that the content of a JSON string is read as encoding/json does it. It ignores invalid strings.
func compareUnescaping(t *testing.T, content string) {
	t.Helper()
	quoted := []byte(`"` + content + `"`)
	got, next, why := jsonSyntax{}.str(quoted, 0)
	if why != "" {
		return
	}
	var want string
	if err := json.Unmarshal(quoted[:next], &want); err != nil || got != want {
		t.Fatalf("%s is read as %q, want %q, %v", quoted[:next], got, want, err)
	}
}

func TestEachByteIsEscapedAtEachOffset(t *testing.T) {
	t.Parallel()
	for c := range 256 {
		for before := range 18 {
			for _, after := range []string{"", "!#]     tail"} {
				compareEscaping(t, strings.Repeat("a", before)+string([]byte{byte(c)})+after)
				compareEscaping(t, strings.Repeat("a", before)+string(rune(c))+after)
			}
		}
	}
}

func TestGeneratedTextsAreEscapedAndUnescaped(t *testing.T) {
	t.Parallel()
	g := newValueGenerator(t, JSON)
	for range testrun.ByLevel(10_000, 100_000, 1_000_000) {
		compareEscaping(t, g.text())
		content := g.jsonText()
		if _, _, why := jsonString([]byte(`"`+content+`"`), 0); why != "" {
			t.Fatalf("the generated text %q is not valid: %s", content, why)
		}
		compareUnescaping(t, content)
	}
}

// A long run without escapes is copied by vector instructions, which must stop at each byte that needs one.
func TestLongTextsKeepTheirEscapes(t *testing.T) {
	t.Parallel()
	const size = 8*wordsBeforeVectors + 200
	for _, special := range []string{`"`, `\`, "\n", "\x1f", "温"} {
		for i := range size {
			text := strings.Repeat("a", i) + special + strings.Repeat("b", size-i)
			quoted := jsonSyntax{}.appendString(nil, text)
			var read string
			if err := json.Unmarshal(quoted, &read); err != nil || read != text {
				t.Fatalf("%q is written as %s (%v)", text, quoted, err)
			}
			if back, rest := appendUnescaped(nil, quoted[1:]); string(back) != text || len(rest) > 0 {
				t.Fatalf("%s is read as %q, with the rest %q", quoted, back, rest)
			}
		}
	}
}

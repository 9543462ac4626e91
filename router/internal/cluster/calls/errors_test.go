package calls

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestErrorTextsEqualThoseOfTheGeneralEncoders(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "com.example.add", `a"b`, `a\b`, "a\nb", "\x7f", "größe", "\xff", strings.Repeat("x", 70_000)} {
		if got := quote(text); got != strconv.Quote(text) {
			t.Errorf("quote(%.20q) = %.20s, want the result of strconv.Quote", text, got)
		}
		if got, want := textPayload(text), wamp.MustPayload(wamp.MessagePack, []any{text}, nil); !bytes.Equal(got.Args, want.Args) {
			t.Errorf("%.20q is encoded as %.20x, want %.20x", text, got.Args, want.Args)
		}
	}
}

package transport

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestDialErrorQuotesNoHeaderValue(t *testing.T) {
	long := strings.Repeat("sesame", maxRefusalText)
	for _, c := range []struct{ name, value, explanation, want string }{
		{"X-Key", "sesame", "unknown key sesame", "omitted"},
		{"Authorization", "Bearer sesame", `the token "sesame" has expired`, "omitted"},
		{"Authorization", "Bearer " + long, "cannot parse " + long, "omitted"},
		{"Cookie", `theme=dark; sid="sesame"`, "no session sesame", "omitted"},
		{"Authorization", "Bearer sesame", "the token has expired", "the token has expired"},
		{"Origin", "https://shop.example", "https://shop.example is not allowed", "https://shop.example"},
	} {
		gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, c.explanation, http.StatusUnauthorized)
		}))
		dialer := Dialer{Header: http.Header{c.name: {c.value}}}
		_, err := dialer.Dial(t.Context(), "ws://"+gateway.Listener.Addr().String(), wamp.JSON)
		gateway.Close()
		text := fmt.Sprint(err)
		if strings.Contains(text, "sesame") || !strings.Contains(text, "401") || !strings.Contains(text, c.want) {
			t.Errorf("%s: got %.150q, want the status and %q, and no secret", c.name, text, c.want)
		}
	}
}

package access_test

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// records returns a list of n single-entry maps, which counts as 2n values toward the limit on decoded values.
func records(n int) []any { return slices.Repeat([]any{map[string]any{"": 0}}, n) }

func TestAnswersOfAuthorizersAreBounded(t *testing.T) {
	t.Parallel()
	withFixture(t, withAuthorizer, func(t *testing.T, s *fixture) {
		for name, c := range map[string]struct {
			padding any
			want    int
		}{
			"within the limits": {records(4000), http.StatusOK},
			"too many values":   {records(4100), http.StatusForbidden},
			"too many bytes":    {strings.Repeat("x", 256<<10), http.StatusForbidden},
		} {
			s.answer(func(question) any { return map[string]any{"allow": true, "padding": c.padding} })
			if got := s.status(http.MethodPost, "publish/a", "", asAnn); got != c.want {
				t.Errorf("%s: status %d, want %d", name, got, c.want)
			}
		}
	})
}

func TestAuthExtraIsBounded(t *testing.T) {
	t.Parallel()
	withFixture(t, mayListen, func(t *testing.T, s *fixture) {
		for _, f := range wamp.Formats {
			for n, want := range map[int]string{500: "", 520: wamp.ErrAuthenticationFailed} {
				hello := wamptest.HelloWith(routertest.Realm, f, map[string]any{"authextra": map[string]any{"padding": records(n)}})
				if _, err := wamptest.Enter(t, s.Dial(0, f), hello, nil); wamptest.URI(err) != want {
					t.Errorf("%d records in %v: %v, want %q", n, f, err, want)
				}
			}
		}
	})
}

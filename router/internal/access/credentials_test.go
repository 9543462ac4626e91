package access_test

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/transport"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func sign(secret, text string) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(text))
	return mac.Sum(nil)
}

// signedQuery returns the query string of a request that is signed with the Crossbar scheme.
func signedQuery(key, secret, text string) string {
	now := time.Now().UTC().Format(time.RFC3339)
	signature := base64.RawURLEncoding.EncodeToString(sign(secret, key+now+"12"+text))
	return url.Values{"key": {key}, "timestamp": {now}, "seq": {"1"}, "nonce": {"2"}, "signature": {signature}}.Encode()
}

func TestSignaturesHaveOnePurpose(t *testing.T) {
	t.Parallel()
	withFixture(t, mayListen, func(t *testing.T, s *fixture) {
		var challenge string
		login := wamptest.WithCRA("shared", "first")
		answer := login.Answer
		login.Answer = func(conn transport.Conn, m *wamptest.Message) (string, map[string]any) {
			challenge = wamptest.Details(m)["challenge"].(string)
			return answer(conn, m)
		}
		s.must(wamptest.LogIn(t, s.Dial(0, wamp.JSON), routertest.Realm, login))
		if _, err := wamptest.LogIn(t, s.Dial(0, wamp.JSON), routertest.Realm, wamptest.WithCRA("hook", "first")); err == nil {
			t.Error("the secret of a webhook opens a session")
		}
		const call, publish = `{"procedure": "wamp.session.count"}`, `{"topic": "a.push"}`
		for _, c := range []struct {
			name, request, body string
			want                int
		}{
			{"webhook", "POST publish/a.push?webhook=hook", "{}", 200},
			{"webhook for another topic", "POST publish/a.other?webhook=hook", "{}", 401},
			{"webhook as a call", "POST call/a.push?webhook=hook", "{}", 401},
			{"webhook that names its own target", "POST call?webhook=shared", call, 400},
			{"webhook as a stream", "GET events/a.push?webhook=shared", "{}", 400},
			{"webhook nested too deeply", "POST publish/a.push?webhook=hook", strings.Repeat("[", wamp.MaxDepth) + strings.Repeat("]", wamp.MaxDepth), 400},
			{"webhook with wampcra", "POST publish/a.push?webhook=shared", "{}", 401},
			{"log-in as a webhook", "POST publish/a.push?webhook=shared", challenge, 401},
			{"signed request as a webhook", "POST publish/a.push?webhook=shared", "shared2020-01-01T00:00:00Z12" + call, 401},
			{"call", "POST call?" + signedQuery("hook", "second", call), call, 200},
			{"secret of another action", "POST publish?" + signedQuery("hook", "second", publish), publish, 401},
			{"secret of another scheme", "POST publish?" + signedQuery("hook", "first", publish), publish, 401},
			{"call as a stream", "GET events/a?" + signedQuery("shared", "first", call), call, 401},
			{"call of another procedure", "POST call/a?webhook&" + signedQuery("shared", "first", call), call, 401},
			{"signed path", "POST publish/a?" + signedQuery("shared", "first", "/realm1/publish/a\n[1]"), "[1]", 200},
			{"signature for another path", "POST publish/b?" + signedQuery("shared", "first", "/realm1/publish/a\n[1]"), "[1]", 401},
			{"signed stream", "GET events/a?match=prefix&" + signedQuery("shared", "first", "/realm1/events/a?match=prefix\n"), "", 200},
			{"signature for another match policy", "GET events/a?match=prefix&" + signedQuery("shared", "first", "/realm1/events/a\n"), "", 401},
		} {
			method, path, _ := strings.Cut(c.request, " ")
			if got := s.status(method, path, c.body, fmt.Sprintf("X-Hub-Signature-256: sha256=%x", sign("first", c.body))); got != c.want {
				t.Errorf("%s: status %d, want %d", c.name, got, c.want)
			}
		}
	})
}

func TestHangingUpDoesNotSkipTheLoginDelay(t *testing.T) {
	t.Parallel()
	withFixture(t, mayListen, func(t *testing.T, s *fixture) {
		const seconds = 6
		for end := time.Now().Add(seconds * time.Second); time.Now().Before(end); {
			ctx, hangUp := context.WithTimeout(t.Context(), 20*time.Millisecond)
			if response, err := s.send(ctx, http.MethodGet, "openapi.json", "", "Authorization: Basic YW5uOndyb25n"); err == nil {
				_ = response.Body.Close()
			}
			hangUp()
		}
		if checked := s.Metrics().Sum("authentications_total", "denied"); checked < 4 || checked > 10*seconds {
			t.Errorf("%v guesses were checked in %d s, want 4 to %d", checked, seconds, 10*seconds)
		}
		if got := s.status(http.MethodGet, "openapi.json", "", asAnn); got != http.StatusOK {
			t.Errorf("status with the correct ticket = %d, want 200", got)
		}
	})
}

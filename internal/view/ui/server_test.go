package ui

import (
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// unreachableCluster is a Source whose Look always fails.
type unreachableCluster struct{}

func (unreachableCluster) CommandLine(string) []string { return nil }

func (unreachableCluster) Look(context.Context) (*Cluster, error) {
	return nil, errors.New("no route to it")
}

func serve(t *testing.T, wrap func(http.Handler) http.Handler) *httptest.Server {
	t.Helper()
	page := New(unreachableCluster{})
	server := httptest.NewServer(wrap(page))
	t.Cleanup(func() { page.Close(); server.Close() })
	return server
}

func get(t *testing.T, server *httptest.Server, method, path, body string, header http.Header) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, server.URL+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(r.Header, header)
	if host := header.Get("Host"); host != "" {
		r.Host = host
	}
	response, err := server.Client().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	if policy := response.Header.Get("Content-Security-Policy"); response.StatusCode == http.StatusOK && !strings.HasPrefix(policy, "default-src 'none'") {
		t.Errorf("%s: Content-Security-Policy %q, want default-src 'none'", path, policy)
	}
	return response.StatusCode, string(text)
}

// Host names other than localhost are refused, because another site could point its name at this address (DNS rebinding).
func TestHostNamesAreRefused(t *testing.T) {
	server := serve(t, func(page http.Handler) http.Handler { return page })
	for host, want := range map[string]int{
		"127.0.0.1:8081": 200, "127.0.0.1": 200, "[::1]:8081": 200, "[::1]": 200, "localhost:8081": 200, "192.0.2.7:8081": 200,
		"page.example": 403, "page.example:8081": 403, "localhost.page.example": 403, "127.0.0.1.page.example:8081": 403, "[": 403,
	} {
		if code, text := get(t, server, "GET", "/", "", http.Header{"Host": {host}}); code != want {
			t.Errorf("Host %s: response = %d %s, want %d", host, code, text, want)
		}
	}
}

func TestBadRequests(t *testing.T) {
	server := serve(t, func(page http.Handler) http.Handler { return page })
	for _, c := range []struct {
		method, path, body string
		header             http.Header
		code               int
		text               string
	}{
		{"POST", "/watch", `{"page":"nonesuch"}`, nil, 404, "no stream of events"},
		{"POST", "/watch", `{"page":7}`, nil, 400, "reading what is on the screen"},
		{"POST", "/watch", `{"registrations":[` + strings.Repeat("1,", 200) + `1]}`, nil, 400, "at most 200 procedures"},
		{"POST", "/watch", strings.Repeat(" ", 300<<10), nil, 400, "too large"},
		{"POST", "/watch", `{}`, http.Header{"Origin": {"http://page.example"}}, 403, "cross-origin"},
		{"GET", "/watch", "", nil, 404, ""},
		{"GET", "/realms", "", nil, 502, "no router is connected"},
		{"GET", "/nonesuch", "", nil, 404, ""},
		{"GET", "/../server.go", "", nil, 404, ""},
	} {
		code, text := get(t, server, c.method, c.path, c.body, c.header)
		if code != c.code || !strings.Contains(text, c.text) {
			t.Errorf("%s %s %.30s: %d %s, want %d %s", c.method, c.path, c.body, code, text, c.code, c.text)
		}
	}
}

// Only requests with the secret path are served. The one-time URL for starting a browser works once.
func TestPrivate(t *testing.T) {
	var private *Private
	server := serve(t, func(page http.Handler) http.Handler {
		private = NewPrivate(page)
		return private
	})
	for _, path := range []string{"/", "/app.js", "/events", "/" + strings.Repeat("A", len(private.secret)) + "/", "/open/", "/open/x", strings.TrimSuffix(private.Path(), "/")} {
		if code, text := get(t, server, "GET", path, "", nil); code != http.StatusNotFound || strings.Contains(text, private.secret) {
			t.Errorf("GET %s = %d %s, want 404 without the secret", path, code, text)
		}
	}
	for _, path := range []string{private.Path(), private.Path() + "app.js"} {
		if code, text := get(t, server, "GET", path, "", nil); code != http.StatusOK || text == "" {
			t.Errorf("GET %s = %d %s, want 200 with content", path, code, text)
		}
	}
	if code, _ := get(t, server, "GET", private.Once(), "", http.Header{"Host": {"page.example"}}); code != http.StatusForbidden {
		t.Errorf("status with a foreign Host header = %d, want 403", code)
	}
	if code, text := get(t, server, "GET", private.Once(), "", nil); code != http.StatusOK || !strings.Contains(text, "<title>wamp") {
		t.Errorf("first use of the one-time URL = %d %s, want 200 with the page", code, text)
	}
	if code, _ := get(t, server, "GET", private.Once(), "", nil); code != http.StatusNotFound {
		t.Errorf("second use of the one-time URL = %d, want 404", code)
	}
}

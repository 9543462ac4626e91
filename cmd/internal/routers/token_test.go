package routers

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

// Each request reads the token file again, because wamp ui and wamp top can run longer than a token is valid.
func TestEachRequestHasTheCurrentToken(t *testing.T) {
	sent := make(chan string, 1)
	port := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { sent <- r.Header.Get("Authorization") }))
	defer port.Close()
	file := filepath.Join(t.TempDir(), "token")
	write := func(token string) {
		if err := os.WriteFile(file, []byte(token+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("old")
	all, err := NewStandalone([]string{port.URL}, file)
	if err != nil {
		t.Fatal(err)
	}
	defer all.Close()
	write("new")
	_, _, _ = all.Discover(t.Context()) // fails, because the server is not a router
	if got := <-sent; got != "Bearer new" {
		t.Errorf("Authorization header = %q, want \"Bearer new\"", got)
	}
}

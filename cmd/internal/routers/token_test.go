package routers

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

// wamp ui and wamp top outlive a token.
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
	_, _, _ = all.Discover(t.Context()) // the port is no router
	if got := <-sent; got != "Bearer new" {
		t.Errorf("the request has %q", got)
	}
}

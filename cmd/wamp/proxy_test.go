package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestProxyOfTheServicesComesFirst(t *testing.T) {
	host := startEcho(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer proxy.Close()
	at := proxy.Listener.Addr().String()
	t.Setenv("NO_PROXY", "*")
	t.Setenv("WAMP_PROXY", "http://ann:sesame@"+at)
	code, _, stderr := execute(t, "", "call", "echo")
	if code != 3 || !strings.Contains(stderr, "proxy "+at+": CONNECT "+host+": 403") || strings.Contains(stderr, "sesame") {
		t.Errorf("exit code = %d, stderr = %q; want 3 and the proxy's 403, without the password", code, stderr)
	}
	t.Setenv("WAMP_PROXY", "ann:sesame@"+at)
	code, _, stderr = execute(t, "", "call", "echo")
	if code != 2 || !strings.Contains(stderr, "WAMP_PROXY") || strings.Contains(stderr, "sesame") {
		t.Errorf("exit code = %d, stderr = %q; want 2 and an error about WAMP_PROXY, without the password", code, stderr)
	}
}

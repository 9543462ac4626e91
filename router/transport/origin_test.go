package transport

import (
	"net/http"
	"strings"
	"testing"
)

func TestOrigins(t *testing.T) {
	list := []string{"https://app.example.com", "https://*.example.org", "null"}
	for _, c := range []struct {
		allowed      []string
		host, origin string
		want         bool
	}{
		{nil, "router:8080", "", true},
		{nil, "router:8080", "http://router:8080", true},
		{nil, "router:8080", "https://ROUTER", true},
		{nil, "router", "http://router:3000", true},
		{nil, "[::1]:8080", "http://[::1]:3000", true},
		{nil, "[::1]", "http://[::1]:3000", true},
		{nil, "router:8080", "http://evil.example", false},
		{nil, "router:8080", "http://router.evil.example", false},
		{nil, "router:8080", "null", false},
		{nil, "", "http://", false},
		{list, "router", "https://app.example.com", true},
		{list, "router", "https://APP.example.com", true},
		{list, "router", "http://app.example.com", false},
		{list, "router", "https://app.example.com:8443", false},
		{list, "router", "https://a.b.example.org", true},
		{list, "router", "https://example.org", false},
		{list, "router", "https://evil-example.org", false},
		{list, "router", "http://a.example.org", false},
		{list, "router", "null", true},
		{list, "router", "file://", true},
		{[]string{"file://"}, "router", "file://", true},
		{[]string{"file://"}, "router", "null", false},
		{[]string{"https://a.example"}, "router", "file://", false},
		{nil, "router", "file://", false},
		{list, "router", "http://router", false},
		{list, "router", "", true},
		{[]string{"*"}, "router", "https://anything", true},

		{list, "router", "https://a.example.org:443", true},
		{list, "router", "https://A.Example.ORG", true},
		{list, "router", "https://a.example.org:8443", false},
		{list, "router", "https://evil.example/.example.org", false},
		{list, "router", "https://evil.example?.example.org", false},
		{list, "router", "https://evil.example#.example.org", false},
		{list, "router", `https://evil.example\.example.org`, false},
		{list, "router", "https://evil.example:1.example.org", false},
		{list, "router", "https://a@b.example.org", false},
		{list, "router", "https://a:b@c.example.org", false},
		{list, "router", "https://a.example.org/", false},
		{list, "router", "https://a.example.org/path", false},
		{list, "router", "https://a.example.org.", false},
		{list, "router", "https://a.example.org:", false},
		{list, "router", "https://.example.org", false},
		{list, "router", "https://a..example.org", false},
		{list, "router", "https://a b.example.org", false},
		{list, "router", "https://a.example.org https://b.example.org", false},
		{list, "router", "https://[::1].example.org", false},
		{list, "router", "https://example.org.evil.example", false},
		{list, "router", "a.example.org", false},
		{list, "router", "NULL", false},
		{[]string{"https://*.example.org:8443"}, "router", "https://a.example.org:8443", true},
		{[]string{"https://*.example.org:8443"}, "router", "https://a.example.org", false},
		{[]string{"https://*.bücher.example"}, "router", "https://a.xn--bcher-kva.example", true},
		{[]string{"https://*.bücher.example"}, "router", "https://a.bucher.example", false},
		{[]string{"https://[2001:DB8::1]:8443"}, "router", "https://[2001:db8::1]:8443", true},
		{[]string{"https://[2001:db8::1]"}, "router", "https://[2001:db8::2]", false},
		{list, "router", "https://my_app.example.org", true},
		{[]string{"https://192.0.2.1"}, "router", "https://192.0.2.1", true},
		{[]string{"capacitor://localhost"}, "router", "capacitor://localhost", true},
		{nil, "router:8080", "http://evil.example/router", false},
		{nil, "router:8080", "http://evil.example@router", false},
	} {
		r := &http.Request{Host: c.host, Header: http.Header{}}
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		if got := (&Config{Origins: c.allowed}).originAllowed(r); got != c.want {
			t.Errorf("%v at %s: %q is allowed: %v, want %v", c.allowed, c.host, c.origin, got, c.want)
		}
	}
}

// In development mode, pages from localhost may connect, and pages and sandboxed frames of other sites may not.
func TestLocalPages(t *testing.T) {
	for origin, want := range map[string]bool{
		"http://localhost:5173": true, "https://app.localhost": true, "http://127.0.0.1:3000": true, "http://[::1]:3000": true,
		"null": false, "file://": true, "capacitor://localhost": true, "http://router:3000": true,
		"http://localhost.evil.example": false, "https://evil.example": false, "http://192.0.2.1": false, "http://evillocalhost": false,
	} {
		r := &http.Request{Host: "router:8080", Header: http.Header{"Origin": {origin}}}
		if got := (&Config{LocalPages: true}).originAllowed(r); got != want {
			t.Errorf("%s is allowed: %v, want %v", origin, got, want)
		}
	}
}

// A web site can point its own name at the machine of a development router. Its pages then have the router's origin, and their
// GET requests have no Origin at all.
func TestLocalPagesExcludePublicNames(t *testing.T) {
	for host, want := range map[string]bool{
		"localhost:8080": true, "192.0.2.1:8080": true, "[2001:db8::1]:8080": true, "router:8080": true,
		"shop.test": true, "Laptop.Local:8080": true, "host.docker.internal:8080": true,
		"site.example:8080": false, "localhost.site.example": false, "site.latest": false, "site.example.:8080": false,
	} {
		for _, c := range []struct {
			method string
			header http.Header
			want   bool
		}{
			{http.MethodGet, http.Header{"Origin": {"http://" + host}, "Upgrade": {"websocket"}}, want},
			{http.MethodPost, http.Header{"Origin": {"http://" + host}}, want},
			{http.MethodGet, nil, want},
			{http.MethodGet, http.Header{"Origin": {"http://localhost:5173"}}, true},
			{http.MethodGet, http.Header{"Upgrade": {"websocket"}}, true},
			{http.MethodPost, nil, true},
		} {
			r := &http.Request{Method: c.method, Host: host, Header: c.header}
			if got := (&Config{LocalPages: true}).originAllowed(r); got != c.want {
				t.Errorf("%s at %s with %v is allowed: %v, want %v", c.method, host, c.header, got, c.want)
			}
		}
	}
	address := startServer(t, &Server{Handler: echo, Config: Config{LocalPages: true}})
	r, body := request(t, connect(t, address), "GET /ws HTTP/1.1\r\nHost: site.example\r\n"+upgradeHeaders("http://site.example"))
	if r.StatusCode != http.StatusForbidden || !strings.Contains(body, "Use localhost") {
		t.Errorf("response = %s %q, want 403 that names the remedy", r.Status, body)
	}
}

// The refusal of an origin states the cause and the remedy.
func TestOriginRefused(t *testing.T) {
	s := &Server{Handler: echo}
	address := startServer(t, s)
	nc := connect(t, address)
	r, body := request(t, nc, upgradeRequest+"Origin: https://evil.example\r\nSec-WebSocket-Protocol: wamp.2.json\r\n\r\n")
	if r.StatusCode != http.StatusForbidden || !strings.Contains(body, `"https://evil.example" may not connect here`) {
		t.Errorf("response = %s %q, want 403 that names the origin", r.Status, body)
	}
	if s.Stats.RefusedOrigin.Load() != 1 {
		t.Errorf("RefusedOrigin = %d, want 1", s.Stats.RefusedOrigin.Load())
	}
}

func TestCheckOrigins(t *testing.T) {
	for origin, good := range map[string]bool{
		"*": true, "null": true, "file://": true, "file://x/y": false, "https://a.example": true, "http://localhost:3000": true, "https://*.a.example": true,
		"https://*.a.example:8443": true, "https://[::1]:8443": true, "https://*.bücher.example": true, "capacitor://localhost": true,
		"https://*.[::1]": false, "https://*.192.0.2.1": false, "https://*.": false, "https://a..example": false, "https://*.*.example": false,
		"a.example": false, "https://a.example/": false, "https://a.example/path": false, "https://*": false, "https://a.*.example": false, "": false, "https://u@a": false,
	} {
		if err := CheckOrigins([]string{origin}); (err == nil) != good {
			t.Errorf("CheckOrigins(%q) = %v, want valid = %v", origin, err, good)
		}
	}
}

func TestRefusalOfTheOwnAddressNamesTheRemedy(t *testing.T) {
	s := &Server{Handler: echo, Config: Config{Origins: []string{"https://app.example"}}}
	address := startServer(t, s)
	for origin, own := range map[string]bool{"http://router.example:8080": true, "ws://router.example": true, "https://evil.example": false} {
		r, body := request(t, connect(t, address), "GET /ws HTTP/1.1\r\nHost: router.example:8080\r\n"+upgradeHeaders(origin))
		if r.StatusCode != http.StatusForbidden || strings.Contains(body, "add it to allowedOrigins, or make the program send no Origin") != own {
			t.Errorf("origin %s: response = %s %q, want 403, with the remedy: %v", origin, r.Status, body, own)
		}
	}
}

func upgradeHeaders(origin string) string {
	return "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n" +
		"Sec-WebSocket-Protocol: wamp.2.json\r\nOrigin: " + origin + "\r\n\r\n"
}

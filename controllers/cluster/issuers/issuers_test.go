package issuers

import (
	"crypto/ed25519"
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-logr/logr"
)

// issuer starts an OpenID Connect issuer on the loopback interface, whose responses come from answer.
func issuer(t *testing.T, answer func(path, self string) (status int, body string)) (*httptest.Server, Source) {
	t.Helper()
	server := httptest.NewUnstartedServer(nil)
	server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, body := answer(r.URL.Path, server.URL)
		if status == http.StatusFound && body != "inner secrets" {
			w.Header().Set("Location", body)
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		_, _ = w.Write([]byte(body))
	})
	server.StartTLS()
	t.Cleanup(server.Close)
	authority := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	return server, Source{Issuer: server.URL, CertificateAuthority: string(authority)}
}

func keySet(t *testing.T, ids ...string) string {
	t.Helper()
	keys := []any{map[string]string{"kty": "of the future"}, map[string]string{"kty": "oct", "k": "c2VjcmV0"}}
	for _, id := range ids {
		seed := make([]byte, ed25519.SeedSize)
		copy(seed, id)
		keys = append(keys, jose.JSONWebKey{Key: ed25519.NewKeyFromSeed(seed).Public(), KeyID: id})
	}
	set, err := json.Marshal(map[string]any{"keys": keys})
	if err != nil {
		t.Fatal(err)
	}
	return string(set)
}

func discovery(self, keys string) string {
	return `{"issuer":"` + self + `","jwks_uri":"` + keys + `"}`
}

func TestReadIssuer(t *testing.T) {
	const document = "/.well-known/openid-configuration"
	for name, c := range map[string]struct {
		answer func(path, self string) (int, string)
		want   string // a substring of the expected error, or empty for success
	}{
		"a valid issuer": {func(path, self string) (int, string) {
			if path == document {
				return 200, discovery(self, self+"/keys")
			}
			return 200, keySet(t, "b", "a")
		}, ""},
		"redirected": {func(path, self string) (int, string) {
			switch path {
			case document:
				return 200, discovery(self, self+"/old")
			case "/old":
				return 302, self + "/new"
			}
			return 200, keySet(t, "b", "a")
		}, ""},
		"redirected without https": {func(path, self string) (int, string) {
			return 302, "http" + strings.TrimPrefix(self, "https")
		}, "a URL without https"},
		"the discovery document names another issuer": {func(_, self string) (int, string) { return 200, discovery("https://evil.example.com", self) }, "did not match"},
		"keys without https": {func(_, self string) (int, string) {
			return 200, discovery(self, "http://example.com/keys")
		}, "jwks_uri of its discovery document is no https URL"},
		"status 500 with a body":        {func(_, _ string) (int, string) { return 500, "inner secrets" }, "500 Internal Server Error"},
		"status 203 with a body":        {func(_, _ string) (int, string) { return 203, "inner secrets" }, "203 Non-Authoritative Information"},
		"a redirect without a location": {func(_, _ string) (int, string) { return 302, "inner secrets" }, "302 Found"},
		"no usable key": {func(path, self string) (int, string) {
			if path == document {
				return 200, discovery(self, self+"/keys")
			}
			return 200, keySet(t)
		}, "has no public key for signatures"},
		"no key set": {func(path, self string) (int, string) {
			if path == document {
				return 200, discovery(self, self+"/keys")
			}
			return 200, "<html>"
		}, "its keys are not a JSON Web Key Set"},
		"a response that is too large": {func(_, self string) (int, string) {
			return 200, discovery(self, self) + strings.Repeat(" ", maxResponseBytes)
		}, "too large"},
	} {
		t.Run(name, func(t *testing.T) {
			_, source := issuer(t, c.answer)
			w := &Watcher{Log: logr.Discard(), AllowLocal: true}
			keys, err := w.read(t.Context(), source)
			if c.want == "" {
				if err != nil || len(keys.Set) != 2 || keys.Issuer != source.Issuer || !strings.Contains(string(keys.Set[0]), `"kid":"a"`) {
					t.Fatalf("read = %+v, %v; want the issuer's two keys, starting with a", keys, err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "inner secrets") {
				t.Errorf("error = %v, want %s", err, c.want)
			}
		})
	}
}

// The author of a WampRealm cannot make the operator connect to loopback or link-local addresses.
func TestLocalAddressesAreRefused(t *testing.T) {
	asked := false
	_, source := issuer(t, func(string, string) (int, string) { asked = true; return 200, "{}" })
	_, err := (&Watcher{Log: logr.Discard()}).read(t.Context(), source)
	if err == nil || !strings.Contains(err.Error(), "the address 127.0.0.1 is not that of an issuer") || asked {
		t.Errorf("error = %v, request sent = %v; want the address refused before any request", err, asked)
	}
	for address, allowed := range map[string]bool{
		"10.0.0.1:443": true, "192.0.2.1:443": true, "[2001:db8::1]:443": true,
		"169.254.169.254:443": false, "[fe80::1]:443": false, "[::1]:443": false, "[::ffff:127.0.0.1]:443": false, "0.0.0.0:443": false, "224.0.0.1:443": false,
	} {
		if err := refuseLocal("tcp", address, nil); (err == nil) != allowed {
			t.Errorf("refuseLocal(%s) = %v, want allowed = %t", address, err, allowed)
		}
	}
}

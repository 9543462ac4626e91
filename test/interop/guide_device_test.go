package interop

import (
	"encoding/base64"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
)

// The devices of the guide on authenticators log in through a proxy, and exchange data with the authenticator.
func TestDeviceGuide(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/guides/authenticators")
	w.open("examples/guides/authenticators/README.md")
	accessStartRouters(w)
	w.terminal(w.line("WAMP_AUTHID=accounts"))
	accessAwaitProcedure(w, "com.club.authenticate")

	var tunnels atomic.Int32
	proxy := httptest.NewServer(http.HandlerFunc(func(answer http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Proxy-Authorization"); got != "Basic "+base64.StdEncoding.EncodeToString([]byte("kiosk:secret")) {
			t.Errorf("the proxy got the credentials %q, want Basic authentication for kiosk", got)
		}
		tunnels.Add(1)
		if err := testproxy.Tunnel(answer, "127.0.0.1:"+w.ports[1]); err != nil {
			t.Error(err)
		}
	}))
	defer proxy.Close()

	want := w.find("This prints `(.*?)`")
	line := strings.Replace(w.line("WAMP_PROXY="), "proxy:3128", proxy.Listener.Addr().String(), 1)
	setting, pythonDevice, _ := strings.Cut(line, " ")
	for _, device := range []string{pythonDevice, "node device.js"} {
		if got := w.shell(setting + " " + device); !strings.Contains(got, want) {
			t.Errorf("%s prints\n%sbut the page says %q", device, got, want)
		}
		if tunnels.Swap(0) == 0 {
			t.Errorf("%s did not use the proxy", device)
		}
	}
}

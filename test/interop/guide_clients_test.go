package interop

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"
)

// The client logs in once its ticket is corrected, and reconnects after its router's restart.
func TestClientsGuide(t *testing.T) {
	t.Parallel()
	inServiceLanguages(t, "connect", func(t *testing.T, command string) {
		g := startServiceGuide(t, "clients")
		shown := g.shownLines()
		connecting, refused, ready := shown[0], shown[1], shown[2]
		g.export()
		g.run("echo wrong")
		client := g.terminal(command)
		client.awaitOutput(connecting)
		client.awaitOutput(refused)

		g.run("echo only-for")
		client.awaitOutput(ready)

		g.run("curl -X POST")
		client.awaitOutput(connecting)
		client.awaitOutput(ready)
	})
}

// A client connects through an authenticating gateway once its bearer token has been renewed.
func TestClientsGuideBehindAGateway(t *testing.T) {
	t.Parallel()
	inServiceLanguages(t, "gateway", func(t *testing.T, command string) {
		g := startServiceGuide(t, "clients")
		toRouter := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "127.0.0.1:" + g.ports[1]})
		gateway := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("Authorization") != "Bearer renewed" {
				w.WriteHeader(http.StatusUnauthorized)
				return
			}
			toRouter.ServeHTTP(w, r)
		}))
		t.Cleanup(gateway.Close)
		address := "ws://" + gateway.Listener.Addr().String() + "/ws"
		g.export()
		g.run("echo only-for")
		g.write("gateway-token", "expired\n")
		client := g.terminal("WAMP_ADDRESS=" + address + " " + command)
		client.awaitOutput("not connected: " + address)
		client.awaitOutput("401")

		g.write("gateway-token", "renewed\n")
		client.awaitOutput("connected to " + address)
	})
}

package contest

import (
	"context"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// goProxy is the name of the standard library's reverse proxy in the tables.
const goProxy = "Go proxy"

// ServeProxy runs the standard library's reverse proxy until it fails. route has the form ADDRESS=SERVICE.
func ServeProxy(route string) error {
	address, service, _ := strings.Cut(route, "=")
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: service})
	proxy.Transport = &http.Transport{MaxIdleConnsPerHost: 64}
	// Without full duplex, the server closes a request's body when the answer begins, which can break the proxy's connection.
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = http.NewResponseController(w).EnableFullDuplex()
		proxy.ServeHTTP(w, r)
	})
	server := &http.Server{Addr: address, Handler: handler, ReadHeaderTimeout: time.Minute}
	return server.ListenAndServe()
}

// startProxy starts a process that runs ServeProxy for the service.
func startProxy(ctx context.Context, dir, service string) (*serverSet, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	ports, err := process.FreePorts(1)
	if err != nil {
		return nil, err
	}
	address := loopback(ports[0])
	s := &serverSet{address: map[wire.Protocol][]string{wire.Raw: {address}}}
	return s, s.add(process.Start(ctx, dir, "proxy", []string{address}, self, "proxy", address+"="+service))
}

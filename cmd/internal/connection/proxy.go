package connection

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/net/proxy"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// UseProxy makes cfg connect through the proxy in the environment variable WAMP_PROXY. If that is unset, HTTPS_PROXY (for
// wss), HTTP_PROXY (for ws) and NO_PROXY apply, as in net/http.
func UseProxy(cfg *client.Config) error {
	cfg.Proxy = os.Getenv(dialing.ProxyEnvVar)
	if cfg.Proxy != "" {
		_, err := dialing.ParseProxy(cfg.Proxy)
		return err
	}
	proxyFor := httpproxy.FromEnvironment().ProxyFunc()
	proxies := map[string]*url.URL{}
	for _, address := range cfg.Addresses {
		u, err := url.Parse(address)
		if err != nil || u.Scheme != "ws" && u.Scheme != "wss" {
			continue // an invalid address is reported later, by the dial
		}
		u.Scheme = "http" + u.Scheme[len("ws"):]
		if proxies[dialing.HostPort(u)], err = proxyFor(u); err != nil {
			return err
		}
	}
	cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
		via := proxies[address]
		if via == nil {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		conn, err := dialThroughProxy(ctx, via, address)
		if err != nil {
			return nil, fmt.Errorf("proxy %s: %w", via.Host, err)
		}
		return conn, nil
	}
	return nil
}

func dialThroughProxy(ctx context.Context, via *url.URL, address string) (net.Conn, error) {
	if via.Scheme == "http" || via.Scheme == "https" {
		return dialing.DialProxy(ctx, via, address)
	}
	socks, err := proxy.FromURL(via, proxy.Direct)
	if err != nil {
		return nil, err
	}
	return socks.(proxy.ContextDialer).DialContext(ctx, "tcp", address)
}

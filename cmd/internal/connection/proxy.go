package connection

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"golang.org/x/net/http/httpproxy"
	"golang.org/x/net/proxy"

	"github.com/wamp-operator/wamp-operator/router/client"
)

// UseProxy makes cfg follow HTTPS_PROXY for wss, HTTP_PROXY for ws, and NO_PROXY, as net/http does.
func UseProxy(cfg *client.Config) error {
	proxyFor := httpproxy.FromEnvironment().ProxyFunc()
	proxies := map[string]*url.URL{}
	for _, address := range cfg.Addresses {
		u, err := url.Parse(address)
		if err != nil || u.Scheme != "ws" && u.Scheme != "wss" {
			continue // dialing reports an invalid address
		}
		u.Scheme = "http" + u.Scheme[len("ws"):]
		if proxies[hostPort(u)], err = proxyFor(u); err != nil {
			return err
		}
	}
	cfg.NetDial = func(ctx context.Context, network, address string) (net.Conn, error) {
		via := proxies[address]
		if via == nil {
			return new(net.Dialer).DialContext(ctx, network, address)
		}
		conn, err := dialVia(ctx, via, address)
		if err != nil {
			return nil, fmt.Errorf("proxy %s: %w", via.Host, err)
		}
		return conn, nil
	}
	return nil
}

func hostPort(u *url.URL) string {
	port := "80"
	if u.Scheme == "https" {
		port = "443"
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
}

func dialVia(ctx context.Context, via *url.URL, address string) (net.Conn, error) {
	var dialer proxy.ContextDialer
	switch via.Scheme {
	case "http":
		dialer = &net.Dialer{}
	case "https":
		dialer = &tls.Dialer{}
	default:
		socks, err := proxy.FromURL(via, proxy.Direct)
		if err != nil {
			return nil, err
		}
		return socks.(proxy.ContextDialer).DialContext(ctx, "tcp", address)
	}
	conn, err := dialer.DialContext(ctx, "tcp", hostPort(via))
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err = connect(conn, via.User, address)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// connect asks an HTTP proxy for a tunnel. The router does not send first, so no data is left in the buffer.
func connect(conn net.Conn, user *url.Userinfo, address string) error {
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: address}, Host: address, Header: http.Header{}}
	if user != nil {
		password, _ := user.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(user.Username()+":"+password)))
	}
	if err := request.Write(conn); err != nil {
		return err
	}
	response, err := http.ReadResponse(bufio.NewReader(conn), request) //nolint:bodyclose // the body is the tunnel
	if err != nil {
		return err
	}
	if response.StatusCode/100 != 2 {
		return fmt.Errorf("CONNECT %s: %s", address, response.Status)
	}
	return nil
}

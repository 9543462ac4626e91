package dialing

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
)

// This file connects through an HTTP proxy with CONNECT (RFC 9110, section 9.3.6).

// ProxyEnvVar is the environment variable that names the proxy of clients and commands.
const ProxyEnvVar = "WAMP_PROXY"

// errInvalid reports a malformed proxy URL. It does not quote the URL, which may contain a password.
var errInvalid = errors.New("the proxy (" + ProxyEnvVar + ") is not a URL such as http://host:3128; percent-encode special characters of a password")

// ParseProxy returns the URL of a proxy, which has the form http://[user:password@]host[:port].
func ParseProxy(text string) (*url.URL, error) {
	u, err := url.Parse(strings.TrimSpace(text)) // a value from a Secret often ends in a line break
	if err != nil || u.Scheme != "http" || u.Hostname() == "" {
		return nil, errInvalid
	}
	// Refuse a path, query or fragment. It can be the rest of a password with an unescaped '/', '?' or '#'.
	if u.RequestURI() != "/" || u.Fragment != "" {
		return nil, errInvalid
	}
	if _, err := strconv.ParseUint(u.Port(), 10, 16); err != nil && u.Port() != "" {
		return nil, errInvalid
	}
	return u, nil
}

// HostPort returns the network address of a URL with the scheme http or https.
func HostPort(u *url.URL) string {
	port := "80"
	if u.Scheme == "https" {
		port = "443"
	}
	return net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), port))
}

// DialProxy returns a connection to address through a proxy with the scheme http or https. The proxy resolves the name.
func DialProxy(ctx context.Context, proxy *url.URL, address string) (net.Conn, error) {
	dial := new(net.Dialer).DialContext
	if proxy.Scheme == "https" {
		dial = new(tls.Dialer).DialContext
	}
	conn, err := dial(ctx, "tcp", HostPort(proxy))
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	err = connect(conn, proxy.User, address)
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	return conn, nil
}

// connect sends CONNECT to an HTTP proxy and reads the response. Discarding the read buffer loses no data, because a router
// sends nothing until the client has.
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

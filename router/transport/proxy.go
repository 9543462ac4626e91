package transport

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
)

// The PROXY protocol, versions 1 and 2: a load balancer sends a header with the client's address at
// the start of a connection (https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt).
//
// The header is parsed here because go-proxyproto refuses headers that proxies send. One is a line of version 1 with TCP4 and
// an IPv6 destination, which nginx writes if another proxy passes it an IPv4 client over IPv6. The others are a line that
// arrives in two reads, and version 2 with an unspecified family.

const (
	proxySignature = "\r\n\r\n\x00\r\nQUIT\n" // begins a header of version 2
	proxyV1        = "PROXY "
	proxyV1Max     = 107     // maximum length of a line of version 1, including CRLF
	proxyV2Max     = 4 << 10 // maximum length after the fixed part of version 2: addresses and extensions

	proxyV2Local = 0x20
	proxyV2Proxy = 0x21
	proxyV2TCP4  = 0x11
	proxyV2TCP6  = 0x21
)

var errProxy = errors.New("the PROXY protocol header is broken")

// proxied reports whether addr is in c.Proxies, and so may send a PROXY protocol header.
func (c *Config) proxied(addr net.Addr) bool {
	if len(c.Proxies) == 0 {
		return false
	}
	from := addressOf(addr)
	for _, network := range c.Proxies {
		if network.Contains(from) {
			return true
		}
	}
	return false
}

// addressOf returns the IP address of a TCP address, and the zero Addr for any other kind.
func addressOf(addr net.Addr) netip.Addr {
	if tcp, ok := addr.(*net.TCPAddr); ok {
		return tcp.AddrPort().Addr().Unmap().WithZone("")
	}
	return netip.Addr{}
}

// NetworkOf returns the network that per-address limits treat as one client: a single IPv4 address, or an IPv6 /64. The
// result is not valid if addr is not a TCP address.
func NetworkOf(addr net.Addr) netip.Prefix {
	ip := addressOf(addr)
	if ip.Is6() {
		return netip.PrefixFrom(ip, 64).Masked()
	}
	return netip.PrefixFrom(ip, 32)
}

// readProxyHeader reads a header and no further byte. It returns the client's address, or nil when
// the header has none, as in health checks of the proxy itself.
//
// A connection without a header is valid: the octets that were read are returned as early.
// kube-proxy connects clients in the Kubernetes cluster directly to a pod when they use the load
// balancer's address, and their source addresses can be the same as the load balancer's. The first
// octets distinguish them: TLS, RawSocket and HTTP methods begin differently from both versions of
// the header.
func readProxyHeader(r io.Reader) (client net.Addr, early []byte, err error) {
	var b [proxyV1Max]byte
	fill := func(from, to int) error {
		if _, err := io.ReadFull(r, b[from:to]); err != nil {
			return fmt.Errorf("reading the PROXY protocol header: %w", err)
		}
		return nil
	}
	if err := fill(0, 1); err != nil {
		return nil, nil, err
	}
	n := 1
	switch b[0] {
	case proxySignature[0]:
	case proxyV1[0]: // "P" also begins POST, PUT and PATCH; reading on is safe, since every HTTP request is longer than proxyV1
		n = len(proxyV1)
		if err := fill(1, n); err != nil {
			return nil, nil, err
		}
		if string(b[:n]) != proxyV1 {
			return nil, bytes.Clone(b[:n]), nil
		}
	default:
		return nil, bytes.Clone(b[:n]), nil
	}
	// A PROXY header of either version is at least as long as proxySignature, so this reads nothing beyond the header.
	start := len(proxySignature)
	if err := fill(n, start); err != nil {
		return nil, nil, err
	}
	switch {
	case b[0] == proxyV1[0]:
		client, err = readProxyV1(r, b[:], start)
	case string(b[:start]) == proxySignature:
		client, err = readProxyV2(r)
	default:
		err = fmt.Errorf("%w: %q", errProxy, b[:start])
	}
	return client, nil, err
}

func readProxyV1(r io.Reader, b []byte, n int) (net.Addr, error) {
	for b[n-1] != '\n' {
		if n == len(b) {
			return nil, fmt.Errorf("%w: no end of line within %d bytes", errProxy, proxyV1Max)
		}
		if _, err := io.ReadFull(r, b[n:n+1]); err != nil {
			return nil, fmt.Errorf("reading the PROXY protocol header: %w", err)
		}
		n++
	}
	line, ended := strings.CutSuffix(string(b[:n]), "\r\n")
	fields := strings.Split(line, " ")
	if !ended || len(fields) < 2 {
		return nil, fmt.Errorf("%w: %q", errProxy, b[:n])
	}
	if fields[1] == "UNKNOWN" {
		return nil, nil
	}
	if len(fields) != 6 || fields[1] != "TCP4" && fields[1] != "TCP6" {
		return nil, fmt.Errorf("%w: %q", errProxy, b[:n])
	}
	ip, err := netip.ParseAddr(fields[2])
	if err != nil || ip.Is4() != (fields[1] == "TCP4") || ip.Zone() != "" {
		return nil, fmt.Errorf("%w: %q is not an address of %s", errProxy, fields[2], fields[1])
	}
	from, err := netip.ParseAddrPort(net.JoinHostPort(fields[2], fields[4]))
	if err != nil {
		return nil, fmt.Errorf("%w: %q is not a port", errProxy, fields[4])
	}
	return net.TCPAddrFromAddrPort(from), nil
}

func readProxyV2(r io.Reader) (net.Addr, error) {
	var head [4]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return nil, fmt.Errorf("reading the PROXY protocol header: %w", err)
	}
	command, family, size := head[0], head[1], int(binary.BigEndian.Uint16(head[2:]))
	if command != proxyV2Local && command != proxyV2Proxy {
		return nil, fmt.Errorf("%w: version and command 0x%02x", errProxy, command)
	}
	if size > proxyV2Max {
		return nil, fmt.Errorf("%w: %d bytes, more than %d", errProxy, size, proxyV2Max)
	}
	body := make([]byte, size)
	if _, err := io.ReadFull(r, body); err != nil {
		return nil, fmt.Errorf("reading the PROXY protocol header: %w", err)
	}
	length := 0 // bytes of one address; the body has source, destination, and then the two ports
	switch {
	case command == proxyV2Local:
		return nil, nil
	case family == proxyV2TCP4:
		length = 4
	case family == proxyV2TCP6:
		length = 16
	default: // UDP, Unix sockets and unspecified: no usable client address
		return nil, nil
	}
	if size < 2*length+4 {
		return nil, fmt.Errorf("%w: %d bytes are too few for its addresses", errProxy, size)
	}
	ip, _ := netip.AddrFromSlice(body[:length])
	port := binary.BigEndian.Uint16(body[2*length:])
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip.Unmap(), port)), nil
}

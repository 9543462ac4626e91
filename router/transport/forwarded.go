package transport

import (
	"bufio"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// forwardedFor is the header to which each HTTP proxy appends the address that it got the request from.
const forwardedFor = "X-Forwarded-For"

// isTrustedProxy reports whether an address is in TrustedProxies.
func (c *Config) isTrustedProxy(ip netip.Addr) bool {
	return slices.ContainsFunc(c.TrustedProxies, func(network netip.Prefix) bool { return network.Contains(ip) })
}

// forwardedClient returns the last entry of X-Forwarded-For that is not a trusted proxy. It returns nil if there is no
// such entry, or if that entry is no address. The client can write all entries further left, so these are never read.
func (c *Config) forwardedClient(header http.Header) net.Addr {
	for _, line := range slices.Backward(header.Values(forwardedFor)) {
		for end := len(line); end >= 0; {
			comma := strings.LastIndexByte(line[:end], ',')
			entry := parseForwarded(line[comma+1 : end])
			if !entry.IsValid() {
				return nil
			}
			if !c.isTrustedProxy(entry.Addr()) {
				return net.TCPAddrFromAddrPort(entry)
			}
			end = comma
		}
	}
	return nil
}

// parseForwarded returns the address in an entry of X-Forwarded-For, with port 0 if the entry has no port. The result
// is not valid for other text, such as "unknown".
func parseForwarded(entry string) netip.AddrPort {
	entry = strings.Trim(entry, " \t")
	if strings.HasSuffix(entry, "]") { // IPv6 in brackets
		entry += ":0"
	}
	address, err := netip.ParseAddrPort(entry)
	if err != nil {
		ip, _ := netip.ParseAddr(entry)
		address = netip.AddrPortFrom(ip, 0)
	}
	// nginx writes IPv6 with a port and without brackets for $remote_addr:$remote_port. This form is tried last, because a
	// port below 10000 can also be the last group of an address.
	if colon := strings.LastIndexByte(entry, ':'); !address.IsValid() && colon > 0 {
		address, _ = netip.ParseAddrPort("[" + entry[:colon] + "]" + entry[colon:])
	}
	return netip.AddrPortFrom(address.Addr().Unmap().WithZone(""), address.Port())
}

// beginForwarded attributes a trusted proxy's connection to the client named in X-Forwarded-For, until endForwarded. It
// returns an error if that client has too many connections.
func (s *Server) beginForwarded(a *pendingConn, header http.Header) error {
	if client := s.cfg.forwardedClient(header); client != nil {
		a.proxy = a.remote
		a.remote = client
	}
	return s.countAddress(a)
}

// endForwarded stops attributing a trusted proxy's connection to the client of its last request, since the proxy may use it
// for another client next. After an upgrade, the WebSocket connection keeps the client's address and its count.
func (s *Server) endForwarded(a *pendingConn) {
	s.uncountAddress(a.takeNetwork())
	if a.proxy != nil {
		a.remote = a.proxy
		a.proxy = nil
	}
}

// warnOfSharedAddress logs a hint about trustedProxies if a request has exceeded a per-address limit, and its address may be
// that of a proxy with many clients.
func (s *Server) warnOfSharedAddress(a *pendingConn, header http.Header, limit string) {
	if message := sharedAddressWarning(a, header); message != "" {
		s.proxyWarnings.Warn(s.Log, message, "peer", a.remote.Network()+":"+a.remote.String(), "limit", limit)
	}
}

// sharedAddressWarning returns the message for warnOfSharedAddress, or "" if the request's address seems to be its client's.
func sharedAddressWarning(a *pendingConn, header http.Header) string {
	hasHeader := len(header.Values(forwardedFor)) > 0
	first, _, _ := strings.Cut(header.Get(forwardedFor), ",")
	switch {
	case a.local:
		return ""
	case a.proxy != nil && parseForwarded(first).Addr() == addressOf(a.remote):
		return ""
	case a.proxy != nil:
		return "request refused by the limit for the peer's address, which is not the first entry of X-Forwarded-For; " +
			"if the peer is your load balancer or CDN, add it to trustedProxies (listener.trustedProxies in a WampCluster)"
	case a.trusted && hasHeader:
		return "request refused by the limit for the proxy's address; its X-Forwarded-For has no usable entry outside trustedProxies"
	case a.trusted:
		return "request without X-Forwarded-For refused by the limit for an address in trustedProxies; " +
			"if the peer is your proxy, configure it to send that header"
	case hasHeader:
		return "request with X-Forwarded-For refused by the limit for the peer's address; " +
			"if the peer is your proxy, add it to trustedProxies (listener.trustedProxies in a WampCluster)"
	}
	return ""
}

// WarnOfSharedAddress logs a hint about trustedProxies if the request's address may be that of a proxy. Call it when a
// per-address limit refuses the request, with the name of that limit.
func (r *Request) WarnOfSharedAddress(limit string) {
	r.server.warnOfSharedAddress(r.from, r.Header, limit)
}

// refusedHeader reads the headers of a request that was refused after its first octets. It returns nil if they are
// malformed or miss the connection's deadline.
func refusedHeader(nc net.Conn, first []byte) http.Header {
	if request := refusedRequest(nc, first); request != nil {
		return request.Header
	}
	return nil
}

// refusedRequest is like refusedHeader, but returns the whole request. Its body must not be read.
func refusedRequest(nc net.Conn, first []byte) *http.Request {
	head := io.LimitReader(&prefixedConn{Conn: nc, peeked: first}, maxHeaderBytes)
	request, err := http.ReadRequest(bufio.NewReader(head))
	if err != nil {
		return nil
	}
	return request
}

package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"
)

// tlsRequiredResponse is the answer to an unencrypted HTTP request on a port with TLS.
const tlsRequiredResponse = "HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nConnection: close\r\n\r\n" +
	"This port speaks TLS: connect with wss:// (WebSocket), https:// (long-poll) or TLS (RawSocket).\n" +
	"If you connect through a proxy, the proxy has to use TLS for its connections to this port too.\n"

var errNoTLS = errors.New("the client does not use TLS, which this port requires")

// handshakeTLS performs the TLS handshake. It does nothing if the connection needs no TLS or has already completed the handshake.
//
// Of the failures, it reports only an invalid client certificate and a WAMP client without TLS to s.Refused. Health checks
// and port scans cause the others too.
func (s *Server) handshakeTLS(a *pendingConn) error {
	if s.tls == nil || a.local || a.tls != nil {
		return nil
	}
	first, err := a.firstBytes()
	if err != nil {
		return fmt.Errorf("TLS handshake: %w", err)
	}
	if isMethodStart(first[0]) || first[0] == rawMagic {
		s.refuseCleartext(a, first)
		return errNoTLS
	}
	// prefixedConn replays the first bytes, and lets the event loop replace the connection below TLS.
	tc := tls.Server(&prefixedConn{Conn: a.nc, peeked: first}, s.tls)
	if err := tc.Handshake(); err != nil {
		if invalid, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
			subject := invalid.UnverifiedCertificates[0].Subject.String()
			s.reportRefusedConn(a, fmt.Sprintf("the TLS client certificate %.64q is not valid: %v", subject, invalid.Err))
		}
		return fmt.Errorf("TLS handshake: %w", err)
	}
	a.tls = tc
	return nil
}

// refuseCleartext handles a connection that begins with unencrypted HTTP or RawSocket. first holds the bytes read so far.
func (s *Server) refuseCleartext(a *pendingConn, first []byte) {
	if a.nc.SetReadDeadline(time.Now().Add(refusalTimeout)) != nil {
		return
	}
	if first[0] == rawMagic {
		var b [4]byte
		_, err := io.ReadFull(&prefixedConn{Conn: a.nc, peeked: first}, b[:])
		if err == nil && rawRefusal([3]byte(b[1:])) == 0 {
			s.reportRefusedConn(a, errNoTLS.Error())
		}
		return
	}
	request := refusedRequest(a.nc, first)
	_ = a.nc.SetWriteDeadline(time.Now().Add(refusalTimeout))
	_, _ = io.WriteString(a.nc, tlsRequiredResponse)
	if request != nil && s.isClientRequest(request) {
		s.reportRefusedConn(a, errNoTLS.Error())
	}
}

// isClientRequest reports whether r asks for a WebSocket, long-poll or a path of s.Requests, as health checks do not.
func (s *Server) isClientRequest(r *http.Request) bool {
	switch {
	case strings.EqualFold(r.Header.Get("Upgrade"), "websocket"):
		return true
	case s.cfg.LongPoll != nil && strings.HasPrefix(r.URL.Path, s.cfg.LongPoll.Path+"/"):
		return true
	}
	return s.Requests != nil && s.Requests(r.URL.EscapedPath()) != nil
}

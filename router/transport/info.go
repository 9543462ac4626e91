package transport

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"time"
)

// Kind is the transport that a connection uses.
type Kind string

const (
	WebSocket Kind = "websocket"
	RawSocket Kind = "rawsocket"
	LongPoll  Kind = "longpoll"
)

// Info describes a connection. It does not change while the connection is open, except for Request.
type Info struct {
	// Protocol is the client's transport. A Unix socket carries the same protocols as TCP, and can be recognized by Peer.
	Protocol Kind
	// Subprotocol is the serialization in WAMP's terms, like "wamp.2.json" or
	// "wamp.2.cbor.batched", for all transports.
	Subprotocol string
	// Peer is the client's address: as reported by a trusted proxy, otherwise the other end of the
	// TCP connection. On a Unix socket its Network is "unix", and most clients have no address
	// there: "@".
	Peer net.Addr
	// Proxy is the address of the trusted proxy if Peer was taken from X-Forwarded-For, and otherwise nil.
	Proxy net.Addr
	// Local is the router's address.
	Local net.Addr
	// TLS is nil on an unencrypted connection. For long-poll it is that of the connection which
	// opened the session. Certificates in PeerCertificates were verified only if VerifiedChains is
	// not empty.
	TLS *tls.ConnectionState
	// Header has the headers Origin, Cookie, User-Agent and X-Forwarded-For of the HTTP request
	// with which the connection began, if any. With Origin, it also has Host and X-Forwarded-Proto. It must not be changed.
	Header http.Header
	// Request holds all headers of the HTTP request that opened the connection, including Host. It is nil once the session
	// has joined. It must not be changed.
	Request http.Header
}

// CertificateExpiry returns when the client certificate expires that the TLS handshake has verified. It returns the zero time if
// there is none.
func (i *Info) CertificateExpiry() time.Time { return certificateExpiry(i.TLS) }

func certificateExpiry(state *tls.ConnectionState) time.Time {
	if state == nil || len(state.VerifiedChains) == 0 {
		return time.Time{}
	}
	return state.VerifiedChains[0][0].NotAfter
}

// ErrNoBinding: the connection does not have the requested channel binding.
var ErrNoBinding = errors.New("the connection has no such channel binding")

var errManyConnections = errors.New("a long-poll session uses many connections")

// exporterLabel is the label for the channel binding tls-exporter (RFC 9266, section 4.2).
const exporterLabel = "EXPORTER-Channel-Binding"

// TLSExporter returns the channel binding tls-exporter: 32 bytes that only the two ends of this TLS
// connection can compute (RFC 9266). It exists in TLS 1.3, and in TLS 1.2 with an extended master
// secret. Otherwise the error wraps [ErrNoBinding].
func (i *Info) TLSExporter() ([]byte, error) {
	switch {
	case i.TLS == nil:
		return nil, fmt.Errorf("tls-exporter: %w: it is not encrypted", ErrNoBinding)
	case i.Protocol == LongPoll:
		return nil, fmt.Errorf("tls-exporter: %w: %w", ErrNoBinding, errManyConnections)
	}
	b, err := i.TLS.ExportKeyingMaterial(exporterLabel, []byte{}, 32)
	if err != nil {
		return nil, fmt.Errorf("tls-exporter: %w: %w", ErrNoBinding, err)
	}
	return b, nil
}

// TLSUnique returns the channel binding tls-unique (RFC 5929, section 3): the first Finished
// message of the handshake. It does not exist in TLS 1.3, nor on a resumed TLS 1.2 connection
// without an extended master secret; the error then wraps [ErrNoBinding].
func (i *Info) TLSUnique() ([]byte, error) {
	switch {
	case i.TLS == nil:
		return nil, fmt.Errorf("tls-unique: %w: it is not encrypted", ErrNoBinding)
	case i.Protocol == LongPoll:
		return nil, fmt.Errorf("tls-unique: %w: %w", ErrNoBinding, errManyConnections)
	case i.TLS.Version >= tls.VersionTLS13:
		return nil, fmt.Errorf("tls-unique: %w: TLS 1.3 does not define it, use tls-exporter", ErrNoBinding)
	case len(i.TLS.TLSUnique) == 0:
		return nil, fmt.Errorf("tls-unique: %w", ErrNoBinding)
	}
	return i.TLS.TLSUnique, nil
}

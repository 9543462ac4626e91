package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/gobwas/httphead"
	"github.com/gobwas/ws"

	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Dialer connects to routers. The zero Dialer is ready to use. Fields must not change after the
// first Dial.
type Dialer struct {
	Config Config
	// TLS is the configuration for the schemes wss, tcps and rss. If it is nil, the server is verified with the system's
	// root certificates.
	TLS *tls.Config
	// NetDial connects to a network address. Nil uses net.Dialer.
	NetDial func(ctx context.Context, network, address string) (net.Conn, error)
	// Header is sent with WebSocket requests. User-Agent defaults to that of Go.
	Header http.Header
	// Batched requests only the batched subprotocols of WebSocket servers.
	Batched bool
	// Stats holds the counters of all connections of this Dialer.
	Stats Stats

	start   sync.Once
	cfg     *Config
	watcher *watcher
}

var defaultDialer Dialer

// Dial connects to a router with default settings.
func Dial(ctx context.Context, address string, f wamp.Format) (Conn, error) {
	return defaultDialer.Dial(ctx, address, f)
}

// Dial connects to a router. The scheme of address chooses the transport: ws and wss for
// WebSocket ("ws://host:8080/ws"), tcp or rs and tcps or rss for RawSocket
// ("tcp://host:8080"), unix for RawSocket and ws+unix for WebSocket over a Unix socket
// ("unix:///run/wamp.sock"). The context, and HandshakeTimeout, bound the connecting only.
func (d *Dialer) Dial(ctx context.Context, address string, f wamp.Format) (Conn, error) {
	d.start.Do(func() {
		own := d.Config
		own.HandshakeSize = 0
		d.cfg = own.withDefaults()
		d.watcher = newWatcher(d.cfg.sweepInterval())
	})
	shown := dialing.Redact(address)
	u, err := url.Parse(address)
	if err != nil && shown != address { // the error would quote the password
		return nil, fmt.Errorf("dialing %s: invalid URL: check the port, and percent-encode a password", shown)
	}
	if err != nil {
		return nil, fmt.Errorf("dialing: %w", err)
	}
	if f < wamp.JSON || f > wamp.CBOR {
		return nil, fmt.Errorf("dialing %s: no serialization %d", shown, f)
	}
	ctx, cancel := context.WithTimeout(ctx, d.cfg.HandshakeTimeout)
	defer cancel()
	var p *conn
	switch u.Scheme {
	case "ws", "wss":
		p, err = d.dialWebSocket(ctx, u, f)
	case "tcp", "rs":
		p, err = d.dialRaw(ctx, u, f, false)
	case "tcps", "rss":
		p, err = d.dialRaw(ctx, u, f, true)
	case "unix":
		p, err = d.dialRaw(ctx, u, f, false)
	case "ws+unix":
		p, err = d.dialWebSocket(ctx, u, f)
	default:
		err = fmt.Errorf("unknown scheme %q: write ws, wss, tcp, tcps, unix or ws+unix", u.Scheme)
	}
	if err != nil {
		return nil, fmt.Errorf("dialing %s: %w", shown, err)
	}
	d.Stats.Accepted.Add(1)
	return p, nil
}

func (d *Dialer) dialWebSocket(ctx context.Context, u *url.URL, f wamp.Format) (*conn, error) {
	batch := unbatched
	if d.Batched {
		batch = batchingOf(f)
	}
	dialer := ws.Dialer{
		Protocols: []string{subprotocol(f, batch)},
		TLSConfig: d.TLS,
		NetDial:   d.NetDial,
		Header:    ws.HandshakeHeaderHTTP(d.header()),
	}
	var explanation, retryAfter string
	dialer.OnStatusError = func(_ int, _ []byte, response io.Reader) { explanation, retryAfter = readRefusal(response) }
	if d.cfg.Compression != nil {
		dialer.Extensions = []httphead.Option{d.cfg.Compression.offer()}
	}
	address := u.String()
	if u.Scheme == "ws+unix" {
		address = "ws://localhost/ws"
		dialer.NetDial = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return d.connect(ctx, "unix", u.Path)
		}
	}
	if _, err := url.ParseRequestURI(address); err != nil { // package ws would quote the address, with its password
		return nil, errors.New("invalid URL: percent-encode special characters, such as # in a password")
	}
	nc, br, hs, err := dialer.Dial(ctx, address)
	if err != nil && retryAfter != "" {
		err = &RetryAfterError{error: err, RetryAfter: retryAfter}
	}
	if err != nil && explanation != "" {
		return nil, fmt.Errorf("WebSocket handshake: %w: %s", err, withoutHeaderValues(explanation, d.Header))
	}
	if err != nil {
		return nil, fmt.Errorf("WebSocket handshake: %w", err)
	}
	if hs.Protocol != subprotocol(f, batch) {
		_ = nc.Close()
		return nil, fmt.Errorf("WebSocket handshake: the server did not choose %s", subprotocol(f, batch))
	}
	var deflate *deflater
	if d.cfg.Compression != nil {
		if deflate, err = d.cfg.Compression.deflaterFromResponse(hs.Extensions); err != nil {
			_ = nc.Close()
			return nil, fmt.Errorf("WebSocket handshake: %w", err)
		}
	}
	var early []byte
	if br != nil {
		early, _ = br.Peek(br.Buffered())
	}
	p := newConn(connParams{
		nc: nc, kind: WebSocket, format: f, framing: newWSFraming(f, true, deflate != nil),
		packing: newPacking(batch, deflate), peeked: early, remote: nc.RemoteAddr(), dialed: true,
	}, d.cfg, &d.Stats, d.watcher)
	if br != nil {
		ws.PutReader(br)
	}
	return p, nil
}

// header returns d.Header. If that has no User-Agent, it returns a copy with the User-Agent of Go's HTTP client.
func (d *Dialer) header() http.Header {
	if d.Header.Get("User-Agent") != "" {
		return d.Header
	}
	h := d.Header.Clone()
	if h == nil {
		h = http.Header{}
	}
	h.Set("User-Agent", "Go-http-client/1.1")
	return h
}

func (d *Dialer) connect(ctx context.Context, network, address string) (net.Conn, error) {
	if d.NetDial != nil {
		return d.NetDial(ctx, network, address)
	}
	return new(net.Dialer).DialContext(ctx, network, address)
}

func (d *Dialer) dialRaw(ctx context.Context, u *url.URL, f wamp.Format, secure bool) (*conn, error) {
	network, address := "tcp", u.Host
	if u.Scheme == "unix" {
		network, address = "unix", u.Path
	}
	nc, err := d.connect(ctx, network, address)
	if err != nil {
		return nil, err
	}
	// The handshake ends when ctx does.
	socket := nc // nc is assigned again while the callback may run
	stop := context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Unix(1, 0)) })
	framing, nc, err := d.handshakeRaw(ctx, nc, u.Hostname(), f, secure)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = nc.Close()
		return nil, err
	}
	return newConn(connParams{nc: nc, kind: RawSocket, format: f, framing: framing, remote: nc.RemoteAddr(), dialed: true}, d.cfg, &d.Stats, d.watcher), nil
}

func (d *Dialer) handshakeRaw(ctx context.Context, nc net.Conn, host string, f wamp.Format, secure bool) (*rawFraming, net.Conn, error) {
	if secure {
		config := &tls.Config{}
		if d.TLS != nil {
			config = d.TLS.Clone()
		}
		if config.ServerName == "" {
			config.ServerName = host
		}
		tc := tls.Client(nc, config)
		if err := tc.HandshakeContext(ctx); err != nil {
			return nil, nc, fmt.Errorf("TLS handshake: %w", err)
		}
		nc = tc
	}
	framing, err := rawConnect(nc, d.cfg, f)
	return framing, nc, err
}

package client

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	defaultBackoff = 10 * time.Second
	// serviceBackoff is the default of Config.MaxBackoff in a Service.
	serviceBackoff = time.Second

	defaultKeepAlive      = 10 * time.Second
	defaultSilenceTimeout = 2 * time.Second
	defaultRedialAfter    = 500 * time.Millisecond
	// dialTimeout is how long the handshakes of TCP, TLS and the transport may take together.
	dialTimeout = 10 * time.Second
	// defaultMessageSize is the default of a router's limits.messageSize.
	defaultMessageSize = 16 << 20
)

// Config configures a client's connection. Addresses and Realm are required.
type Config struct {
	// Addresses of routers or load balancers are tried in order, each for up to 10 s. If an address hangs for 2 s, or for
	// half of the context's remaining time, the next address is tried in parallel. The scheme is ws or wss for WebSocket
	// ("ws://localhost:8080/ws"), tcp or tcps for RawSocket ("tcp://localhost:8080"), and ws+unix or unix for the same
	// transports over a Unix socket ("unix:///run/wamp.sock").
	Addresses []string
	// Spread tries the addresses in a random order, so that clients with the same list use different routers.
	Spread bool
	Realm  string
	// Login holds the client's credentials. If it is nil, the client joins anonymously.
	Login *Login
	// AuthExtra is data for the realm's authenticator, which each log-in sends as authextra. It is copied, and encoded like
	// call arguments. The reserved keys "instance", "moves", "succeeds" and "repeats_calls" are dropped with a warning. Keys
	// that Login sets take precedence.
	AuthExtra map[string]any
	// Instance names this process among the callees of a service, as authextra.instance. Routers use it
	// for spec.failover of a WampProcedure and show it in the status. In a pod, use the pod's name.
	Instance string
	// TLS configures wss and tcps connections. If it is nil, the router's certificate is verified against the system's
	// roots.
	TLS *tls.Config
	// Serialization is wamp.JSON, wamp.MessagePack or wamp.CBOR. Default MessagePack.
	Serialization wamp.Format
	// NetDial, if set, replaces net.Dialer, for example to connect through a proxy or a tunnel.
	NetDial func(ctx context.Context, network, address string) (net.Conn, error)
	// Proxy is the URL of an HTTP proxy, http://[user:password@]host[:port], for all addresses but Unix sockets. The
	// router's certificate is checked inside the tunnel. NetDial takes precedence.
	Proxy string
	// Header is sent with each WebSocket handshake, for example to give a gateway its token or cookie. It is copied, and is
	// not sent to Proxy. Control characters are refused, and so are Host, Upgrade, Connection, Content-Length,
	// Transfer-Encoding and Sec-WebSocket-*. All addresses must be for WebSocket.
	Header http.Header
	// HeaderFunc returns headers whose values change. They replace the entries of Header with the same name. It is called
	// each time that the client connects, never concurrently, and with a context that ends after 10 s. Parallel attempts
	// (see RedialAfter) share its result. An error, or a refused header, fails that connection.
	HeaderFunc func(ctx context.Context) (http.Header, error)
	// MaxBackoff is the longest time between two attempts to connect again. Default 10 s. If the configuration comes from
	// [ConfigFromEnv] and WAMP_MAX_BACKOFF is set, it also limits the Retry-After of a refused handshake, which is otherwise
	// ignored.
	MaxBackoff time.Duration
	// RedialAfter is how long a connection attempt may hang before another attempt starts in parallel. The first to succeed
	// is used. Default 500 ms. The new attempt goes to the next address if Spread or RedialAfter is set. Otherwise it goes
	// to the same address, so that a slow address is still preferred to later ones.
	RedialAfter time.Duration
	// SilenceTimeout is how long a router may send nothing, despite a ping, before the client reconnects. It applies while
	// the client waits for an answer or has a registration, and always in a [Service]. The time that connecting took is
	// added, to allow for slow networks. The default is 2 s for routers that announce heartbeats in WELCOME, as this
	// project's do. For other routers there is no default. Without a timeout, or with a negative value, only KeepAlive
	// applies.
	SilenceTimeout time.Duration
	// KeepAlive is the time between pings on an idle connection. After three times that without any input,
	// the client connects again. Default 10 s; a negative value disables these pings.
	KeepAlive time.Duration
	// MaxMessageSize is the size in bytes of the largest message that the client sends. A larger call, event or result fails
	// without affecting the connection. Default 16 MiB. If the router announces a lower limit in WELCOME, the lower limit
	// applies.
	MaxMessageSize int

	// OnConnect is called after each connection, including the first, once registrations and subscriptions are restored. The
	// client waits for OnConnect and OnError, so neither may call Close. If the session ends while OnConnect runs, the
	// client reconnects after at most 5 s. Calls of OnConnect never overlap. After the client has left a stopping router,
	// the calls that it resends wait up to a second for OnConnect to return. So do later calls of the same procedures, unless
	// they use ctx.
	//
	// To subscribe or register in each session without multiplying handlers, use the methods of [Setup]. Until OnConnect returns,
	// Client.Subscribe, Client.Follow and Client.Register replace a handler in the same way if they get ctx, which ends at Close.
	// Everything else adds a handler.
	OnConnect func(ctx context.Context, setup *Setup)
	// OnError is called with background errors, which no method can return: for example a lost connection, a failed
	// reconnect, a registration that could not be restored, or [ErrEventsLost]. The client keeps retrying.
	OnError func(error)

	// Tracer records calls, publications and handlers as spans. Without one, a handler's context only passes its trace on.
	Tracer Tracer

	// paced is true if WAMP_MAX_BACKOFF is set. See pacing.go.
	paced bool
}

// prepare validates Proxy, AuthExtra and Header. It derives NetDial from Proxy, and replaces the other two with copies.
func (cfg *Config) prepare() error {
	return errors.Join(cfg.applyProxy(), cfg.copyAuthExtra(), cfg.copyHeader())
}

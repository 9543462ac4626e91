package transport

import (
	"net/netip"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/budget"
)

// Config sets limits for connections and enables optional features. Zero fields have defaults.
type Config struct {
	// MaxMessage is the largest message accepted, in bytes. Default 16 MiB. RawSocket
	// announces the largest power of two that is not above it, from 512 bytes to 16 MiB.
	// For a batch of messages and for a compressed message, once it is decompressed, the
	// limit holds as a whole.
	MaxMessage int
	// HandshakeSize is the largest message accepted until Conn.Joined is called. It defaults to MaxMessage, and cannot
	// exceed it. Servers only.
	HandshakeSize int
	// SoftLimit is how many outbound bytes may be queued before Conn.Full returns true. Default 1 MiB.
	SoftLimit int
	// HardLimit is how many outbound bytes may wait before the connection is dropped.
	// Default 64 MiB; never below SoftLimit.
	HardLimit int
	// HandshakeTimeout limits the total time of the TLS handshake and the transport's handshake. Default 10 s.
	HandshakeTimeout time.Duration
	// WriteTimeout is how long a peer may read nothing before it is dropped. Buffers in the peer's host or in a proxy hide
	// its progress, so the peer gets another WriteTimeout for each 80 KiB that they have accepted, up to 8 MiB. Default 10
	// s. It is checked at least once a second.
	WriteTimeout time.Duration
	// CloseTimeout is how long Close continues to write queued messages. Default 5 s.
	CloseTimeout time.Duration
	// KeepAlive is how long a peer may be silent before it is pinged, and the time between pings.
	// After two pings without any byte in return it is dropped, unless they may still wait behind
	// other output (see WriteTimeout). Default 30 s; a negative value disables pings.
	KeepAlive time.Duration
	// MaxConnections is how many connections a server accepts, including those in their handshake.
	// A long-poll session counts as one, and so does each of its HTTP connections. Further
	// connections are refused with a reason. 0 is no limit.
	MaxConnections int
	// MaxPerAddress limits the connections from one IPv4 address, or from one IPv6 /64 network, which providers assign to a
	// single customer. They are counted as for MaxConnections, except that Unix sockets are exempt. 0 is no limit.
	MaxPerAddress int
	// MessageRate is the sustained number of messages a second that a peer may send, and
	// MessageBurst how many it may send at once. A connection that exceeds them is read more
	// slowly, which is back-pressure to the peer; no message is refused. Pings and pongs count as
	// messages. Rate 0 is no limit; burst defaults to the messages of one second.
	MessageRate, MessageBurst int

	// Origins are the web origins whose pages may connect; see [CheckOrigins]. Requests without an Origin header do not come
	// from web pages and are always accepted. If Origins is empty, pages on the host named in the request's Host header may
	// connect, from any port.
	Origins []string
	// LocalPages also allows pages of this machine, on any port, and the origin file://. It is for development.
	// Unless Origins is set, it refuses the other pages that reach the server by a public host name.
	LocalPages bool
	// Compression enables permessage-deflate on WebSockets when it is not nil.
	Compression *Compression
	// LongPoll enables the HTTP long-poll transport when it is not nil. Servers only.
	LongPoll *LongPollConfig
	// Proxies are the networks of trusted proxies. Connections from them may begin with a PROXY
	// protocol header, which holds the client's address. Servers only.
	Proxies []netip.Prefix
	// TrustedProxies are the networks of the HTTP proxies whose X-Forwarded-For header names the client of a request. For
	// MaxPerAddress, a proxy's connection is attributed to the client that it currently serves. Servers only.
	TrustedProxies []netip.Prefix
	// Memory is the budget for large messages that have arrived in part, and for messages that wait
	// for slow peers. Nil is no limit. Servers only.
	Memory *budget.Budget
	// EventLoop reads TCP connections in an event loop, see Conn.ReadOrSuspend. Servers on Linux only.
	EventLoop bool

	// handshakeLimit and sessionLimit limit the size of received messages before and after Conn.Joined. See setSizes.
	handshakeLimit, sessionLimit sizeLimit
}

// Compression configures permessage-deflate (RFC 7692). It takes much CPU for each message, and
// pays off on slow networks and for large texts.
type Compression struct {
	// Level is that of compress/flate, from 1 (fast) to 9 (small). Default 1, or 7 with
	// ContextTakeover, because lower levels do not use earlier small messages.
	Level int
	// MinSize is the smallest size, in bytes, at which messages are compressed. Default 256.
	MinSize int
	// ContextTakeover lets each message refer to earlier ones, in both directions. That compresses
	// small similar messages far better, and takes up to 1.3 MiB for each connection on which
	// something was sent.
	ContextTakeover bool
}

// LongPollConfig configures the HTTP long-poll transport (WAMP advanced profile, "HTTP Longpoll
// Transport").
type LongPollConfig struct {
	// Path is the path of the base URL. Default "/longpoll".
	Path string
	// PollTimeout is how long a request waits for messages before it is answered without one (204),
	// before clients and proxies time out. Default 10 s.
	PollTimeout time.Duration
	// IdleTimeout is how long a session may be without a request for messages. Default 30 s.
	IdleTimeout time.Duration
}

func (c Config) withDefaults() *Config {
	setDefault(&c.MaxMessage, 16<<20)
	setDefault(&c.SoftLimit, 1<<20)
	setDefault(&c.HardLimit, 64<<20)
	setDefault(&c.HandshakeTimeout, 10*time.Second)
	setDefault(&c.WriteTimeout, 10*time.Second)
	setDefault(&c.CloseTimeout, 5*time.Second)
	setDefault(&c.MessageBurst, c.MessageRate)
	if c.KeepAlive == 0 {
		c.KeepAlive = 30 * time.Second
	}
	c.HardLimit = max(c.HardLimit, c.SoftLimit)
	if c.Compression != nil {
		own := *c.Compression
		level := 1
		if own.ContextTakeover {
			level = 7
		}
		setDefault(&own.Level, level)
		own.Level = min(own.Level, 9)
		setDefault(&own.MinSize, 256)
		c.Compression = &own
	}
	if c.LongPoll != nil {
		own := *c.LongPoll
		if own.Path == "" {
			own.Path = "/longpoll"
		}
		setDefault(&own.PollTimeout, 10*time.Second)
		setDefault(&own.IdleTimeout, 30*time.Second)
		c.LongPoll = &own
	}
	c.setSizes()
	return &c
}

func setDefault[T int | time.Duration](field *T, value T) {
	if *field <= 0 {
		*field = value
	}
}

// sweepInterval returns how often connections are checked for keepalive and stalls.
func (c *Config) sweepInterval() time.Duration {
	d := min(c.WriteTimeout, c.CloseTimeout)
	if c.KeepAlive > 0 {
		d = min(d, c.KeepAlive)
	}
	return min(max(d/4, 5*time.Millisecond), time.Second)
}

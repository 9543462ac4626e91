package config

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/transport"
)

// Transport converts the settings for client connections in cfg to a transport.Config. cfg must have its defaults filled in.
func Transport(cfg *v1alpha1.RouterConfiguration) transport.Config {
	l := &cfg.Limits
	c := transport.Config{
		MaxMessage: bytesOf(l.MessageSize), HandshakeSize: bytesOf(l.HandshakeSize), SoftLimit: bytesOf(l.OutboundSoft), HardLimit: bytesOf(l.OutboundHard),
		HandshakeTimeout: l.HandshakeTimeout.Duration, WriteTimeout: l.WriteTimeout.Duration, KeepAlive: l.KeepAlive.Duration,
		MaxConnections: int(*l.Connections), MaxPerAddress: int(*l.ConnectionsPerAddress),
		MessageRate: int(*l.MessagesPerSecond), MessageBurst: int(*l.MessageBurst),
		Origins: cfg.WebSocket.AllowedOrigins,
	}
	if c.KeepAlive == 0 {
		c.KeepAlive = -1
	}
	if z := cfg.WebSocket.Compression; z != nil {
		c.Compression = &transport.Compression{Level: int(z.Level), MinSize: bytesOf(z.MinSize), ContextTakeover: z.ContextTakeover}
	}
	if p := cfg.LongPoll; p != nil {
		c.LongPoll = &transport.LongPollConfig{Path: p.Path, PollTimeout: p.PollTimeout.Duration, IdleTimeout: p.IdleTimeout.Duration}
	}
	if p := cfg.ProxyProtocol; p != nil {
		c.Proxies = parseNetworks(p.TrustedSources)
	}
	c.TrustedProxies = parseNetworks(cfg.TrustedProxies)
	return c
}

// parseNetworks parses a list of CIDR prefixes or IP addresses that has already been validated.
func parseNetworks(texts []string) []netip.Prefix {
	var networks []netip.Prefix
	for _, text := range texts {
		if prefix, err := parseNetwork(text); err == nil {
			networks = append(networks, prefix)
		}
	}
	return networks
}

// maxLoopProcessors is the highest number of CPUs at which a router uses the event loop by default.
const maxLoopProcessors = 4

// EventLoop reports whether a router reads its client connections in an event loop, given the configured mode and its number
// of CPUs. processors is 0 if there is no CPU limit.
func EventLoop(mode v1alpha1.EventLoopMode, processors int) bool {
	return mode == v1alpha1.EventLoopEnabled || mode != v1alpha1.EventLoopDisabled && processors <= maxLoopProcessors
}

// ListenUnix listens on the Unix socket that u describes. u must have its defaults filled in.
func ListenUnix(u *v1alpha1.RouterUnixSocket) (net.Listener, error) {
	mode, err := fileMode(u.Mode)
	if err != nil {
		return nil, fmt.Errorf("the mode %q of the Unix socket: %w", u.Mode, err)
	}
	return transport.ListenUnix(u.Path, os.FileMode(mode))
}

// clientCACheckInterval is the minimum time between two checks of the client CA file for changes.
const clientCACheckInterval = 5 * time.Second

// ClientCertificates configures server to request client certificates according to t.ClientAuth, and to verify them against
// t.ClientCAFile. The file is reloaded when it changes. If it has become invalid, the previous CAs stay in use, and failed
// is called.
func ClientCertificates(server *tls.Config, t *v1alpha1.RouterTLS, failed func(error)) error {
	if t.ClientAuth == v1alpha1.ClientAuthNone || t.ClientAuth == "" {
		return nil
	}
	ca := &clientCA{path: t.ClientCAFile, failed: failed}
	if err := ca.load(); err != nil {
		return err
	}
	base := server.Clone()
	base.NextProtos = []string{"http/1.1"}
	base.ClientAuth = tls.VerifyClientCertIfGiven
	if t.ClientAuth == v1alpha1.ClientAuthRequire {
		base.ClientAuth = tls.RequireAndVerifyClientCert
	}
	server.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return ca.config(base), nil }
	return nil
}

// clientCA holds the CA certificates for verifying clients, and reloads them when their file changes.
type clientCA struct {
	path   string
	failed func(error)

	mu           sync.Mutex
	pool         *x509.CertPool
	cachedConfig *tls.Config // built from pool; nil after a reload
	fileInfo     os.FileInfo
	checked      time.Time
}

func (c *clientCA) load() error {
	info, err := os.Stat(c.path)
	if err != nil {
		return &Problem{File: c.path, Message: "the authorities of clients cannot be read: " + err.Error()}
	}
	content, err := readFile(c.path)
	if err != nil {
		return err
	}
	pool := x509.NewCertPool()
	c.checked = time.Now()
	c.fileInfo = info
	if !pool.AppendCertsFromPEM(content) {
		return &Problem{File: c.path, Message: "the file holds no certificate: write the authorities' certificates in PEM"}
	}
	c.pool, c.cachedConfig = pool, nil
	return nil
}

// config returns a copy of base with the current client CAs. It returns the same copy until the CAs change, so that TLS
// sessions can be resumed.
func (c *clientCA) config(base *tls.Config) *tls.Config {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.checked) >= clientCACheckInterval {
		c.checked = time.Now()
		if info, err := os.Stat(c.path); err != nil || !os.SameFile(info, c.fileInfo) || !info.ModTime().Equal(c.fileInfo.ModTime()) {
			if err := c.load(); err != nil {
				c.failed(err)
			}
		}
	}
	if c.cachedConfig == nil {
		c.cachedConfig = base.Clone()
		c.cachedConfig.ClientCAs = c.pool
	}
	return c.cachedConfig
}

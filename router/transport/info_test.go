package transport

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func tlsOf(cert tls.Certificate) *tls.Config {
	return &tls.Config{Certificates: []tls.Certificate{cert}}
}
func tlsClient(pool *x509.CertPool) *tls.Config { return &tls.Config{RootCAs: pool} }

// Both ends of a connection compute the same channel bindings, where their version of TLS has them.
func TestChannelBinding(t *testing.T) {
	cert, pool := certificate()
	infos := make(chan *Info, 1)
	address := startServer(t, &Server{TLS: tlsOf(cert), Handler: func(c Conn) { infos <- c.Info(); echo(c) }})
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		for _, scheme := range []string{"wss", "tcps"} {
			config := tlsClient(pool)
			config.MaxVersion = version
			client := dial(t, &Dialer{TLS: config}, scheme+"://"+address, wamp.JSON).Info()
			server := mustReceive(t, infos)
			ours, err := server.TLSExporter()
			theirs, theirErr := client.TLSExporter()
			if err != nil || theirErr != nil || len(ours) != 32 || !bytes.Equal(ours, theirs) {
				t.Errorf("TLS version %x: tls-exporter = % x, %v at the server and % x, %v at the client, want the same 32 bytes",
					version, ours, err, theirs, theirErr)
			}
			ours, err = server.TLSUnique()
			theirs, theirErr = client.TLSUnique()
			if version == tls.VersionTLS13 {
				if !errors.Is(err, ErrNoBinding) || !errors.Is(theirErr, ErrNoBinding) {
					t.Errorf("tls-unique in TLS 1.3: %v, %v, want ErrNoBinding at both ends", err, theirErr)
				}
			} else if err != nil || len(ours) == 0 || !bytes.Equal(ours, theirs) {
				t.Errorf("TLS version %x: tls-unique = % x, %v at the server and % x, %v at the client, want the same value",
					version, ours, err, theirs, theirErr)
			}
		}
	}
	plain := dial(t, &Dialer{}, "tcp://"+startServer(t, &Server{Handler: echo}), wamp.JSON).Info()
	if _, err := plain.TLSExporter(); !errors.Is(err, ErrNoBinding) {
		t.Errorf("TLSExporter returned %v, want ErrNoBinding", err)
	}
	if _, err := plain.TLSUnique(); !errors.Is(err, ErrNoBinding) {
		t.Errorf("TLSUnique returned %v, want ErrNoBinding", err)
	}
}

// Info exposes the certificate that the client presented.
func TestClientCertificate(t *testing.T) {
	cert, pool := certificate()
	own := tlsOf(cert)
	own.ClientAuth, own.ClientCAs = tls.VerifyClientCertIfGiven, pool
	infos := make(chan *Info, 1)
	address := startServer(t, &Server{TLS: own, Handler: func(c Conn) { infos <- c.Info() }})
	for _, shown := range []bool{true, false} {
		config := tlsClient(pool)
		if shown {
			config.Certificates = []tls.Certificate{cert}
		}
		dial(t, &Dialer{TLS: config}, "tcps://"+address, wamp.JSON)
		if i := mustReceive(t, infos); (len(i.TLS.VerifiedChains) > 0) != shown || (len(i.TLS.PeerCertificates) > 0) != shown {
			t.Errorf("certificate presented: %v; got %d certificates and %d chains, want them only if it was presented",
				shown, len(i.TLS.PeerCertificates), len(i.TLS.VerifiedChains))
		}
	}
}

// All request headers are available until the session has joined. After that, only the headers selected for keeping remain.
func TestRequestUntilJoined(t *testing.T) {
	address, conns := startAcceptingServer(t, &Server{})
	upgraded(t, address, "wamp.2.json")
	conn := mustReceive(t, conns)
	if got := conn.Info().Request; got.Get("Host") == "" || got.Get("Sec-WebSocket-Protocol") != "wamp.2.json" {
		t.Errorf("Info().Request before Joined = %v, want all headers", got)
	}
	conn.Joined()
	if info := conn.Info(); info.Request != nil || info.Header == nil {
		t.Errorf("after Joined: Request = %v, Header = %v, want only Header set", info.Request, info.Header)
	}
}

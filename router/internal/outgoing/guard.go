package outgoing

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// connectTimeout limits the total time for the DNS lookup, the connection and the TLS handshake.
	connectTimeout = 30 * time.Second
	// addressTimeout is how long a connection attempt may take before the host's next IP address is tried.
	addressTimeout = 3 * time.Second
)

// denial is the error of a request that the configuration does not allow.
type denial struct{ error }

// egressDialer opens the connections that spec.egress allows. It dials the IP address that it has checked, so DNS rebinding cannot
// redirect a request.
type egressDialer struct {
	egress *v1alpha1.Egress
	api    netip.Addr            // the address of the Kubernetes API
	roots  func() *x509.CertPool // returns the trusted certificate authorities
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
}

// open returns a connection to host:port, with TLS if secure is set.
func (d *egressDialer) open(ctx context.Context, hostPort string, secure bool) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	host, digits, err := net.SplitHostPort(hostPort)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return nil, fmt.Errorf("invalid port %s", digits)
	}
	allowed, err := d.resolve(ctx, host, uint16(port))
	if err != nil {
		return nil, err
	}
	conn, to, err := d.dialFirst(ctx, allowed)
	if err != nil || !secure {
		return conn, err
	}
	return d.handshake(ctx, conn, host, to)
}

// resolve returns the IP addresses of host that spec.egress allows, or an error if there are none.
func (d *egressDialer) resolve(ctx context.Context, host string, port uint16) (allowed []netip.AddrPort, err error) {
	if err := d.egress.CheckHost(host, port); err != nil {
		return nil, denial{err}
	}
	addresses, err := d.lookup(ctx, "ip", host)
	if err != nil {
		return nil, err
	}
	err = fmt.Errorf("the host %s has no address", host)
	for _, address := range addresses {
		to := netip.AddrPortFrom(address.Unmap(), port)
		if why := d.egress.CheckAddress(host, to, d.api); why != nil {
			err = denial{why}
			continue
		}
		allowed = append(allowed, to)
	}
	if len(allowed) == 0 {
		return nil, err
	}
	return allowed, nil
}

// dialFirst connects to the first address that accepts.
func (d *egressDialer) dialFirst(ctx context.Context, addresses []netip.AddrPort) (net.Conn, netip.AddrPort, error) {
	last := len(addresses) - 1
	for _, to := range addresses[:last] {
		soon, cancel := context.WithTimeout(ctx, addressTimeout)
		conn, err := d.dial(soon, "tcp", to.String())
		cancel()
		if err == nil {
			return conn, to, nil
		}
	}
	conn, err := d.dial(ctx, "tcp", addresses[last].String())
	return conn, addresses[last], err
}

// handshake starts TLS on conn, and refuses the Kubernetes API server unless spec.egress allows it. It recognizes that
// server by its certificate, because the server has other addresses besides its Service's.
func (d *egressDialer) handshake(ctx context.Context, conn net.Conn, host string, to netip.AddrPort) (net.Conn, error) {
	secured := tls.Client(conn, &tls.Config{
		ServerName: host, RootCAs: d.roots(), MinVersion: tls.VersionTLS12,
		VerifyConnection: func(state tls.ConnectionState) error {
			if slices.Contains(state.PeerCertificates[0].DNSNames, v1alpha1.KubernetesAPIHost) {
				if err := d.egress.CheckAPIServer(host, to); err != nil {
					return denial{err}
				}
			}
			return nil
		},
	})
	if err := secured.HandshakeContext(ctx); err != nil {
		conn.Close()
		return nil, err
	}
	return secured, nil
}

// trustedRoots returns the system's certificate authorities, plus egress.CertificateAuthority.
func trustedRoots(egress *v1alpha1.Egress) *x509.CertPool {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM([]byte(egress.CertificateAuthority))
	return roots
}

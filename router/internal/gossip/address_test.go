package gossip

import (
	"errors"
	"log"
	"net"
	"slices"
	"testing"

	"github.com/hashicorp/memberlist"
)

// A replica that listens on all interfaces advertises an address that its peers can reach, even on a host without IPv4.
func TestOwnAddress(t *testing.T) {
	for _, c := range []struct {
		of   []string
		want string
	}{
		{[]string{"127.0.0.1/8", "::1/128", "10.1.2.3/24", "fd00::3/64"}, ""},
		{[]string{"127.0.0.1/8", "::1/128", "fe80::1/64", "2001:db8::3/64", "fd00::3/64", "fd00::4/64"}, "fd00::3"},
		{[]string{"::1/128", "fe80::1/64", "2001:db8::3/64"}, "2001:db8::3"},
		{[]string{"127.0.0.1/8", "::1/128"}, ""},
	} {
		var of []net.Addr
		for _, text := range c.of {
			ip, network, err := net.ParseCIDR(text)
			if err != nil {
				t.Fatal(err)
			}
			of = append(of, &net.IPNet{IP: ip, Mask: network.Mask})
		}
		if got := ownAddress(of, nil); got != c.want {
			t.Errorf("ownAddress(%v) = %q, want %q", c.of, got, c.want)
		}
	}
	if got := ownAddress(nil, errors.New("no")); got != "" {
		t.Errorf("ownAddress after an error = %q, want an empty string", got)
	}
}

// With dual-stack pods, a replica uses only the addresses of its own IP family. If all addresses are of the other family, it uses
// those. Addresses are returned in the canonical form that members use.
func TestAddressesOfOneFamily(t *testing.T) {
	both := []string{"10.0.0.1", "fd00:0:0::1", "10.0.0.2", "fd00::2"}
	for _, c := range []struct {
		own   string
		hosts []string
		want  []string
	}{
		{"10.0.0.9", both, []string{"10.0.0.1", "10.0.0.2"}},
		{"fd00::9", both, []string{"fd00::1", "fd00::2"}},
		{"10.0.0.9", []string{"fd00::1"}, []string{"fd00::1"}},
		{"fd00::9", []string{"10.0.0.1"}, []string{"10.0.0.1"}},
		{"fd00::9", nil, nil},
	} {
		if got := sameFamily(net.ParseIP(c.own), c.hosts); !slices.Equal(got, c.want) {
			t.Errorf("sameFamily(%s, %v) = %v, want %v", c.own, c.hosts, got, c.want)
		}
	}
}

// bindRecorder records the host that gossip would listen on, and opens no socket.
type bindRecorder struct {
	Network
	host string
}

func (r *bindRecorder) Transport(host string, _ int, _ *log.Logger) (memberlist.Transport, error) {
	r.host = host
	return nil, errors.ErrUnsupported
}

func TestGossipOnLocalhostListensOnLoopback(t *testing.T) {
	for _, c := range []struct{ listen, advertise, want string }{
		{"127.0.0.1:7946", "", "127.0.0.1"},
		{"localhost:7946", "", "127.0.0.1"},
		{"localhost:7946", "127.0.0.2", "127.0.0.2"},
		{"localhost:7946", "::1", "::1"},
		{"localhost:7946", "192.0.2.1", "localhost"},
		{":7946", "127.0.0.1", anyAddress},
	} {
		var network bindRecorder
		_, err := Start(&Config{Listen: c.listen, Advertise: c.advertise, Network: &network})
		if !errors.Is(err, errors.ErrUnsupported) || network.host != c.want {
			t.Errorf("%s, advertised as %q: listens on %q (%v), want %q", c.listen, c.advertise, network.host, err, c.want)
		}
	}
}

package gossip

import (
	"cmp"
	"net"
	"net/netip"
)

// anyAddress is the address for listening on all IPv4 and IPv6 addresses of the machine.
const anyAddress = "0.0.0.0"

// bindHost replaces localhost with a loopback address, because memberlist listens on all addresses if it is given a name. If
// advertise is not a loopback address, host is returned unchanged, since the replica must then listen on all addresses.
func bindHost(host, advertise string) string {
	own := cmp.Or(advertise, "127.0.0.1")
	if host == "localhost" && net.ParseIP(own).IsLoopback() {
		return own
	}
	return host
}

// ownAddress chooses the address that others reach this replica by if it listens on all addresses
// and none is configured. It returns an empty string if there is a private IPv4 address, since
// memberlist finds that itself. Otherwise it returns a global IPv6 address, preferably a private
// one.
func ownAddress(addrs []net.Addr, err error) (own string) {
	if err != nil {
		return ""
	}
	private := false
	for _, a := range addrs {
		network, err := netip.ParsePrefix(a.String())
		if err != nil {
			continue
		}
		switch ip := network.Addr().Unmap(); {
		case ip.Is4() && ip.IsPrivate():
			return ""
		case ip.Is6() && ip.IsGlobalUnicast() && (own == "" || ip.IsPrivate() && !private):
			own, private = ip.String(), ip.IsPrivate()
		}
	}
	return own
}

// sameFamily returns the addresses in hosts that have the same IP family as own, or all of them if none has. Addresses of
// the other family belong to the same replicas, as with a dual-stack Service, and would be mistaken for missing replicas.
func sameFamily(own net.IP, hosts []string) []string {
	is4 := own.To4() != nil
	var same, other []string
	for _, host := range hosts {
		ip, err := netip.ParseAddr(host)
		if err != nil {
			other = append(other, host)
			continue
		}
		ip = ip.Unmap()
		if ip.Is4() == is4 {
			same = append(same, ip.String())
		} else {
			other = append(other, ip.String())
		}
	}
	if len(same) > 0 {
		return same
	}
	return other
}

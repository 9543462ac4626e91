package lab

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os/exec"
)

// Host is a machine for clients. It is connected to the switch, so its network connection can fail while all replicas
// stay healthy.
type Host struct {
	lab   *Lab
	port  int
	space *namespace
}

// addHost creates the network namespace of a new host, and returns the host's switch port.
func (l *Lab) addHost() (Port, error) {
	space, err := newNamespace()
	if err != nil {
		return Port{}, err
	}
	l.spaces = append(l.spaces, space)
	h := &Host{lab: l, port: len(l.Replicas) + len(l.Hosts), space: space}
	l.Hosts = append(l.Hosts, h)
	address := fmt.Sprintf("%s.%d", clusterNet, h.port+1)
	device, err := space.openTUN(address+"/24", l.cfg.MTU)
	return Port{device, netip.MustParseAddr(address)}, err
}

// Run starts a program on the host.
func (h *Host) Run(cmd *exec.Cmd) error { return h.space.do(cmd.Start) }

// Dial connects from the host.
func (h *Host) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	err = h.space.do(func() (err error) {
		var d net.Dialer
		conn, err = d.DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// AddressOf returns where programs on the host connect to a replica.
func (h *Host) AddressOf(replica int) string {
	return fmt.Sprintf("%s.%d:%d", clusterNet, replica+1, clientPort)
}

// SetLine applies a rule to all packets from and to the host.
func (h *Host) SetLine(r Rule) {
	for replica := range h.lab.Replicas {
		h.lab.Switch.Set(h.port, replica, r)
		h.lab.Switch.Set(replica, h.port, r)
	}
}

// Run starts a program in the clients' network namespace, which no fault of the switch affects.
func (l *Lab) Run(cmd *exec.Cmd) error { return l.clients.do(cmd.Start) }

// Listen opens a loopback port in the clients' network namespace.
func (l *Lab) Listen() (net.Listener, error) { return l.clients.listen() }

// Listen opens a loopback port on the host.
func (h *Host) Listen() (net.Listener, error) { return h.space.listen() }

// IP returns the address at which other hosts reach this one.
func (h *Host) IP() string { return fmt.Sprintf("%s.%d", clusterNet, h.port+1) }

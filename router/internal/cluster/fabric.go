package cluster

import (
	"context"
	"log"
	"net"

	"github.com/hashicorp/memberlist"

	"github.com/wamp-operator/wamp-operator/router/internal/cluster/link"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip"
)

// This file defines the network that a router listens and dials on.

// Fabric is the network that a router uses. Tests replace it.
type Fabric interface {
	Listen(address string) (net.Listener, error)
	link.Dialer
	gossip.Network
}

// Sockets is the network of the operating system.
type Sockets struct{}

func (Sockets) Listen(address string) (net.Listener, error) { return net.Listen("tcp", address) }

func (Sockets) Dial(ctx context.Context, address string) (net.Conn, error) {
	return (&net.Dialer{Timeout: link.HandshakeWait}).DialContext(ctx, "tcp", address)
}

func (Sockets) Resolve(ctx context.Context, host string) ([]string, error) {
	return net.DefaultResolver.LookupHost(ctx, host)
}

func (Sockets) Transport(string, int, *log.Logger) (memberlist.Transport, error) { return nil, nil }

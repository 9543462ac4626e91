package transport

import (
	"net"

	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
)

// Without a free file descriptor, /healthz and new clients would hang, and no other router could link to this one. A lower
// limit of connections would have to allow for the largest cluster, and would count long-poll sessions, which have no
// descriptor. So a server that is near the limit of open files counts the free descriptors for each new connection.

const (
	// reservedDescriptors is how many descriptors clients leave free. Refusals may take half of them.
	reservedDescriptors = 8
	// otherDescriptors is a generous estimate of what a router has open beside the connections of clients.
	otherDescriptors = 256
)

// nearDescriptorLimit reports whether the process may be about to run out of descriptors.
func (s *Server) nearDescriptorLimit() bool {
	return s.Stats.Open.Load()+otherDescriptors >= int64(s.descriptorLimit)
}

// freeDescriptors returns how many of the reserved descriptors are free beside a new connection.
func (s *Server) freeDescriptors(nc net.Conn) int {
	if !s.nearDescriptorLimit() {
		return reservedDescriptors
	}
	return socket.FreeDescriptors(nc, reservedDescriptors)
}

package transport

import (
	"net"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
)

// Without a free file descriptor, /healthz and new clients would hang, and no other router could link to this one. So a
// server that is near the limit of open files counts the free descriptors for each new connection. Lowering the limit of
// connections instead would waste capacity: it would have to leave descriptors for the links of the largest cluster, and it
// counts long-poll sessions, which have no descriptor.

const (
	// reservedDescriptors is how many file descriptors must stay free for a new client to be accepted. Connections that are
	// being refused may use half of them.
	reservedDescriptors = 8
	// otherDescriptors is a generous estimate of the file descriptors that a router needs besides those of its clients'
	// connections.
	otherDescriptors = 256
)

// nearDescriptorLimit reports whether the process may be about to run out of descriptors.
func (s *Server) nearDescriptorLimit() bool {
	return s.Stats.Open.Load()+otherDescriptors >= int64(s.descriptorLimit)
}

// freeDescriptors returns how many file descriptors are still free after accepting nc, up to reservedDescriptors.
func (s *Server) freeDescriptors(nc net.Conn) int {
	if !s.nearDescriptorLimit() {
		return reservedDescriptors
	}
	return socket.FreeDescriptors(nc, reservedDescriptors)
}

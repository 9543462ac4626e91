package memnet

import (
	"cmp"
	"slices"
	"time"
)

// narrowSegment is the largest segment on a narrow path, so that a large write arrives gradually.
const narrowSegment = 4 << 10

// Path describes the faults of one direction between two hosts. The zero value has none.
type Path struct {
	// MTU is the size above which packets are dropped. TCP retransmits such a packet unchanged, so a connection stalls at its first
	// larger write.
	MTU int
	// Delay is added to the latency of each packet and segment.
	Delay time.Duration
	// BytesPerSecond limits the bandwidth of each connection separately, as a fair queue does.
	BytesPerSecond int
	// BlockedPort, if not 0, is a port to which packets and connection attempts are dropped, as a firewall does.
	BlockedPort int
	// rejects is true if connection attempts are refused; see Net.Reject.
	rejects bool
}

func (p Path) drops(size int) bool { return p.MTU > 0 && size > p.MTU }

func (p Path) blocks(port int) bool { return p.BlockedPort != 0 && port == p.BlockedPort }

// sendingTime returns how long some bytes occupy the path.
func (p Path) sendingTime(size int) time.Duration {
	if p.BytesPerSecond == 0 {
		return 0
	}
	return time.Duration(size) * time.Second / time.Duration(p.BytesPerSecond)
}

// SetPath sets the faults of one direction until Heal.
func (n *Net) SetPath(from, to string, path Path) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.paths[direction{from, to}] = path
}

// Reject separates two hosts until Heal, like a firewall that sends resets only to the host from. Its ends of their connections
// fail, and its new connections are refused. The other host hears nothing.
func (n *Net) Reject(from, to string) {
	n.Split([]string{from}, []string{to})
	n.SetPath(from, to, Path{rejects: true})
	n.mu.Lock()
	defer n.mu.Unlock()
	for f := range n.flows {
		if f.from.ip == from && f.to.ip == to {
			f.rejected = f.from
			f.back.rejected = f.from
			wake(f.room)
			wake(f.back.readable)
		}
	}
}

func (n *Net) path(from, to *Host) Path { return n.paths[direction{from.ip, to.ip}] }

// healPaths removes the faults of all paths, and delivers the segments that they have dropped.
func (n *Net) healPaths() {
	clear(n.paths)
	for f := range n.flows {
		for i := range f.segments {
			f.segments[i].dropped = false
		}
		wake(f.readable)
	}
}

// Connection is one TCP connection.
type Connection struct{ outbound *flow }

// Connections returns the open connections that one host has dialed to a port of another, the oldest first.
func (n *Net) Connections(from, to string, port int) []Connection {
	n.mu.Lock()
	defer n.mu.Unlock()
	var open []Connection
	for f := range n.flows {
		ended := f.readEnd || f.writeEnd || f.broken != nil || f.from.gone || f.to.gone
		if !ended && f.from.ip == from && f.to.ip == to && f.dialedPort == port {
			open = append(open, Connection{f})
		}
	}
	slices.SortFunc(open, func(a, b Connection) int { return cmp.Compare(a.outbound.sourcePort, b.outbound.sourcePort) })
	return open
}

// StopOutbound drops all data from the side that dialed, like a firewall that has lost the connection's state. Heal does not undo it.
func (c Connection) StopOutbound() { c.outbound.stop() }

// StopInbound is StopOutbound for the other direction.
func (c Connection) StopInbound() { c.outbound.back.stop() }

func (f *flow) stop() {
	f.net.mu.Lock()
	defer f.net.mu.Unlock()
	f.stopped = true
}

// LoseWrite makes the next write that contains text vanish, in the direction from the side that dialed. TCP never does that. It
// stands in for a defect that loses a message.
func (c Connection) LoseWrite(text string) {
	c.outbound.net.mu.Lock()
	defer c.outbound.net.mu.Unlock()
	c.outbound.lose = []byte(text)
}

// Reset makes the connection fail at both ends.
func (c Connection) Reset() {
	c.outbound.net.mu.Lock()
	defer c.outbound.net.mu.Unlock()
	for _, f := range []*flow{c.outbound, c.outbound.back} {
		f.aborted = true
		wake(f.readable)
		wake(f.room)
	}
}

// passes reports whether data sent in this direction can currently arrive.
func (f *flow) passes() bool { return !f.stopped && f.net.passes(f.from, f.to) }

// towards returns the direction of the connection that leads to one of its ends.
func (f *flow) towards(end *Host) *flow {
	if f.to == end {
		return f
	}
	return f.back
}

package lab

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"time"
)

// Connection identifies a TCP connection of a link by the port of the side that has dialed. 0 means no connection.
type Connection uint16

// Offsets and values in an IPv4 packet without options that carries TCP.
const (
	protocolAt        = 9
	sourcePortAt      = 20
	destinationPortAt = 22
	flagsAt           = 33
	checksumAt        = 36
	headersSize       = 40

	protocolTCP = 6
	flagReset   = 4
)

func connectionOf(packet []byte) Connection {
	if len(packet) < headersSize || packet[protocolAt] != protocolTCP {
		return 0
	}
	source := Connection(binary.BigEndian.Uint16(packet[sourcePortAt:]))
	destination := Connection(binary.BigEndian.Uint16(packet[destinationPortAt:]))
	switch {
	case source == linksPort:
		return destination
	case destination == linksPort:
		return source
	}
	return 0
}

func (c Connection) carries(packet []byte) bool { return c != 0 && c == connectionOf(packet) }

// asReset returns a copy of a TCP packet with the flag RST. It has the sequence number that its receiver expects.
func asReset(packet []byte) []byte {
	reset := bytes.Clone(packet)
	reset[flagsAt] |= flagReset
	// Update the TCP checksum for the changed flags. It is the complement of a one's complement sum.
	sum := uint32(^binary.BigEndian.Uint16(packet[checksumAt:])) + uint32(reset[flagsAt]-packet[flagsAt])
	binary.BigEndian.PutUint16(reset[checksumAt:], ^uint16(sum+sum>>16))
	return reset
}

// Connections watches the packets from one replica to another for a time, and returns their connections, the busiest first.
func (s *Switch) Connections(from, to int, d time.Duration) []Connection {
	carried := map[Connection]int{}
	s.lines[from][to].countInto(carried)
	time.Sleep(d)
	s.lines[from][to].countInto(nil)
	delete(carried, 0)
	return slices.SortedFunc(maps.Keys(carried), func(a, b Connection) int { return cmp.Compare(carried[b], carried[a]) })
}

func (l *line) countInto(carried map[Connection]int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.carried = carried
}

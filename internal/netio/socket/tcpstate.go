package socket

import (
	"net"
	"syscall"
	"time"
)

// TCPState is the kernel's state of a TCP connection. The counters wrap around.
type TCPState struct {
	// Segments and Received count the segments and the bytes that have arrived.
	Segments, Received uint32
	// Progress is a counter that changes whenever the peer acknowledges data, in order or selectively.
	Progress uint32
	// Acked counts the bytes that the peer has acknowledged in order.
	Acked uint64
	// Sent counts the segments with data that were sent, Retransmitted those that were sent again.
	Sent, Retransmitted uint32
	// Timeouts is the number of retransmission timeouts in a row.
	Timeouts uint8
	// Probes is the number of unanswered keep-alive and window probes.
	Probes uint8
	// InFlight is true if sent data is unacknowledged. Unsent is true if the kernel holds data that it has not sent yet.
	InFlight, Unsent bool
	// UnsentBytes is how much data is not sent yet.
	UnsentBytes uint32
	// WindowOpen is true if the peer's receive window has room. It is always false before Linux 5.4.
	WindowOpen bool
	// RTO is the retransmission timeout without backoff: the round-trip time plus at least 200 ms.
	RTO time.Duration
	// SinceAck is the age of the last acknowledgement.
	SinceAck time.Duration
	// SinceData is the time since data arrived, whether or not it has been read.
	SinceData time.Duration
}

// control calls f with the descriptor of conn, if it has one and is open.
func control(conn net.Conn, f func(fd uintptr)) {
	switch c := conn.(type) {
	case Controller:
		c.Control(f)
	case syscall.Conn:
		if raw, err := c.SyscallConn(); err == nil {
			_ = raw.Control(f)
		}
	}
}

// ReadTCPState returns the state of conn. It reports false if conn is closed or not TCP, and on
// systems other than Linux.
func ReadTCPState(conn net.Conn) (state TCPState, ok bool) {
	if emulator, is := conn.(Emulator); is {
		return emulator.TCPState()
	}
	control(conn, func(fd uintptr) { state, ok = tcpState(int(fd)) })
	return state, ok
}

// SetKeepAlive makes the kernel probe an idle peer at an interval of whole seconds, and close the
// connection after count unanswered probes. It has no effect where ReadTCPState reports false.
func SetKeepAlive(conn net.Conn, interval time.Duration, count int) {
	seconds := max(1, int(interval/time.Second))
	if emulator, is := conn.(Emulator); is {
		emulator.SetKeepAlive(time.Duration(seconds) * time.Second)
		return
	}
	control(conn, func(fd uintptr) { setKeepAlive(int(fd), seconds, count) })
}

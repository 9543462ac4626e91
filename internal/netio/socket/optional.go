package socket

import "time"

// Controller is a net.Conn that has a descriptor, but does not implement syscall.Conn.
type Controller interface {
	// Control calls f with the descriptor, unless the connection is closed.
	Control(f func(fd uintptr))
}

// CloseDetector is a net.Conn that can itself report whether its peer has closed it. [PeerClosed] uses it.
type CloseDetector interface {
	PeerClosed() bool
}

// Emulator is a net.Conn that takes the kernel's part in [ReadTCPState] and [SetKeepAlive], as in a network in memory.
type Emulator interface {
	TCPState() (TCPState, bool)
	SetKeepAlive(interval time.Duration)
}

// HalfCloser is a net.Conn whose writing half can be closed alone.
type HalfCloser interface {
	CloseWrite() error
}

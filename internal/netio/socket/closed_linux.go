package socket

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// PeerClosed reports whether the other side has closed the connection or its half of it, even while data that it
// sent before is not read yet. It reports false where the system does not show that.
func PeerClosed(conn net.Conn) bool {
	c, ok := conn.(syscall.Conn)
	if !ok {
		inMemory, ok := conn.(CloseDetector)
		return ok && inMemory.PeerClosed()
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return false
	}
	closed := false
	err = raw.Control(func(fd uintptr) {
		state := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}} // POLLHUP and POLLERR are always reported
		n, err := unix.Poll(state, 0)
		closed = err == nil && n > 0
	})
	return closed || err != nil
}

package socket

import (
	"net"
	"runtime"
	"time"
)

// LacksTCPState reports whether this is a Linux whose TCP connections have no state for ReadTCPState, as in the gVisor
// sandbox. It finds out with a connection over loopback, and reports false if it cannot make one.
func LacksTCPState() bool {
	if runtime.GOOS != "linux" {
		return false
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return false
	}
	defer listener.Close()
	conn, err := net.DialTimeout("tcp", listener.Addr().String(), time.Second)
	if err != nil {
		return false
	}
	defer conn.Close()
	_, ok := ReadTCPState(conn)
	return !ok
}

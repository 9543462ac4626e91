package socket

import (
	"net"
	"runtime"
	"time"
)

// LacksTCPState reports whether the system is Linux but does not support ReadTCPState, as in the gVisor sandbox. It tests a
// loopback connection, and returns false if it cannot open one.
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

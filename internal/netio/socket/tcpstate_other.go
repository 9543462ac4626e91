//go:build !linux

package socket

func tcpState(int) (TCPState, bool) { return TCPState{}, false }

func setKeepAlive(_, _, _ int) {}

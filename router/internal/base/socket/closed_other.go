//go:build !linux

package socket

import "net"

// PeerClosed is for Linux: elsewhere it reports false.
func PeerClosed(net.Conn) bool { return false }

//go:build !linux

package socket

import "net"

// PeerClosed always returns false on systems other than Linux.
func PeerClosed(net.Conn) bool { return false }

package socket

import (
	"net"
	"testing"
	"time"
)

func TestPeerClosed(t *testing.T) {
	onNetworks(t, []string{"tcp", "unix"}, func(t *testing.T, s *Socket, there net.Conn) {
		if _, err := there.Write([]byte("unread")); err != nil {
			t.Fatal(err)
		}
		if PeerClosed(s.conn) {
			t.Error("PeerClosed() = true for an open connection")
		}
		_ = there.Close()
		for end := time.Now().Add(time.Minute); !PeerClosed(s.conn); time.Sleep(time.Millisecond) {
			if time.Now().After(end) {
				t.Fatal("PeerClosed() is still false a minute after the peer closed")
			}
		}
	})
}

package socket

import (
	"net"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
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
		testwait.Poll(t, time.Minute, time.Millisecond, "PeerClosed to report the close", func() bool { return PeerClosed(s.conn) })
	})
}

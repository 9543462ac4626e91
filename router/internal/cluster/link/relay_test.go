package link

import (
	"fmt"
	"net"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// The number of relayed connections is bounded. Those from or to a member are closed when the links to that member end.
func TestRelaysAreBounded(t *testing.T) {
	rs := newRelays()
	var others []net.Conn
	for i := range maxRelays {
		here, there := net.Pipe()
		r := &relayedConn{from: member.ID(fmt.Sprint(i % 2)), to: member.ID(fmt.Sprint(2 + i%2)), sides: [2]net.Conn{here}}
		if !rs.add(r) {
			t.Fatalf("relay %d of %d was refused", i+1, maxRelays)
		}
		if i >= maxRelays/2 {
			other, far := net.Pipe()
			rs.connect(r, other)
			others = append(others, far)
		}
		others = append(others, there)
	}
	if rs.add(&relayedConn{}) {
		t.Error("a relay beyond maxRelays was accepted")
	}
	rs.closeForMember("0")
	rs.closeForMember("3")
	if len(rs.open) != 0 {
		t.Errorf("%d relays are still open, want 0", len(rs.open))
	}
	for _, conn := range others {
		if _, err := conn.Read(make([]byte, 1)); err == nil {
			t.Error("a side of an ended relay is open")
		}
	}
	late := &relayedConn{sides: [2]net.Conn{nil}}
	if here, _ := net.Pipe(); rs.connect(late, here) || late.sides[1] != nil {
		t.Error("an ended relay was connected")
	}
	rs.close()
	if rs.add(late) {
		t.Error("a relay was accepted after close")
	}
}

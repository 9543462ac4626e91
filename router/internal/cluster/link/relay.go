package link

import (
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// maxRelays is the largest number of connections that a replica relays. A link has two.
const maxRelays = 128

// relays tracks the connections that this router forwards because two other routers cannot reach each other. Bytes are
// copied without being decoded, so those routers perform their handshake end to end.
type relays struct {
	mu   sync.Mutex
	open map[*relayedConn]struct{}
	done bool
}

// relayedConn is a relayed connection: the names of both members, and the connections to them.
type relayedConn struct {
	from, to member.ID
	sides    [2]net.Conn // the connections to both routers; the second is nil until it is dialed
}

func newRelays() relays { return relays{open: map[*relayedConn]struct{}{}} }

// relay connects the member at s with another one, and copies data until either side ends. This
// replica must have direct links to both members. So the relay ends when one of them is lost, and
// no relay goes through another one.
func (m *Mesh) relay(s *stream, h *Hello, welcome helloReply, refuse func(string) error) error {
	for _, id := range []member.ID{h.From, h.Relay} {
		if link := m.LinkTo(id); link == nil || !link.Direct() {
			return refuse(fmt.Sprintf("this router has no direct link with %q and cannot relay", id))
		}
	}
	r := &relayedConn{from: h.From, to: h.Relay, sides: [2]net.Conn{s.conn}}
	if !m.relays.add(r) {
		return refuse(fmt.Sprintf("this router relays %d connections already", maxRelays))
	}
	defer m.relays.drop(r)
	out, err := dialWithin(m.ctx, m.dialer, m.Address(h.Relay))
	if err != nil {
		return refuse(fmt.Sprintf("this router cannot connect to %q either: %v", h.Relay, err))
	}
	if !m.relays.connect(r, out) {
		return ErrClosed
	}
	if err := s.accept(welcome); err != nil {
		return err
	}
	if !h.Calls {
		m.logger.Info("relaying between two routers that cannot reach each other", "from", h.From, "to", h.Relay)
	}
	start := time.Now()
	var wg sync.WaitGroup
	for i := range r.sides {
		wg.Go(func() {
			_, _ = io.Copy(r.sides[1-i], r.sides[i]) // ignore the error: the routers at both ends detect a broken connection themselves
			r.close()
		})
	}
	wg.Wait()
	if !h.Calls {
		m.logger.Info("relaying ended", "from", h.From, "to", h.Relay, "duration", time.Since(start))
	}
	return nil
}

func (r *relayedConn) close() {
	for _, conn := range r.sides {
		if conn != nil {
			_ = conn.Close()
		}
	}
}

// Relaying returns the number of connections that this replica relays.
func (m *Mesh) Relaying() int {
	m.relays.mu.Lock()
	defer m.relays.mu.Unlock()
	return len(m.relays.open)
}

// add adds a connection. It reports false if there are too many.
func (rs *relays) add(r *relayedConn) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.done || len(rs.open) >= maxRelays {
		return false
	}
	rs.open[r] = struct{}{}
	return true
}

// connect stores the outgoing connection of r. If the relay has already ended, it closes that connection and returns false.
func (rs *relays) connect(r *relayedConn, to net.Conn) bool {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if _, ok := rs.open[r]; !ok {
		_ = to.Close()
		return false
	}
	r.sides[1] = to
	return true
}

// drop ends a relayed connection.
func (rs *relays) drop(r *relayedConn) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	delete(rs.open, r)
	r.close()
}

// closeForMember ends the relayed connections of a member.
func (rs *relays) closeForMember(id member.ID) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	for r := range rs.open {
		if r.from == id || r.to == id {
			delete(rs.open, r)
			r.close()
		}
	}
}

func (rs *relays) close() {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.done = true
	for r := range rs.open {
		r.close()
	}
	clear(rs.open)
}

package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/internal/netio/socket"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Neighbor is another replica that may relay a link.
type Neighbor struct {
	ID      member.ID
	Replica string
}

// Mesh keeps one link to every other member. Of two members the one with the smaller name dials.
type Mesh struct {
	self     Hello // this router's part of every handshake
	listener net.Listener
	dialer   Dialer
	tls      *tls.Config
	logger   *slog.Logger
	serve    func(*Link) // serves a link until it breaks
	// possibleRelays returns the members that are linked to this replica and have reported a link to the
	// given member. It is nil if relays are not used.
	possibleRelays func(member.ID) []Neighbor
	relays         relays
	// starvation detects that this router gets too little CPU time. It outlives the links, so that a link that replaces a
	// broken one can report the shortage to its peer at once.
	starvation starvationDetector
	paddings   handshakePaddings

	ctx       context.Context
	stop      context.CancelFunc
	wg        sync.WaitGroup
	mu        sync.Mutex
	unpaired  map[Hello]*stream       // control connections whose link still lacks its second connection, which carries calls
	dials     map[member.ID]time.Time // maps each member that is dialed to when it was forgotten, or to the zero time
	addresses map[member.ID]string    // maps each member to the address where it accepts links
	active    map[*Link]struct{}
	watched   map[member.ID]*Link // the latest link to each member, while it has a lifeline
}

// NewMesh returns a mesh that accepts links on ln. The callback serve must serve a link until it breaks. The callback
// through returns the members that could relay a link to a given member. If it is nil, no relays are used.
func NewMesh(self Hello, ln net.Listener, config *tls.Config, f Dialer, logger *slog.Logger, serve func(*Link), through func(member.ID) []Neighbor) *Mesh {
	ctx, stop := context.WithCancel(context.Background())
	l := &Mesh{
		self: self, listener: ln, tls: config, dialer: f, logger: logger, serve: serve, possibleRelays: through, ctx: ctx, stop: stop,
		unpaired: map[Hello]*stream{}, dials: map[member.ID]time.Time{}, addresses: map[member.ID]string{},
		relays: newRelays(), active: map[*Link]struct{}{}, watched: map[member.ID]*Link{},
	}
	l.wg.Go(l.accept)
	return l
}

// Close closes all links and waits until they have ended.
func (m *Mesh) Close() {
	m.Cut()
	m.wg.Wait()
}

// Cut closes all links, and prevents new ones. It does not wait until they have ended.
func (m *Mesh) Cut() {
	m.stop()
	_ = m.listener.Close()
	m.mu.Lock()
	for _, s := range m.unpaired {
		s.close()
	}
	for link := range m.active {
		link.Close(ErrClosed)
	}
	m.mu.Unlock()
	m.relays.close()
}

// Connect records a member's address. If this member has the smaller ID, it also dials the member, and redials whenever the
// link breaks.
func (m *Mesh) Connect(id member.ID, replica, addr string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.addresses[id] = addr
	if m.self.From >= id || m.ctx.Err() != nil {
		return
	}
	_, dialed := m.dials[id]
	m.dials[id] = time.Time{}
	if !dialed {
		m.wg.Go(func() { m.keepLinked(m.ctx, id, replica, addr) })
	}
}

// Forget stops dialing a member that gossip has found dead. While the member's host does not answer, dialing goes on for
// dialForgottenFor.
func (m *Mesh) Forget(id member.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.addresses, id)
	if forgotten, dialed := m.dials[id]; dialed && forgotten.IsZero() {
		m.dials[id] = time.Now()
	}
}

// stopDialing reports whether a member was forgotten at least the given time ago, and then records that it is no longer dialed.
func (m *Mesh) stopDialing(id member.ID, after time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	forgotten := m.dials[id]
	if forgotten.IsZero() || time.Since(forgotten) < after {
		return false
	}
	delete(m.dials, id)
	return true
}

// keepLinked dials a member and serves the link, and redials with backoff until the member is forgotten or ctx ends.
func (m *Mesh) keepLinked(ctx context.Context, id member.ID, replica, addr string) {
	const first, most = 5 * time.Millisecond, 500 * time.Millisecond
	pauses := backoff.ExponentialBackOff{InitialInterval: first, Multiplier: 2, MaxInterval: most, RandomizationFactor: 0.5}
	logged := ""
	d := connector{mesh: m, id: id, replica: replica, addr: addr}
	for ctx.Err() == nil && !m.stopDialing(id, dialForgottenFor) {
		link, err := d.dial(ctx)
		switch {
		case err == nil:
			pauses.Reset()
			logged = ""
			d.serve(link)
		case !isTimeout(d.lastErr) && m.stopDialing(id, 0):
			return
		case err.Error() != logged && ctx.Err() == nil:
			logged = err.Error()
			m.logger.Warn("cannot link to router", "member", id, "address", addr, "error", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pauses.NextBackOff()):
		}
	}
}

// run serves a link until it breaks.
func (m *Mesh) run(link *Link) {
	m.mu.Lock()
	if m.ctx.Err() != nil {
		m.mu.Unlock()
		link.Close(ErrClosed)
		return
	}
	m.active[link] = struct{}{}
	watching, stopWatching := context.WithCancel(m.ctx)
	if link.Version() >= member.LifelineProtocol {
		link.lifeline.Store(newLifeline())
		m.watched[link.To] = link
		m.wg.Go(func() { m.watch(watching, link) })
	}
	m.mu.Unlock()
	link.starvation = &m.starvation
	link.paddings = &m.paddings
	m.serve(link)
	time.AfterFunc(DialWait, stopWatching) // HasExited is asked after the link has broken
	m.mu.Lock()
	delete(m.active, link)
	m.mu.Unlock()
	m.relays.closeForMember(link.To)
}

// LinkTo returns the link to a member, or nil if there is none.
func (m *Mesh) LinkTo(id member.ID) *Link {
	m.mu.Lock()
	defer m.mu.Unlock()
	for link := range m.active {
		if link.To == id {
			return link
		}
	}
	return nil
}

// Address returns the address that Connect was given for a member, or "".
func (m *Mesh) Address(id member.ID) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.addresses[id]
}

func (m *Mesh) accept() {
	for {
		conn, err := m.listener.Accept()
		if err != nil {
			if m.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			m.logger.Warn("cannot accept a link", "error", err)
			select {
			case <-m.ctx.Done():
			case <-time.After(50 * time.Millisecond):
			}
			continue
		}
		m.wg.Go(func() {
			err := m.handshake(conn)
			if err == nil {
				return
			}
			_ = conn.Close()
			// dialWithin and HasExited close connections without having sent anything.
			if m.ctx.Err() == nil && !errors.Is(err, io.EOF) {
				m.logger.Warn("refused a link", "from", conn.RemoteAddr().String(), "error", err)
			}
		})
	}
}

// handshake performs the handshake on an accepted connection. If that completes a link's pair of connections, it serves the
// link.
func (m *Mesh) handshake(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(HandshakeWait)); err != nil {
		return err
	}
	bare := conn // conn may be reassigned to a TLS connection below
	defer context.AfterFunc(m.ctx, func() { _ = bare.Close() })()
	if m.tls != nil {
		conn = tls.Server(socket.WrapForTLS(conn), m.tls)
	}
	s := newStream(conn, maxControl)
	var received paddedHello
	if err := readHandshake(s, &received); err != nil {
		return fmt.Errorf("reading the handshake: %w", err)
	}
	h := received.Hello
	refuse := func(why string) error {
		_ = writeHandshake(s, helloReply{Refused: why})
		return fmt.Errorf("router %s: %s", h.From, why)
	}
	if why := m.refusal(&h); why != "" {
		return refuse(why)
	}
	s.protocol, _ = m.self.versions().Common(h.versions())
	welcome := helloReply{Protocol: s.protocol}
	if h.Relay != "" {
		if received.LargePing {
			m.sendLargePing(h.Relay)
		}
		return m.relay(s, &h, welcome, refuse)
	}
	if h.Lifeline {
		welcome.Source = conn.RemoteAddr().String()
		if err := s.accept(welcome); err != nil {
			return err
		}
		_ = s.awaitEnd(m.ctx) // only the side that has dialed draws a conclusion from the end
		return nil
	}
	m.paddings.set(h.From, h.Replica, len(received.Padding))
	welcome.Padding = m.paddings.of(h.From, h.Replica)
	switch {
	case h.Move:
		link := m.LinkTo(h.From)
		if link == nil || link.id != h.Link || link.RelayedBy == "" {
			return refuse("that link does not exist any more")
		}
		if err := s.accept(welcome); err != nil {
			return err
		}
		return link.switchToDirect(h.Calls, s)
	case !h.Calls:
		return m.awaitCallsConn(s, &h, welcome)
	}
	s.in.max = maxFrame
	control := m.takeUnpaired(&h)
	if control == nil {
		return refuse("its control connection does not exist")
	}
	err := s.accept(welcome)
	if err == nil {
		err = control.conn.SetDeadline(time.Time{})
	}
	if err != nil {
		control.close()
		return err
	}
	link := newLink(h.From, h.Replica, control, s)
	if link.id, link.RelayedBy = h.Link, h.RelayedBy; link.RelayedBy != "" {
		m.logger.Warn("linked to router through "+link.RelayedBy+": direct connections from there fail", "member", link.To)
	}
	m.run(link)
	return nil
}

// accept completes the handshake on the side that was dialed.
func (s *stream) accept(welcome helloReply) error {
	if err := writeHandshake(s, welcome); err != nil {
		return err
	}
	return s.conn.SetDeadline(time.Time{})
}

// awaitCallsConn stores a new link's control connection until the link's second connection, which carries calls, arrives. It
// keeps the connection for at most HandshakeWait.
func (m *Mesh) awaitCallsConn(s *stream, h *Hello, welcome helloReply) error {
	key := *h
	m.mu.Lock()
	before := m.unpaired[key]
	m.unpaired[key] = s
	m.mu.Unlock()
	if before != nil { // a repeated handshake replaces the first one
		before.close()
	}
	stopWait := context.AfterFunc(m.ctx, s.close)
	time.AfterFunc(HandshakeWait, func() {
		stopWait()
		m.mu.Lock()
		late := m.unpaired[key] == s
		if late {
			delete(m.unpaired, key)
		}
		m.mu.Unlock()
		if late {
			s.close()
		}
	})
	return writeHandshake(s, welcome)
}

func (m *Mesh) takeUnpaired(h *Hello) *stream {
	key := *h
	key.Calls = false
	m.mu.Lock()
	defer m.mu.Unlock()
	control := m.unpaired[key]
	delete(m.unpaired, key)
	return control
}

// refusal returns why a connection must be refused, or an empty string.
func (m *Mesh) refusal(h *Hello) string {
	ours, theirs := m.self.versions(), h.versions()
	_, common := ours.Common(theirs)
	switch {
	case !common:
		return member.Incompatible(h.From, theirs, m.self.From, ours)
	case h.Cluster != m.self.Cluster:
		return fmt.Sprintf("it belongs to cluster %q, this router to %q", h.Cluster, m.self.Cluster)
	case h.To != m.self.From:
		return fmt.Sprintf("it looks for router %q, this is %q", h.To, m.self.From)
	case h.From >= m.self.From && h.Relay == "" && !h.Lifeline:
		return fmt.Sprintf("of %q and %q the first dials", m.self.From, h.From)
	}
	return ""
}

package link

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
	"github.com/wamp-operator/wamp-operator/router/internal/base/socket"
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
	unpaired  map[Hello]*stream // control connections whose link still lacks its second connection, which carries calls
	dials     map[member.ID]context.CancelFunc
	addresses map[member.ID]string // maps each member to the address where it accepts links
	active    map[*Link]struct{}
}

// NewMesh returns a mesh that accepts links on ln. The callback serve must serve a link until it breaks. The callback
// through returns the members that could relay a link to a given member. If it is nil, no relays are used.
func NewMesh(self Hello, ln net.Listener, config *tls.Config, f Dialer, logger *slog.Logger, serve func(*Link), through func(member.ID) []Neighbor) *Mesh {
	ctx, stop := context.WithCancel(context.Background())
	l := &Mesh{
		self: self, listener: ln, tls: config, dialer: f, logger: logger, serve: serve, possibleRelays: through, ctx: ctx, stop: stop,
		unpaired: map[Hello]*stream{}, dials: map[member.ID]context.CancelFunc{}, addresses: map[member.ID]string{},
		relays: newRelays(), active: map[*Link]struct{}{},
	}
	l.wg.Go(l.accept)
	return l
}

// Close closes all links and waits until they have ended.
func (l *Mesh) Close() {
	l.stop()
	_ = l.listener.Close()
	l.mu.Lock()
	for _, s := range l.unpaired {
		s.close()
	}
	for link := range l.active {
		link.Close(ErrClosed)
	}
	l.mu.Unlock()
	l.relays.close()
	l.wg.Wait()
}

// Connect records a member's address. If this member has the smaller ID, it also dials the member, and redials whenever the
// link breaks.
func (l *Mesh) Connect(id member.ID, replica, addr string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.addresses[id] = addr
	if l.self.From >= id || l.dials[id] != nil || l.ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithCancel(l.ctx)
	l.dials[id] = cancel
	l.wg.Go(func() { l.keepLinked(ctx, id, replica, addr) })
}

// Forget stops dialing a member that is gone for good.
func (l *Mesh) Forget(id member.ID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.addresses, id)
	if cancel := l.dials[id]; cancel != nil {
		cancel()
		delete(l.dials, id)
	}
}

// keepLinked dials a member and serves the link, and redials with backoff until ctx ends.
func (l *Mesh) keepLinked(ctx context.Context, id member.ID, replica, addr string) {
	const first, most = 5 * time.Millisecond, 500 * time.Millisecond
	pause, logged := first, ""
	d := connector{mesh: l, id: id, replica: replica, addr: addr}
	for ctx.Err() == nil {
		if link := l.LinkTo(id); link != nil {
			// An earlier link is still up, because it survived while gossip declared the member dead and then alive again.
			// Wait until it breaks before dialing.
			select {
			case <-ctx.Done():
			case <-link.Done:
			}
		} else if link, err := d.dial(ctx); err == nil {
			pause, logged = first, ""
			d.serve(link)
		} else if err.Error() != logged && ctx.Err() == nil {
			logged = err.Error()
			l.logger.Warn("cannot link to router", "member", id, "address", addr, "error", err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(pause/2 + time.Duration(rand.Int64N(int64(pause)))):
		}
		pause = min(2*pause, most)
	}
}

// run serves a link until it breaks.
func (l *Mesh) run(link *Link) {
	l.mu.Lock()
	if l.ctx.Err() != nil {
		l.mu.Unlock()
		link.Close(ErrClosed)
		return
	}
	l.active[link] = struct{}{}
	l.mu.Unlock()
	link.starvation = &l.starvation
	link.paddings = &l.paddings
	l.serve(link)
	l.mu.Lock()
	delete(l.active, link)
	l.mu.Unlock()
	l.relays.closeForMember(link.To)
}

// LinkTo returns the link to a member, or nil if there is none.
func (l *Mesh) LinkTo(id member.ID) *Link {
	l.mu.Lock()
	defer l.mu.Unlock()
	for link := range l.active {
		if link.To == id {
			return link
		}
	}
	return nil
}

// Address returns the address that Connect was given for a member, or "".
func (l *Mesh) Address(id member.ID) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.addresses[id]
}

func (l *Mesh) accept() {
	for {
		conn, err := l.listener.Accept()
		if err != nil {
			if l.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			l.logger.Warn("cannot accept a link", "error", err)
			select {
			case <-l.ctx.Done():
			case <-time.After(50 * time.Millisecond):
			}
			continue
		}
		l.wg.Go(func() {
			if err := l.handshake(conn); err != nil && l.ctx.Err() == nil {
				l.logger.Warn("refused a link", "from", conn.RemoteAddr().String(), "error", err)
				_ = conn.Close()
			}
		})
	}
}

// handshake performs the handshake on an accepted connection. If that completes a link's pair of connections, it serves the
// link.
func (l *Mesh) handshake(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(HandshakeWait)); err != nil {
		return err
	}
	bare := conn // conn may be reassigned to a TLS connection below
	defer context.AfterFunc(l.ctx, func() { _ = bare.Close() })()
	if l.tls != nil {
		conn = tls.Server(socket.WrapForTLS(conn), l.tls)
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
	if why := l.refusal(&h); why != "" {
		return refuse(why)
	}
	s.protocol, _ = l.self.versions().Common(h.versions())
	s.peerPings = h.Pings
	welcome := helloReply{Protocol: s.protocol, Pings: l.self.Pings}
	if h.Relay != "" {
		if received.LargePing {
			l.sendLargePing(h.Relay)
		}
		return l.relay(s, &h, welcome, refuse)
	}
	l.paddings.set(h.From, h.Replica, len(received.Padding))
	welcome.Padding = l.paddings.of(h.From, h.Replica)
	switch {
	case h.Move:
		link := l.LinkTo(h.From)
		if link == nil || link.id != h.Link || link.RelayedBy == "" {
			return refuse("that link does not exist any more")
		}
		if err := s.accept(welcome); err != nil {
			return err
		}
		return link.switchToDirect(h.Calls, s)
	case !h.Calls:
		return l.awaitCallsConn(s, &h, welcome)
	}
	s.in.max = maxFrame
	control := l.takeUnpaired(&h)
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
		l.logger.Warn("linked to router through "+link.RelayedBy+": direct connections from there fail", "member", link.To)
	}
	l.run(link)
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
func (l *Mesh) awaitCallsConn(s *stream, h *Hello, welcome helloReply) error {
	key := *h
	l.mu.Lock()
	before := l.unpaired[key]
	l.unpaired[key] = s
	l.mu.Unlock()
	if before != nil { // a repeated handshake replaces the first one
		before.close()
	}
	stopWait := context.AfterFunc(l.ctx, s.close)
	time.AfterFunc(HandshakeWait, func() {
		stopWait()
		l.mu.Lock()
		late := l.unpaired[key] == s
		if late {
			delete(l.unpaired, key)
		}
		l.mu.Unlock()
		if late {
			s.close()
		}
	})
	return writeHandshake(s, welcome)
}

func (l *Mesh) takeUnpaired(h *Hello) *stream {
	key := *h
	key.Calls = false
	l.mu.Lock()
	defer l.mu.Unlock()
	control := l.unpaired[key]
	delete(l.unpaired, key)
	return control
}

// refusal returns why a connection must be refused, or an empty string.
func (l *Mesh) refusal(h *Hello) string {
	ours, theirs := l.self.versions(), h.versions()
	_, common := ours.Common(theirs)
	switch {
	case !common:
		return member.Incompatible(h.From, theirs, l.self.From, ours)
	case h.Cluster != l.self.Cluster:
		return fmt.Sprintf("it belongs to cluster %q, this router to %q", h.Cluster, l.self.Cluster)
	case h.To != l.self.From:
		return fmt.Sprintf("it looks for router %q, this is %q", h.To, l.self.From)
	case h.From >= l.self.From && h.Relay == "":
		return fmt.Sprintf("of %q and %q the first dials", l.self.From, h.From)
	}
	return ""
}

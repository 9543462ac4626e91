package link

import (
	"context"
	"errors"
	"io"
	"syscall"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Resets and refused connections do not show that a process has exited, since a firewall sends those too. The FIN with which the
// kernel closes the sockets of an exited process does. But the kernel sends a reset instead if a socket has unread data, as those
// of a busy link often have. So each router keeps a lifeline to each linked router: a connection that carries nothing after its
// handshake, and that the dialed router never closes first while it runs.
//
// Behind a proxy, the FIN and the port would be the proxy's. So a lifeline counts only if it arrives from the address that has opened it.

// lifeline is one attempt to open and hold a lifeline.
type lifeline struct {
	ended chan struct{}
	// gotFIN is true if the lifeline was open, and the other side has closed it. It may be read once ended is closed.
	gotFIN bool
}

// HasExited reports whether the process of a member whose link has just broken has exited: its lifeline was closed, and its port
// refuses connections. HasExited blocks for at most twice DialWait.
func (m *Mesh) HasExited(id member.ID) bool {
	m.mu.Lock()
	l := m.watched[id]
	m.mu.Unlock()
	if l == nil || !l.lifeline.Load().awaitFIN() {
		return false
	}
	conn, err := dialWithin(m.ctx, m.dialer, m.Address(id))
	if err == nil {
		_ = conn.Close()
	}
	return errors.Is(err, syscall.ECONNREFUSED)
}

// awaitFIN reports whether the other side has closed the lifeline, or does so within DialWait. A kernel closes the sockets of a
// process one by one.
func (line *lifeline) awaitFIN() bool {
	select {
	case <-line.ended:
		return line.gotFIN
	case <-time.After(DialWait):
		return false
	}
}

// watch keeps a lifeline to the member of l until ctx ends. It reopens the lifeline only while l is up.
func (m *Mesh) watch(ctx context.Context, l *Link) {
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.watched[l.To] == l {
			delete(m.watched, l.To)
		}
	}()
	pauses := backoff.ExponentialBackOff{InitialInterval: directRetryMin, Multiplier: 2, MaxInterval: DirectRetryMax}
	for ctx.Err() == nil {
		line := l.lifeline.Load()
		line.gotFIN = l.Direct() && m.holdLifeline(ctx, l.To)
		close(line.ended)
		select {
		case <-ctx.Done():
		case <-l.Done:
			<-ctx.Done()
		case <-time.After(pauses.NextBackOff()):
			l.lifeline.Store(newLifeline())
		}
	}
}

func newLifeline() *lifeline { return &lifeline{ended: make(chan struct{})} }

// holdLifeline opens a lifeline to a member, and waits until it or ctx ends. It reports whether that member has closed it.
func (m *Mesh) holdLifeline(ctx context.Context, id member.ID) bool {
	addr := m.Address(id)
	if addr == "" {
		return false // gossip has not announced the member yet
	}
	h := m.self
	h.To = id
	h.Lifeline = true
	s, err := dialStream(ctx, m.dialer, addr, m.tls, paddedHello{Hello: h})
	if err != nil {
		m.logger.Debug("cannot open a lifeline to router", "member", id, "error", err)
		return false
	}
	return errors.Is(s.awaitEnd(ctx), io.EOF) && s.endToEnd
}

// awaitEnd reads from a lifeline until it or ctx ends. It closes the connection, and returns the error of the read.
func (s *stream) awaitEnd(ctx context.Context) error {
	s.in.release()
	defer s.close()
	defer context.AfterFunc(ctx, s.close)()
	_, err := s.conn.Read(make([]byte, 1))
	return err
}

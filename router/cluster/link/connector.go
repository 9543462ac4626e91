package link

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/member"
)

const (
	// DialWait is how long a direct connection to a member is tried before a relayed one is.
	DialWait = time.Second
	// relayAfter is how long direct connections to a router must have failed before a connection through a third router is
	// tried. The delay avoids useless attempts when the router was killed: all its links then break at once, so no router
	// can relay.
	relayAfter = 200 * time.Millisecond
	// maxRelaysAsked is the largest number of members that are asked to relay in one attempt.
	maxRelaysAsked = 3
	// directRetryMin is the first pause between attempts to replace a relayed link by a direct one.
	// DirectRetryMax is the longest pause.
	directRetryMin = 200 * time.Millisecond
	DirectRetryMax = 5 * time.Second
)

// connector connects this replica to one member: directly, or through a third member if that fails.
type connector struct {
	mesh    *Mesh
	id      member.ID
	replica string
	addr    string
	// failingSince is when direct connections began to fail, lastTry is when the last one was tried,
	// and lastErr is its error.
	failingSince, lastTry time.Time
	lastErr               error
}

// dial opens a link. It tries a direct one unless that has just failed and a relay is available.
func (d *connector) dial(ctx context.Context) (*Link, error) {
	through := d.relayCandidates()
	if len(through) == 0 || time.Since(d.lastTry) >= DialWait {
		start := time.Now()
		link, err := d.open(ctx, nil)
		if err == nil {
			d.failingSince = time.Time{}
			return link, nil
		}
		if d.failingSince.IsZero() {
			d.failingSince = start
		}
		d.lastTry, d.lastErr = time.Now(), err
		through = d.relayCandidates()
	}
	errs := []error{d.lastErr}
	for _, via := range through {
		link, err := d.open(ctx, &via)
		if err == nil {
			d.mesh.logger.Warn("linked to router through "+via.Replica+": direct connections fail", "member", d.id, "error", d.lastErr)
			return link, nil
		}
		errs = append(errs, fmt.Errorf("through %s: %w", via.Replica, err))
		if ctx.Err() != nil {
			break
		}
	}
	d.lastTry = time.Time{} // no relay worked, so try a direct connection again at once
	return nil, errors.Join(errs...)
}

// relayCandidates returns members that may relay, in random order to distribute the links.
func (d *connector) relayCandidates() []Neighbor {
	l := d.mesh
	if l.possibleRelays == nil || d.failingSince.IsZero() || time.Since(d.failingSince) < relayAfter {
		return nil
	}
	members := slices.DeleteFunc(l.possibleRelays(d.id), func(m Neighbor) bool {
		link := l.LinkTo(m.ID)
		return link == nil || !link.Direct() || l.Address(m.ID) == ""
	})
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	return members[:min(len(members), maxRelaysAsked)]
}

// open opens a link's two connections, one for control messages and one for calls. via is the router that relays them, or
// nil for a direct link.
func (d *connector) open(ctx context.Context, via *Neighbor) (*Link, error) {
	h := d.mesh.self
	h.To, h.Link = d.id, rand.Uint64()
	if via != nil {
		h.RelayedBy = via.Replica
	}
	control, err := d.openStream(ctx, via, h)
	if err != nil {
		return nil, err
	}
	h.Calls = true
	calls, err := d.openStream(ctx, via, h)
	if err != nil {
		control.close()
		return nil, err
	}
	link := newLink(d.id, d.replica, control, calls)
	link.id, link.RelayedBy = h.Link, h.RelayedBy
	return link, nil
}

// openStream opens one connection of a link.
func (d *connector) openStream(ctx context.Context, via *Neighbor, h Hello) (*stream, error) {
	paddings := &d.mesh.paddings
	s, err := d.connect(ctx, via, paddedHello{Hello: h, Padding: paddings.of(d.id, d.replica)})
	if err != nil {
		return nil, err
	}
	paddings.set(d.id, d.replica, s.peerPadding)
	return s, nil
}

// connect dials the member or the relay, and performs the handshakes.
func (d *connector) connect(ctx context.Context, via *Neighbor, h paddedHello) (*stream, error) {
	l := d.mesh
	if via == nil {
		return dialStream(ctx, l.dialer, d.addr, l.tls, h)
	}
	ask := paddedHello{Hello: h.Hello, LargePing: errors.Is(d.lastErr, errHandshakeTimeout)}
	if ask.LargePing {
		l.sendLargePing(via.ID)
	}
	ask.To, ask.Relay = via.ID, d.id
	s, err := dialStream(ctx, l.dialer, l.Address(via.ID), l.tls, ask)
	if err != nil {
		return nil, err
	}
	// The relay now forwards all bytes, so the second handshake is with the target router.
	return clientHandshake(ctx, s.conn, l.tls, h)
}

// serve serves a link until it breaks. A relayed link is moved to direct connections when they work.
func (d *connector) serve(l *Link) {
	if l.RelayedBy != "" {
		var moving sync.WaitGroup
		defer moving.Wait()
		ctx, stop := context.WithCancel(d.mesh.ctx)
		defer stop()
		moving.Go(func() { d.restoreDirect(ctx, l) })
	}
	d.mesh.run(l)
}

// restoreDirect tries direct connections with back-off, and moves the relayed link l to them without affecting calls in
// flight. The first attempt is made at once, for two reasons: the earlier dial may have failed because of a network
// partition that has since ended, and l would break if the relaying router were lost.
func (d *connector) restoreDirect(ctx context.Context, l *Link) {
	h := d.mesh.self
	h.To, h.Link, h.Move = d.id, l.id, true
	for wait := time.Duration(0); ; wait = min(max(2*wait, directRetryMin), DirectRetryMax) {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		err := d.tryDirectPath(ctx)
		for !l.Direct() && err == nil {
			var s *stream
			if s, err = d.openStream(ctx, nil, h); err == nil {
				err = l.switchToDirect(h.Calls, s)
				h.Calls = true
			}
		}
		if err == nil {
			d.failingSince = time.Time{}
			d.mesh.logger.Info("link to router is direct again", "member", d.id)
			return
		}
		d.lastTry, d.lastErr = time.Now(), err
		d.mesh.logger.Debug("direct connections to router still fail", "member", d.id, "error", err)
	}
}

// tryDirectPath tests the direct network path with a large throwaway handshake, if the path is suspected of dropping large
// packets. The handshake that moves a relayed link to a direct connection cannot serve as the test: the other router
// switches connections when it sends its answer, so a dropped answer would break the link.
func (d *connector) tryDirectPath(ctx context.Context) error {
	if d.mesh.paddings.of(d.id, d.replica) == nil {
		return nil
	}
	h := d.mesh.self
	h.To = d.id
	h.Link = rand.Uint64()
	s, err := d.openStream(ctx, nil, h)
	if err != nil {
		return err
	}
	s.close()
	return nil
}

// dialWithin dials for at most DialWait.
func dialWithin(ctx context.Context, f Dialer, addr string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, DialWait)
	defer cancel()
	return f.Dial(ctx, addr)
}

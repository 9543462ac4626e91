package link

import (
	"errors"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// A path that drops large packets lets a small handshake pass, so each new link would die with its first large message.
// Therefore two members pad their handshakes once a link between them may have died that way. The direct handshake then
// times out, and the link is relayed until the path works. Only the receiving side notices the fault, so a member also
// pads when it has received padding. Others do not pad, since a cluster that sends nothing large works on such a path.
//
// The fault may be on all paths of one member. No relay helps then, and the member's remaining links, which carry only small
// messages, would keep its callees active although some callers cannot reach them. So when a relay is asked because a
// handshake has timed out, both of the relay's links get a large ping. A link that drops the ping breaks, and the cluster
// handles that like any network split.

const (
	// fullPadding is the number of filler bytes with which a handshake tests whether the network path carries large packets.
	// It exceeds a jumbo frame, and fits into TCP's initial window.
	fullPadding = 10 << 10
	// listExchangeWindow is the period after a link comes up in which a heartbeat timeout suggests that the network drops
	// large packets. Routers exchange their large registration lists on a new link. If those are dropped, an otherwise idle
	// link times out before its control connection is found dead.
	listExchangeWindow = 10 * time.Second
)

// handshakePaddings records the members whose handshakes are padded, to test the path for large packets. The zero value is empty.
type handshakePaddings struct {
	mu        sync.Mutex
	byReplica map[string]padding
}

// padding is the number of filler bytes in the handshakes with one router, which test the network path for large packets. It
// is discarded when that router restarts, since its node or release may change.
type padding struct {
	member member.ID
	size   int
}

// noteLinkError turns on handshake padding for the member of l if err, which ended the link, suggests that large packets are
// dropped.
func (p *handshakePaddings) noteLinkError(l *Link, err error) {
	silentEarly := errors.Is(err, linkhealth.ErrSilence) && time.Since(l.UpSince) < listExchangeWindow
	if !silentEarly && !errors.Is(err, linkhealth.ErrDeadConnection) {
		return
	}
	p.set(l.To, l.Replica, fullPadding)
}

// set adds size bytes of filler to all later handshakes with the router id, to test the path for large packets. It ignores
// the size 0.
func (p *handshakePaddings) set(id member.ID, replica string, size int) {
	if size == 0 {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byReplica == nil {
		p.byReplica = map[string]padding{}
	}
	p.byReplica[replica] = padding{member: id, size: min(size, fullPadding)}
}

// of returns the padding for a handshake with a member, or nil.
func (p *handshakePaddings) of(id member.ID, replica string) []byte {
	p.mu.Lock()
	defer p.mu.Unlock()
	known := p.byReplica[replica]
	if known.member != id {
		return nil
	}
	return make([]byte, known.size)
}

// sendLargePing tests the link to the router id, if there is one, by sending a ping larger than one packet after the next
// heartbeat.
func (m *Mesh) sendLargePing(id member.ID) {
	link := m.LinkTo(id)
	if link != nil {
		link.largePingDue.Store(true)
	}
}

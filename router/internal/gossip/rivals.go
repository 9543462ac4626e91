package gossip

import (
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// rivalTTL is how long a rival counts as alive after its last message. It spans several attempts to join.
const rivalTTL = 5 * time.Second

// rivals tracks the members that announce this member's address under another replica name.
//
// Membership cannot show whether such a member is alive. It may be a dead router whose address this one has inherited, and
// which gossip still lists. Or it may be alive although gossip finds it dead, because the probes end at this router. So only a
// message from the member itself counts.
type rivals struct {
	mu     sync.Mutex
	byID   map[member.ID]*rival
	latest *rival // the rival that has sent a message most recently, or nil
}

type rival struct {
	replica, address string
	heardAt          time.Time // zero until the first message
}

// add records a member that announces one of this member's addresses.
func (r *rivals) add(id member.ID, replica, address string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byID == nil {
		r.byID = map[member.ID]*rival{}
	}
	if r.byID[id] == nil {
		r.byID[id] = &rival{replica: replica, address: address}
	}
}

// noteMessage records a message from any member. It reports whether that is the first message of a rival.
func (r *rivals) noteMessage(from member.ID) (first bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	sender := r.byID[from]
	if sender == nil {
		return false
	}
	first = sender.heardAt.IsZero()
	sender.heardAt = time.Now()
	r.latest = sender
	return first
}

// conflict describes a rival that is alive, or returns "" if there is none.
func (r *rivals) conflict() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.latest == nil || time.Since(r.latest.heardAt) >= rivalTTL {
		return ""
	}
	return "router " + r.latest.replica + " announces this router's address " + r.latest.address + ": give each router its own address in cluster.advertise"
}

// noteAlive records that a member itself has just sent a message.
func (g *Gossip) noteAlive(id member.ID) {
	if g.Search.rivals.noteMessage(id) {
		g.logger.Warn("two routers have the same address, and cannot be linked", "error", g.Search.rivals.conflict())
	}
}

package registry

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
)

// Member holds the state of one router process that call routing needs. Package control writes it, and calls read it without
// a lock.
type Member struct {
	ID      member.ID
	Hash    uint64 // the hash of ID, which identifies the router in messages between routers
	Replica string
	// Up is true if calls can be sent to the member. It is always true for this replica itself.
	Up atomic.Bool
	// Draining is true if the member is shutting down. Calls avoid its callees if there are others.
	Draining atomic.Bool
	// Dropped is true if the router has left the cluster or was declared lost. Some of its registrations may still be
	// listed, because there can be too many to remove at once.
	Dropped atomic.Bool
	// LostSince is, while Dropped is true, the time since which no router has had a link to the member. With partitionPolicy
	// Majority, that is about a second before the member was dropped.
	LostSince atomic.Pointer[time.Time]
	// Connected is true while the links to the member are open, even if nothing arrives on them.
	Connected atomic.Bool
	// InDoubt is true, with partitionPolicy Majority, while calls cannot be sent to the member but it may still have a majority,
	// and deliver calls to its callees. That is so if another router has a link to it, or if this router hears no majority.
	InDoubt atomic.Bool
	// HasCurrentList is true if the member's registrations have arrived on its current links.
	HasCurrentList atomic.Bool
	// LinkCount counts how often this peer has been connected, so that a change reveals a reconnect.
	LinkCount atomic.Uint64
	// Link is the current or last link to the member; nil before the first one.
	Link atomic.Pointer[Link]
	// LastConfirmed is the time at which this replica sent the last heartbeat that the member has
	// confirmed on the current links, by MonotonicNanos. It is 0 until the first confirmation.
	LastConfirmed atomic.Int64
	// LastLostCall is the sequence number of the last call that this router made before the links to the member broke.
	LastLostCall atomic.Uint64
	// LastLostCallVia identifies the calls that may have been lost on their way to this member through a third router, the
	// owner of their procedure. It maps that router (*Member) to a sequence number (uint64): that of the last call made here
	// before this router learned that the link between the two had broken.
	LastLostCallVia sync.Map
	// LastLinkCheck is when this router sent the last connection probe that the peer has answered, by MonotonicNanos.
	LastLinkCheck atomic.Int64
	// MinSize is the smallest replica count at which this peer exists, given its ordinal. Size is the cluster size that it
	// last announced. Both are used to count majorities while the cluster is scaled.
	MinSize, Size atomic.Int64
}

// NewMember returns a member that has no links yet.
func NewMember(id member.ID, replica string) *Member {
	return &Member{ID: id, Hash: HashOf(id), Replica: replica}
}

// Link is the flow control of a connection to another member. Package wire adds the methods that send frames.
type Link interface {
	// Full reports whether too many bytes are waiting to be sent.
	Full() bool
	// FullFor reports whether a frame of about size bytes should wait. A link keeps room for small frames while large ones fill it.
	FullFor(size int) bool
	// WaitRoom blocks until the link is no longer full, or is closed.
	WaitRoom(ctx context.Context) error
	// PatientUntil returns the time until which the other router keeps the link even if this process does not run.
	PatientUntil() time.Time
}

// Full reports whether too many bytes are waiting to be sent to the member.
func (m *Member) Full() bool {
	link := m.Link.Load()
	return link != nil && (*link).Full()
}

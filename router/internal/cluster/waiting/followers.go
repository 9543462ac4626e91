package waiting

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// A follower is a queue whose calls all wait for earlier calls of their callers. Each call that leaves schedules the next one.
// If all followers polled, releasing the calls of n procedures would take time in proportion to n squared. So the Machine polls
// once for all of them, at each Step. The queue of a caller's first call causes a Step at least every PollInterval.

// clusterAvailability holds the routing inputs that all queues share, and that change without a notification.
type clusterAvailability struct {
	minority, lacksList bool
	silent              *registry.SilentSessions
	members             uint64 // a hash of the states of all routers
}

// pollForFollowers schedules all queues if the availability of routers or callees has changed. That includes those that poll by
// themselves, since the calls of another queue could overtake theirs before their next poll.
func (m *Machine) pollForFollowers() {
	if len(m.ordered) == 0 {
		return
	}
	now := clusterAvailability{minority: m.table.InMinority.Load(), lacksList: m.table.LacksListAfterSplit.Load(), silent: m.table.Silent.Load()}
	m.table.Members.Range(func(_, value any) bool {
		member := value.(*registry.Member)
		state := member.LinkCount.Load()
		for _, fact := range [...]bool{member.Up.Load(), member.Draining.Load(), member.InDoubt.Load()} {
			state *= 2
			if fact {
				state++
			}
		}
		now.members += state * (member.Hash | 1)
		return true
	})
	if now == m.availability {
		return
	}
	m.availability = now
	for q := range m.Queues() {
		q.markDirty()
	}
}

// followerInterval returns how long a follower may go without a poll of its own.
func (q *Queue) followerInterval() time.Duration {
	if q.callees.Held { // the term and the pause of an elected callee are not part of clusterAvailability
		return RenewalInterval
	}
	return time.Minute
}

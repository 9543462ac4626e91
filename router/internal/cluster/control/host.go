package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// electionHost implements election.Host, whose comments describe the methods.
type electionHost struct{ m *Machine }

func (h electionHost) Peers() []*registry.Member {
	peers := h.m.failover.peers[:0]
	for _, p := range h.m.Peers {
		peers = append(peers, p.Member)
	}
	h.m.failover.peers = peers
	return peers
}

func (h electionHost) HasAllRegistrations() bool { return h.m.syncedWithAllRouters() }

func (h electionHost) FoundedCluster() bool { return h.m.foundedCluster() }

func (h electionHost) IsReconnectingAfterPause(list *registry.CalleeList) bool {
	return h.m.reconnectingAfterPause(list)
}

func (h electionHost) Put(record registry.Record, handle registry.CalleeHandle) {
	_, listed := h.m.OwnRecord(record.Key)
	if !listed {
		h.m.InsertOwn(record, handle)
		return
	}
	h.m.updateRecord(h.m.Self, &record)
	h.m.Own.insert(record)
}

func (h electionHost) Remove(key registry.RecordKey) { h.m.RemoveOwn(key) }

func (h electionHost) Version() uint64 { return h.m.Own.Version }

func (h electionHost) Acknowledged(version uint64) bool {
	return !slices.ContainsFunc(h.m.Peers, func(p *Peer) bool { return p.Up.Load() && p.ackedVersion < version })
}

func (h electionHost) Registering(service election.Key, session wamp.ID) bool {
	for _, a := range h.m.pendingRegistrations {
		if a.key.Session == session && h.m.election.ServiceFor(a.key.Procedure()) == service.ServiceID() {
			return true
		}
	}
	return false
}

func (h electionHost) Revoke(key registry.RecordKey) {
	if !h.m.withdrawRegistration(key) {
		h.m.Out.Revoked = append(h.m.Out.Revoked, key)
	}
}

func (h electionHost) Ping(callee *registry.Entry, key election.Key) election.PingResult {
	return h.m.livenessOf(callee, key)
}

func (h electionHost) DropIfSilent(session wamp.ID, deadline time.Time) {
	p := h.m.ping(session)
	if p != nil && p.disconnectAt.IsZero() {
		p.disconnectAt = deadline
	}
}

// history returns the current and past active callees of the procedure or service key. The result is empty if they are not
// tracked.
func (h electionHost) history(key election.Key) *activeHistory {
	w := h.m.failover.trackers[h.m.Table.IDOf(key)]
	if w == nil {
		return &activeHistory{}
	}
	return &w.activeHistory
}

func (h electionHost) Cause(key election.Key, list *registry.CalleeList, next *registry.Entry) registry.Cause {
	return h.history(key).causeOf(list, next)
}

func (h electionHost) MaxPosition(key election.Key) uint64 { return h.history(key).maxFailoverPosition }

func (h electionHost) FailbackWait(key election.Key, instance *registry.Entry, declared time.Duration) time.Duration {
	own, group := h.failureCounts(key, instance)
	return failbackWait(max(own.all, group.all), declared)
}

func (h electionHost) Failures(key election.Key, instance *registry.Entry) int {
	own, group := h.failureCounts(key, instance)
	// Instances that keep their names would all be demoted by two rolling releases in a row. A canary must not get the job
	// for that.
	if isPool(h.m.Table.Declaration(key)) {
		return group.demoting()
	}
	return max(own.demoting(), group.demoting())
}

// failureCounts returns the failures that are counted for the name of a local instance, and for its group.
func (h electionHost) failureCounts(key election.Key, instance *registry.Entry) (own, group failureCount) {
	history := h.history(key)
	if len(history.failures) == 0 && len(history.groupFailures) == 0 {
		return own, group
	}
	_, _, identity := h.m.Table.InstanceOf(instance.Session)
	return history.failures[identity], history.groupFailures[h.m.groupOf(key, instance)].repeated()
}

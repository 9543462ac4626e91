package control

import (
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The exported methods in this file implement election.Host, whose comments describe them. Only the election calls them.

func (f *Failover) Peers() []*registry.Member {
	peers := f.peers[:0]
	for _, p := range f.m.Peers {
		peers = append(peers, p.Member)
	}
	f.peers = peers
	return peers
}

func (f *Failover) HasAllRegistrations() bool { return f.m.syncedWithAllRouters() }

func (f *Failover) FoundedCluster() bool { return f.m.foundedCluster() }

func (f *Failover) IsReconnectingAfterPause(list *registry.CalleeList) bool {
	return f.reconnectingAfterPause(list)
}

func (f *Failover) Put(record registry.Record, handle registry.CalleeHandle) {
	_, listed := f.m.OwnRecord(record.Key)
	if !listed {
		f.m.InsertOwn(record, handle)
		return
	}
	f.m.updateRecord(f.m.Self, &record)
	f.m.Own.insert(record)
}

func (f *Failover) Remove(key registry.RecordKey) { f.m.RemoveOwn(key) }

func (f *Failover) Version() uint64 { return f.m.Own.Version }

func (f *Failover) Acknowledged(version uint64) bool {
	return !slices.ContainsFunc(f.m.Peers, func(p *Peer) bool { return p.Up.Load() && p.ackedVersion < version })
}

func (f *Failover) Registering(service election.Key, session wamp.ID) bool {
	for _, a := range f.m.pendingRegistrations {
		if a.key.Session == session && f.election.ServiceFor(a.key.Procedure()) == service.ServiceID() {
			return true
		}
	}
	return false
}

func (f *Failover) Revoke(key registry.RecordKey) {
	if !f.m.withdrawRegistration(key) {
		f.m.Out.Revoked = append(f.m.Out.Revoked, key)
	}
}

func (f *Failover) Ping(callee *registry.Entry, key election.Key) election.PingResult {
	return f.livenessOf(callee, key)
}

func (f *Failover) DropIfSilent(session wamp.ID, deadline time.Time) {
	p := f.ping(session)
	if p != nil && p.disconnectAt.IsZero() {
		p.disconnectAt = deadline
	}
}

// history returns the current and past active callees of the procedure or service key. The result is empty if they are not
// tracked.
func (f *Failover) history(key election.Key) *activeHistory {
	w := f.trackers[f.m.Table.IDOf(key)]
	if w == nil {
		return &activeHistory{}
	}
	return &w.activeHistory
}

func (f *Failover) Cause(key election.Key, list *registry.CalleeList, next *registry.Entry) registry.Cause {
	return f.history(key).causeOf(list, next)
}

func (f *Failover) MaxPosition(key election.Key) uint64 { return f.history(key).maxFailoverPosition }

func (f *Failover) FailbackWait(key election.Key, instance *registry.Entry, declared time.Duration) time.Duration {
	own, group := f.failureCounts(key, instance)
	return failbackWait(max(own.all, group.all), declared)
}

func (f *Failover) Failures(key election.Key, instance *registry.Entry) int {
	own, group := f.failureCounts(key, instance)
	// Instances that keep their names would all be demoted by two rolling releases in a row. A canary must not get the job
	// for that.
	if isPool(f.m.Table.Declaration(key)) {
		return group.demoting()
	}
	return max(own.demoting(), group.demoting())
}

// failureCounts returns the failures that are counted for the name of a local instance, and for its group.
func (f *Failover) failureCounts(key election.Key, instance *registry.Entry) (own, group failureCount) {
	history := f.history(key)
	if len(history.failures) == 0 && len(history.groupFailures) == 0 {
		return own, group
	}
	_, _, identity := f.m.Table.InstanceOf(instance.Session)
	return history.failures[identity], history.groupFailures[f.groupOf(key, instance)].repeated()
}

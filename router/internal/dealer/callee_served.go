package dealer

import (
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// ServedCounts holds the statistics of the calls that were delivered to one callee of a declared procedure, or to the
// callees of one spec.traffic entry.
type ServedCounts struct {
	Times    calllog.Histogram // from INVOCATION to the answer, or until the call was interrupted
	Failed   atomic.Uint64     // calls that the callee answered with ERROR
	TimedOut atomic.Uint64     // calls that were interrupted because of their timeout
	// Succeeded counts the calls that returned a result. It is updated only in the statistics of a spec.traffic entry.
	Succeeded atomic.Uint64

	// procedureStats holds the statistics of the whole procedure. It is nil in the counts of a spec.traffic entry.
	procedureStats *Figures
	// recent counts the calls that have ended recently, whereas Times covers all calls. The callee's mu guards it.
	recent view.RecentCount
}

// updateServedCounts creates the registration's call statistics if id is a declared procedure, and removes them otherwise.
// Existing counts are kept.
func (r *registration) updateServedCounts(d *Dealer, id wamp.ID) {
	all := d.stats.Load()
	declared := all != nil && all.byID[id] != nil
	switch {
	case !declared:
		r.callStats = nil
	case r.callStats == nil:
		r.callStats = &ServedCounts{procedureStats: all.byID[id]}
	default: // the procedure may now belong to another WampProcedure or WampService
		r.callStats.procedureStats = all.byID[id]
	}
}

// countAnswered adds the callee's final answer to the statistics. It returns the time since the INVOCATION, or 0 if that is
// unknown or the call is already counted. Called with mu held.
func (i *invocation) countAnswered(via *backlog.Via, failed bool) time.Duration {
	if i.since == 0 || i.countedAsInterrupted {
		return 0
	}
	var d time.Duration
	if i.registration.callStats == nil {
		d = max(1, time.Duration(via.Now()-i.since))
	} else {
		d = i.observe(via, failed)
		i.countForTrafficEntry(d, failed)
	}
	i.noteAnswered(d, failed)
	if !i.streamed {
		i.registration.recentDurations.Add(d)
	}
	return d
}

// observe adds the call to the callee's ServedCounts, and returns the time since the INVOCATION.
func (i *invocation) observe(via *backlog.Via, failed bool) time.Duration {
	d := max(1, time.Duration(via.Now()-i.since))
	i.registration.callStats.Times.Observe(d)
	i.registration.callStats.recent.Add(time.Duration(i.since) + d)
	if failed {
		i.registration.callStats.Failed.Add(1)
	}
	return d
}

// countInterrupted adds a call that ends without an answer to the statistics. Called with mu held.
func (i *invocation) countInterrupted(reason string) {
	i.noteInterrupted()
	if i.since == 0 || i.registration.callStats == nil {
		return
	}
	i.observe(nil, false)
	if reason == wamp.ErrTimeout {
		i.registration.callStats.TimedOut.Add(1)
	}
}

// Served returns the call statistics of one of the session's registrations. It returns nil if there is no such registration,
// or if its procedure is not declared.
func (cl *calleeSide) Served(registration wamp.ID) *ServedCounts {
	cl.mu.Lock()
	defer cl.mu.Unlock()
	reg := cl.registrations[registration]
	if reg != nil {
		return reg.callStats
	}
	return nil
}

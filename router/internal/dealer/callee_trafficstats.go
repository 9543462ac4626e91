package dealer

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A service may list thousands of procedures and dozens of spec.traffic entries, too many to keep counters for each pair. So
// a pair gets counters only when a callee that matches the entry registers the procedure, and each service has a quota of
// such counters. Beyond the quota, calls go into the service's overflow counters, one set per entry.
const (
	// baseCountsQuota is the fixed part of the number of counter sets, one per procedure and spec.traffic entry, that a
	// service may allocate. It is enough for ten procedures with the maximum number of entries.
	baseCountsQuota = 650
	// countsPerProcedure is how many more sets of spec.traffic counters a service may allocate for each of its procedures.
	countsPerProcedure = 4
)

// trafficStats counts the calls of a declared procedure at this router's callees, by spec.traffic entry. An entry keeps its
// counts as long as its `instances` value is unchanged, even if callees leave or its percentage changes.
type trafficStats struct {
	group           *trafficGroup
	procedureCounts *countsByTrafficEntry
}

// trafficGroup holds the state that all procedures with the same spec.traffic share.
type trafficGroup struct {
	traffic *registry.Traffic
	// entries lists the `instances` value of each spec.traffic entry, and "" for the callees that match no entry.
	entries []string
	// quota is how many more sets of call counters may be allocated for individual procedures of the group.
	quota          atomic.Int64
	overflowCounts *countsByTrafficEntry
}

// countsByTrafficEntry maps each spec.traffic entry, identified by its `instances` value, to its call statistics. It is safe for
// concurrent use.
type countsByTrafficEntry struct {
	mu     sync.Mutex
	counts map[string]*ServedCounts
}

// get returns the counts of a spec.traffic entry. Missing counts are created if mayAdd returns true; otherwise get returns
// nil.
func (c *countsByTrafficEntry) get(entry string, mayAdd func() bool) *ServedCounts {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.counts[entry] == nil && mayAdd() {
		if c.counts == nil {
			c.counts = map[string]*ServedCounts{}
		}
		c.counts[entry] = &ServedCounts{}
	}
	return c.counts[entry]
}

// retainOnly deletes the counts whose key is not in entries, and returns how many are left.
func (c *countsByTrafficEntry) retainOnly(entries []string) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.counts, func(entry string, _ *ServedCounts) bool { return !slices.Contains(entries, entry) })
	return len(c.counts)
}

func (c *countsByTrafficEntry) hasCalls() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	var took calllog.Durations
	for _, counts := range c.counts {
		counts.Times.AddTo(&took)
	}
	return took.Count > 0
}

// noCounts is the zero value that is reported for a spec.traffic entry that has never had a callee. It is never modified.
var noCounts ServedCounts

func (c *countsByTrafficEntry) each(entries []string, yield func(string, *ServedCounts) bool) {
	for _, entry := range entries {
		counts := c.get(entry, func() bool { return false })
		if !yield(entry, cmp.Or(counts, &noCounts)) {
			return
		}
	}
}

// SetTraffic sets spec.traffic of the declared procedures, by registration id. Procedures with the same *registry.Traffic
// are treated as one service, and share a limit on the number of call counters; see TrafficRemainder. If it reports a
// change, call ApplyDeclared for every session of the realm.
func (d *Dealer) SetTraffic(declared map[wamp.ID]*registry.Traffic) (changed bool) {
	var before map[wamp.ID]*trafficStats
	last := d.traffic.Load()
	if last != nil {
		before = *last
	}
	sharing := map[*registry.Traffic][]wamp.ID{}
	for id, traffic := range declared {
		sharing[traffic] = append(sharing[traffic], id)
	}
	changed = len(before) != len(declared)
	now := make(map[wamp.ID]*trafficStats, len(declared))
	continued := map[*trafficGroup]bool{}
	for traffic, ids := range sharing {
		group := newTrafficGroup(traffic, len(ids))
		at := slices.IndexFunc(ids, func(id wamp.ID) bool { return before[id] != nil && !continued[before[id].group] })
		if at >= 0 {
			old := before[ids[at]].group
			continued[old] = true
			group.overflowCounts = old.overflowCounts
			group.overflowCounts.retainOnly(group.entries)
		}
		for _, id := range ids {
			figures := &trafficStats{group: group, procedureCounts: &countsByTrafficEntry{}}
			old := before[id]
			if old != nil {
				figures.procedureCounts = old.procedureCounts
				group.quota.Add(-int64(old.procedureCounts.retainOnly(group.entries)))
			}
			changed = changed || old == nil || old.group.overflowCounts != group.overflowCounts || !slices.Equal(old.group.traffic.Rules, traffic.Rules)
			now[id] = figures
		}
	}
	d.traffic.Store(&now)
	return changed
}

func newTrafficGroup(traffic *registry.Traffic, procedures int) *trafficGroup {
	group := &trafficGroup{traffic: traffic, entries: []string{""}, overflowCounts: &countsByTrafficEntry{}}
	for _, rule := range traffic.Rules {
		group.entries = append(group.entries, rule.Instances)
	}
	slices.Sort(group.entries)
	group.entries = slices.Compact(group.entries)
	group.quota.Store(int64(baseCountsQuota + countsPerProcedure*procedures))
	return group
}

func (d *Dealer) trafficOf(id wamp.ID) *trafficStats {
	all := d.traffic.Load()
	if all != nil {
		return (*all)[id]
	}
	return nil
}

// TrafficCounts yields the call statistics of a declared procedure for each spec.traffic entry. The key is the entry's
// `instances` value, or "" for the callees that match no entry. ServedCounts.Failed includes calls that were lost with their
// callee.
func (d *Dealer) TrafficCounts(id wamp.ID) iter.Seq2[string, *ServedCounts] {
	return func(yield func(string, *ServedCounts) bool) {
		figures := d.trafficOf(id)
		if figures != nil {
			figures.procedureCounts.each(figures.group.entries, yield)
		}
	}
}

// HasTrafficCalls reports whether TrafficCounts has counted any call of procedure id. It is called for each procedure of a
// service, so it saves time by skipping the entries that have never had a callee.
func (d *Dealer) HasTrafficCalls(id wamp.ID) bool {
	figures := d.trafficOf(id)
	return figures != nil && figures.procedureCounts.hasCalls()
}

// TrafficRemainder is like TrafficCounts, but yields the overflow counters of the procedure's service. They count the calls
// of procedures that got no counters of their own because the service's quota was used up.
func (d *Dealer) TrafficRemainder(id wamp.ID) iter.Seq2[string, *ServedCounts] {
	return func(yield func(string, *ServedCounts) bool) {
		figures := d.trafficOf(id)
		if figures != nil {
			figures.group.overflowCounts.each(figures.group.entries, yield)
		}
	}
}

// trafficEntryCounts returns the counters of procedure id for the spec.traffic entry that matches this session, or nil without
// spec.traffic.
func (cl *calleeSide) trafficEntryCounts(id wamp.ID) *ServedCounts {
	figures := cl.dealer.trafficOf(id)
	if figures == nil {
		return nil
	}
	who := &cl.session.Identity
	group := figures.group
	entry := ""
	rule := group.traffic.Match(who.Instance, succession.Principal(who.AuthID, who.Method, who.Provider))
	if rule >= 0 {
		entry = group.traffic.Rules[rule].Instances
	}
	own := figures.procedureCounts.get(entry, func() bool { return group.quota.Add(-1) >= 0 })
	if own != nil {
		return own
	}
	return group.overflowCounts.get(entry, func() bool { return true })
}

// countForTrafficEntry adds an ended call to the statistics of its spec.traffic entry, unless the call was counted when it timed
// out. Called with mu held.
func (i *invocation) countForTrafficEntry(took time.Duration, failed bool) {
	entry := i.registration.trafficCounts
	if entry == nil || i.timedOut || i.calleeChosenByCaller {
		return
	}
	entry.Times.Observe(took)
	if failed {
		entry.Failed.Add(1)
	} else {
		entry.Succeeded.Add(1)
	}
}

// countTimeoutForTrafficEntry adds a timeout to the statistics of the call's spec.traffic entry. That cannot wait for the answer,
// because a frozen callee never answers. Called with mu held.
func (i *invocation) countTimeoutForTrafficEntry() {
	entry := i.registration.trafficCounts
	if entry != nil && !i.calleeChosenByCaller {
		entry.Times.Observe(i.age())
		entry.TimedOut.Add(1)
	}
}

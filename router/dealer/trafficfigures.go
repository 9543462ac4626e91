package dealer

import (
	"iter"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/instances"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// trafficFigures count the calls of a declared procedure at the callees here, by entry of spec.traffic. An entry keeps
// its counts while its instances stay the same, also when callees leave or its percent changes.
type trafficFigures struct {
	traffic *registry.Traffic
	// counts are by the instances of an entry. The key "" is for the callees that match no entry.
	counts map[string]*ServedCounts
	// shared reports that several procedures have these figures, and succeeded that newer figures continue them.
	// Only SetTraffic uses both.
	shared, succeeded bool
}

// SetTraffic sets spec.traffic of the declared procedures, by registration id. Procedures with the same pointer share
// their counts. When it reports a change, call ApplyDeclared for every session of the realm.
func (d *Dealer) SetTraffic(declared map[wamp.ID]*registry.Traffic) (changed bool) {
	var before map[wamp.ID]*trafficFigures
	last := d.traffic.Load()
	if last != nil {
		before = *last
	}
	sharing := map[*registry.Traffic][]wamp.ID{}
	for id, traffic := range declared {
		sharing[traffic] = append(sharing[traffic], id)
	}
	changed = len(before) != len(declared)
	now := make(map[wamp.ID]*trafficFigures, len(declared))
	for traffic, ids := range sharing {
		// Counts begin anew when they are shared and were not, or the other way round.
		var old *trafficFigures
		for _, id := range ids {
			if before[id] != nil && before[id].shared == (len(ids) > 1) && !before[id].succeeded {
				old = before[id]
				old.succeeded = true
				break
			}
		}
		changed = changed || old == nil || !slices.Equal(old.traffic.Rules, traffic.Rules)
		figures := newTrafficFigures(traffic, old)
		figures.shared = len(ids) > 1
		for _, id := range ids {
			changed = changed || before[id] != old
			now[id] = figures
		}
	}
	d.traffic.Store(&now)
	return changed
}

// newTrafficFigures returns figures that continue the counts of old, which may be nil.
func newTrafficFigures(traffic *registry.Traffic, old *trafficFigures) *trafficFigures {
	figures := &trafficFigures{traffic: traffic, counts: map[string]*ServedCounts{}}
	for _, rule := range append([]registry.TrafficRule{{}}, traffic.Rules...) {
		if old != nil && old.counts[rule.Instances] != nil {
			figures.counts[rule.Instances] = old.counts[rule.Instances]
		} else {
			figures.counts[rule.Instances] = &ServedCounts{}
		}
	}
	return figures
}

func (d *Dealer) trafficOf(id wamp.ID) *trafficFigures {
	all := d.traffic.Load()
	if all != nil {
		return (*all)[id]
	}
	return nil
}

// TrafficCounts yields the counts of a declared procedure by the instances of each entry of spec.traffic, and with ""
// those of the callees that match no entry. Failed includes calls that were lost with their callee.
func (d *Dealer) TrafficCounts(id wamp.ID) iter.Seq2[string, *ServedCounts] {
	return func(yield func(string, *ServedCounts) bool) {
		figures := d.trafficOf(id)
		if figures == nil {
			return
		}
		for pattern, counts := range figures.counts {
			if !yield(pattern, counts) {
				return
			}
		}
	}
}

// entryCounts returns the counts of the entry that applies to this session, or nil.
func (cl *Client) entryCounts(id wamp.ID) *ServedCounts {
	figures := cl.dealer.trafficOf(id)
	if figures == nil {
		return nil
	}
	who := &cl.session.Identity
	rule := figures.traffic.Match(who.Instance, instances.Principal(who.AuthID, who.Method, who.Provider))
	if rule < 0 {
		return figures.counts[""]
	}
	return figures.counts[figures.traffic.Rules[rule].Instances]
}

// countForEntry counts a call that has ended, unless it was counted when it timed out. Called with mu held.
func (i *invocation) countForEntry(took time.Duration, failed bool) {
	entry := i.registration.entry
	if entry == nil || i.overdue {
		return
	}
	entry.Times.Observe(took)
	if failed {
		entry.Failed.Add(1)
	}
}

// countTimeoutForEntry counts a timeout at once, because a frozen callee never answers. Called with mu held.
func (i *invocation) countTimeoutForEntry() {
	entry := i.registration.entry
	if entry != nil {
		entry.Times.Observe(i.age())
		entry.TimedOut.Add(1)
	}
}

package registry

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/wamp-operator/wamp-operator/internal/rules/succession"
)

// spec.traffic divides the callees of a roundrobin or random procedure into groups: one for each rule, and
// one for the rest. Each group is a CalleeList of its own, so policy, selection and ejection apply within it.
//
// To choose a spec.traffic group, each call is mapped to a position between 0 and 100 %, and each group covers a range as
// wide as its share. The position is a hash of the call's routing key. For a call without a key, the caller's router
// generates a position once, and the call keeps it while it waits or is retried. So the shares do not depend on which
// callees are busy, and routers need not exchange counts.

const (
	// trafficResolution is the resolution of the traffic split: each call is mapped to a number below it. onePercent is 1 %
	// of that range.
	trafficResolution = 100 * onePercent
	onePercent        = 100
	// maxRules is the API's limit on the entries of spec.traffic.
	maxRules = 64

	// AllCallees is the number of the only traffic group of a procedure whose callees are not divided by spec.traffic.
	AllCallees = 0
	// NoGroup is the spec.traffic group of a call if all callees are drained or out of reach.
	NoGroup = -1
)

// TrafficRule is one entry of spec.traffic.
type TrafficRule struct {
	// Instances is a pattern of instance names, in which * matches any text, and an optional @authid.
	Instances string
	// Percent is the share of the calls that these instances get together. 0 drains them.
	Percent int
}

// Traffic is spec.traffic. A nil *Traffic has no rules. It must not be modified once it is declared.
type Traffic struct{ Rules []TrafficRule }

// Match returns the index of the first rule that matches a callee with the given instance name and authid, or -1.
func (t *Traffic) Match(instance, authID string) int {
	if t == nil {
		return -1
	}
	return slices.IndexFunc(t.Rules, func(rule TrafficRule) bool { return succession.MatchInstance(rule.Instances, instance, authID) })
}

// Drains reports whether spec.traffic gives 0 percent of the calls to a callee with the given instance name and authid.
func (t *Traffic) Drains(instance, authID string) bool {
	i := t.Match(instance, authID)
	return i >= 0 && t.Rules[i].Percent == 0
}

// TrafficRuleOf returns the index of the rule that applies to a callee, or -1. An authid counts only if it
// was authenticated.
func (t *Table) TrafficRuleOf(traffic *Traffic, e *Entry) int {
	if traffic == nil {
		return -1
	}
	instance, authID, _ := t.InstanceOf(e.Session)
	return traffic.Match(cmp.Or(instance, e.Standing().Instance), authID) // the entry still has the instance name after the session has ended
}

// trafficSplit holds the groups into which spec.traffic divides a callee list. Group i+1 belongs to rule i, and the last
// group holds the callees that match no rule.
type trafficSplit struct {
	traffic *Traffic
	groups  []trafficGroup // index 0, AllCallees, is unused
	// drained is the number of callees in groups that get 0 percent of the calls.
	drained int
	// keylessCalls counts the calls without a key. The count determines the traffic group of the next such call. Successive callee
	// lists of a procedure share it.
	keylessCalls *atomic.Uint32
}

type trafficGroup struct {
	list    *CalleeList
	share   int // the group's share of the calls, in hundredths of a percent
	drained bool
}

// splitByTraffic splits the new callee list v into the groups of spec.traffic. before is the list that v replaces.
func (t *Table) splitByTraffic(v, before *CalleeList, d *Declaration) {
	if d == nil || d.Traffic == nil || len(d.Traffic.Rules) == 0 || len(d.Traffic.Rules) > maxRules || !v.Open() {
		return
	}
	next := &trafficSplit{traffic: d.Traffic, keylessCalls: new(atomic.Uint32)}
	unchanged := before.trafficSplit != nil && slices.Equal(before.trafficSplit.traffic.Rules, d.Traffic.Rules)
	if unchanged {
		next.traffic = before.trafficSplit.traffic
		next.keylessCalls = before.trafficSplit.keylessCalls
	}
	var lists []*CalleeList
	switch {
	case !v.extends(before):
		lists = t.formGroups(v, d.Traffic, unchanged)
	case unchanged:
		lists = t.extendGroups(v, before.trafficSplit)
	default:
		// Copy the entries before changing their traffic groups: calls still read them through the previous list, which
		// shares the backing array.
		v.Entries = slices.Clone(v.Entries)
		v.buildIndex()
		lists = t.formGroups(v, d.Traffic, false)
	}
	for _, list := range lists[1:] {
		list.Flags = v.Flags
		list.computeDerivedFields(v.Invoke, d)
	}
	rest := len(d.Traffic.Rules) + 1
	next.groups = make([]trafficGroup, rest+1)
	left := trafficResolution
	for i, rule := range d.Traffic.Rules {
		width := min(left, rule.Percent*onePercent)
		left -= width
		next.groups[i+1] = trafficGroup{lists[i+1], width, rule.Percent == 0}
		if rule.Percent == 0 {
			next.drained += len(lists[i+1].Entries)
		}
	}
	next.groups[rest] = trafficGroup{list: lists[rest], share: left}
	v.trafficSplit = next
}

// groupOf returns the number of the traffic group that e belongs to.
func (t *Table) groupOf(traffic *Traffic, e *Entry) uint8 {
	if rule := t.TrafficRuleOf(traffic, e); rule >= 0 {
		return uint8(rule + 1)
	}
	return uint8(len(traffic.Rules) + 1)
}

// formGroups returns one callee list per traffic group; the caller must call computeDerivedFields on each. If unchanged is
// true, the rules are as before, and callees keep their groups.
func (t *Table) formGroups(v *CalleeList, traffic *Traffic, unchanged bool) []*CalleeList {
	lists := make([]*CalleeList, len(traffic.Rules)+2)
	for g := 1; g < len(lists); g++ {
		lists[g] = &CalleeList{}
	}
	for i := range v.Entries {
		e := &v.Entries[i]
		if e.group == AllCallees || !unchanged {
			e.group = t.groupOf(traffic, e)
		}
		lists[e.group].Entries = append(lists[e.group].Entries, *e)
	}
	for _, list := range lists[1:] {
		list.buildIndex()
	}
	return lists
}

// extendGroups returns one callee list per spec.traffic group after a single callee was appended to a procedure's list. v
// must be the list with that callee at its end. before holds the groups without it, which are reused.
func (t *Table) extendGroups(v *CalleeList, before *trafficSplit) []*CalleeList {
	added := &v.Entries[len(v.Entries)-1]
	if added.group == AllCallees {
		added.group = t.groupOf(before.traffic, added)
	}
	lists := make([]*CalleeList, len(before.groups))
	for g := 1; g < len(lists); g++ {
		old := before.groups[g].list
		if g == int(added.group) {
			lists[g] = old.withAdded(added)
			continue
		}
		lists[g] = &CalleeList{Entries: old.Entries}
		lists[g].index.Store(old.index.Load())
	}
	return lists
}

// Divided reports whether spec.traffic splits the callees into groups.
func (l *CalleeList) Divided() bool { return l.trafficSplit != nil }

// Group returns the callees of traffic group g. Their entries are copies of the entries of l.
func (l *CalleeList) Group(g int) *CalleeList {
	switch {
	case g == AllCallees:
		return l
	case g == NoGroup || l.trafficSplit == nil || g >= len(l.trafficSplit.groups):
		return NoCallees
	}
	return l.trafficSplit.groups[g].list
}

// InGroup reports whether the callee e belongs to traffic group g.
func (l *CalleeList) InGroup(e *Entry, g int) bool { return g == AllCallees || g == int(e.group) }

// Drained reports whether e belongs to a traffic group with 0 percent, and so must get no new calls.
func (l *CalleeList) Drained(e *Entry) bool {
	return l.trafficSplit != nil && int(e.group) < len(l.trafficSplit.groups) && l.trafficSplit.groups[e.group].drained
}

// AllDrained reports whether the list has callees, and none of them may get a new call.
func (l *CalleeList) AllDrained() bool {
	return l.trafficSplit != nil && l.trafficSplit.drained > 0 && l.trafficSplit.drained == len(l.Entries)
}

// GroupFor returns the traffic group that gets a call, and assigns Skip.Position if needed. Groups whose callees are all
// ejected, silent or unreachable get calls only if there are no others. Last come groups whose instances are all
// reconnecting; the call then waits for them.
func (l *CalleeList) GroupFor(s *Skip) int {
	if l.trafficSplit == nil {
		return AllCallees
	}
	position := l.trafficPositionOf(s)
	for wanted := groupHealthy; wanted > groupEmpty; wanted-- {
		g := l.trafficSplit.pick(position, func(g *trafficGroup) bool { return l.health(g, s) == wanted })
		if g != NoGroup {
			return g
		}
	}
	return NoGroup
}

func (l *CalleeList) trafficPositionOf(s *Skip) int {
	if l.Selection == ByKey && s.Key != 0 {
		return int(mix(s.Key) % trafficResolution)
	}
	if s.Position == 0 {
		// Multiples of the golden ratio spread any sequence of consecutive calls more evenly than random numbers do.
		const golden = 0x9e3779b9
		fraction := l.trafficSplit.keylessCalls.Add(1) * golden
		s.Position = 1 + uint16(uint64(fraction)*trafficResolution>>32)
	}
	return int(s.Position-1) % trafficResolution
}

// pick returns the traffic group for a call. Each group covers a range of numbers as wide as its share, and position is the
// call's number. If the matching group is not usable, its range is divided among the usable groups by their shares. So the
// calls of the other groups stay where they are.
func (s *trafficSplit) pick(position int, usable func(*trafficGroup) bool) int {
	own := 1
	for ; position >= s.groups[own].share; own++ {
		position -= s.groups[own].share
	}
	if usable(&s.groups[own]) {
		return own
	}
	var widths [maxRules + 2]int
	total := 0
	for g := 1; g < len(s.groups); g++ {
		if usable(&s.groups[g]) {
			widths[g] = s.groups[g].share
			total += widths[g]
		}
	}
	position = position * total / s.groups[own].share
	for g := 1; g < len(s.groups); g++ {
		if position < widths[g] {
			return g
		}
		position -= widths[g]
	}
	// Fall back to the callees that match no rule: their share is 0, but they are not drained.
	if rest := len(s.groups) - 1; usable(&s.groups[rest]) {
		return rest
	}
	return NoGroup
}

type groupHealth uint8

const (
	groupEmpty groupHealth = iota
	groupReconnecting
	groupUnhealthy
	groupHealthy
)

// health returns the state of the healthiest callee in the spec.traffic group g that could get the call described by s, even
// if that callee is busy. If the call is routed by a key, a reconnecting instance counts as connected, since the calls for
// that instance's keys wait for its return.
func (l *CalleeList) health(g *trafficGroup, s *Skip) groupHealth {
	health := groupEmpty
	if g.drained {
		return health
	}
	keyed := l.Selection == ByKey && s.Key != 0
	for i := range g.list.Entries {
		e := &g.list.Entries[i]
		away := e.Standing().Away && e.Member.Up.Load()
		switch {
		case !away && !e.Eligible(), slices.Contains(s.Tried, e.Stamp):
		case away && !keyed:
			health = max(health, groupReconnecting)
		case l.Avoids(e), l.avoidsSilent(s) && s.Silent.Has(e):
			health = groupUnhealthy
		default:
			return groupHealthy
		}
	}
	return health
}

// TrafficState is a comparable fingerprint of a list's traffic split. Lists with equal values send each call to the same
// group.
type TrafficState struct {
	traffic *Traffic
	health  uint64 // a hash of the health of all groups
}

// TrafficState returns the current fingerprint of l's traffic split. It also changes when routers become reachable or
// unreachable.
func (l *CalleeList) TrafficState(silent *SilentSessions) TrafficState {
	if l.trafficSplit == nil {
		return TrafficState{}
	}
	state := TrafficState{traffic: l.trafficSplit.traffic}
	for g := 1; g < len(l.trafficSplit.groups); g++ {
		keyless := l.health(&l.trafficSplit.groups[g], &Skip{Silent: silent})
		keyed := l.health(&l.trafficSplit.groups[g], &Skip{Key: 1})
		state.health = mix(state.health + 1 + uint64(keyless)<<2 + uint64(keyed))
	}
	return state
}

// GroupCursor returns a pointer to the round-robin cursor of traffic group g: the registration sequence number of the callee
// that got the group's last call. Each group has its own rotation, which restarts when another router takes over the
// procedure. RotationMu must be held.
func (r *Rotation) GroupCursor(g int) *uint64 {
	if r.groups == nil {
		r.groups = new([maxRules + 2]uint64)
	}
	return &r.groups[max(g, AllCallees)]
}

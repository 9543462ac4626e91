package calllog

import (
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

// maxInheritedGroups limits the groups of calls that a Log keeps for stopped routers. One router's full log always fits.
const maxInheritedGroups = 2 * causes * maxGroups

// inheritance holds the calls of stopped routers, and how far back the cluster's record of calls is complete.
type inheritance struct {
	mu sync.Mutex
	// began is when this log, or the oldest log that it continues, began. lostAt is when a router last left without passing on
	// its calls, or zero.
	began, lostAt time.Time
	// records holds the calls of each stopped router, in the order of arrival. Their field Since is zero.
	records []*view.EndedCalls
}

// Inherit stores the calls of a stopping router, including those that it had inherited.
func (l *Log) Inherit(stopped *view.EndedCalls) {
	in := &l.inheritance
	in.mu.Lock()
	defer in.mu.Unlock()
	if !stopped.Since.IsZero() && stopped.Since.Before(in.began) {
		in.began = stopped.Since
	}
	for _, record := range append(stopped.Inherited, stopped) {
		if record == nil || slices.ContainsFunc(in.records, func(known *view.EndedCalls) bool { return known.Member == record.Member }) {
			continue
		}
		for cause, last := range record.Dropped {
			l.noteDropped(cause, last)
		}
		in.records = append(in.records, &view.EndedCalls{Member: record.Member, Groups: record.Groups})
	}
	in.dropExpired()
	size := 0
	for _, record := range slices.Backward(in.records) {
		size += len(record.Groups)
		if size <= maxInheritedGroups {
			continue
		}
		for i := range record.Groups {
			l.noteDropped(record.Groups[i].Cause, record.Groups[i].Last)
		}
		record.Groups = nil
	}
}

// NoteLoss records that a router has left without passing on its calls.
func (l *Log) NoteLoss() {
	l.inheritance.mu.Lock()
	defer l.inheritance.mu.Unlock()
	l.inheritance.lostAt = time.Now()
}

// list returns the values for the fields Since and Inherited of view.EndedCalls. The caller may modify the groups.
func (in *inheritance) list() (since time.Time, records []*view.EndedCalls) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.dropExpired()
	for _, record := range in.records {
		records = append(records, &view.EndedCalls{Member: record.Member, Groups: slices.Clone(record.Groups)})
	}
	if in.lostAt.After(in.began) {
		return in.lostAt, records
	}
	return in.began, records
}

// dropExpired drops the groups whose last call is older than groupTTL, and the records without a group. Called with mu held.
func (in *inheritance) dropExpired() {
	for _, record := range in.records {
		record.Groups = slices.DeleteFunc(record.Groups, func(g view.CallGroup) bool { return time.Since(g.Last) >= groupTTL })
	}
	in.records = slices.DeleteFunc(in.records, func(record *view.EndedCalls) bool { return len(record.Groups) == 0 })
}

// noteDropped records that calls with the given cause, up to the time last, are missing. It ignores a cause of a later release.
func (l *Log) noteDropped(cause view.Cause, last time.Time) {
	at := slices.Index(causeNames[:], cause)
	if at < 0 {
		return
	}
	set := &l.sets[at]
	set.mu.Lock()
	defer set.mu.Unlock()
	set.noteDropped(last)
}

// dropped returns the value for the field Dropped of view.EndedCalls.
func (l *Log) dropped() map[view.Cause]time.Time {
	all := map[view.Cause]time.Time{}
	for cause := range l.sets {
		set := &l.sets[cause]
		set.mu.Lock()
		if time.Since(set.droppedUntil) < groupTTL {
			all[causeNames[cause]] = set.droppedUntil
		}
		set.mu.Unlock()
	}
	return all
}

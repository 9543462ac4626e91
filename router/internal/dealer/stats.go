package dealer

import (
	"cmp"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/backlog"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/calllog"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Declared describes a procedure or pattern of a WampProcedure or WampService, for which the dealer keeps call statistics.
type Declared struct {
	// Covers is true if URI is a pattern of a WampService. Its statistics then include all procedures that the pattern
	// selects.
	Covers bool
	Match  wamp.Match
	URI    string
	// Target is how long 99 % of the calls may take; 0 if no target is declared.
	Target time.Duration
}

// Figures holds the statistics of the calls that this router's callers make to one declared procedure. Calls of undeclared
// procedures are not counted, so that clients cannot make the statistics grow.
type Figures struct {
	Match         wamp.Match
	URI           string
	Since         time.Time    // when counting began
	latencyTarget atomic.Int64 // the latency target in nanoseconds; see Declared.Target
	// refusals counts the calls that the procedure's queue has refused. It is nil until the first refusal, so that it costs
	// other procedures nothing.
	refusals atomic.Pointer[SheddingMeter]
	// canceledByCallers counts the calls that their callers have given up. It is nil until the first such call.
	canceledByCallers atomic.Pointer[SheddingMeter]
	// rhythms is nil until the first call that fails or is late.
	rhythms atomic.Pointer[failureRhythms]
	shards  [shardCount]atomic.Pointer[statsShard]
	causes  calllog.Counters
	// retried counts the refused calls whose callers retry them.
	retried atomic.Uint64
}

// statsShard is one of several sets of a procedure's counters. Connections are spread over the shards, so that CPUs rarely write
// to the same memory. Its size is a multiple of a cache line, and each call writes to only a few cache lines.
type statsShard struct {
	responseTimes     calllog.Histogram // from CALL to the answer
	waitTimes         calllog.Histogram // from CALL until delivery to the callee
	outcomes          [outcomes]atomic.Uint64
	overLatencyTarget atomic.Uint64
	lastAnswer        atomic.Int64 // a backlog.Moment; see Figures.LastAnswer
	_                 [48]byte
}

const shardCount = 8

// count adds an ended call to the statistics. served is the time that the call spent at its callee, or 0 if that is unknown.
// via is the connection on which the answer arrived, or nil.
func (f *Figures) count(via *backlog.Via, outcome Outcome, total, served time.Duration) {
	at := &f.shards[via.Number()%shardCount]
	s := at.Load()
	if s == nil {
		at.CompareAndSwap(nil, new(statsShard))
		s = at.Load()
	}
	s.outcomes[outcome].Add(1)
	s.responseTimes.Observe(total)
	switch {
	case served > 0:
		s.waitTimes.Observe(max(0, total-served))
		if meter := f.refusals.Load(); meter != nil {
			meter.Served(served)
		}
	case outcome == NoCallee || outcome == Unavailable:
		s.waitTimes.Observe(total)
	}
	target := f.Target()
	if target > 0 && total > target {
		s.overLatencyTarget.Add(1)
		f.noteFailure(view.CallsSlow)
	}
}

// Target returns the declared latency target for 99 % of the calls, or 0 if there is none.
func (f *Figures) Target() time.Duration { return time.Duration(f.latencyTarget.Load()) }

// FigureCounts is a copy of a procedure's call statistics at one moment.
type FigureCounts struct {
	Outcomes         [outcomes]uint64
	Late             uint64 // calls that took longer than the latency target
	Answered, Waited calllog.Durations
}

// Counts returns the procedure's current statistics, summed over all shards.
func (f *Figures) Counts() (c FigureCounts) {
	for i := range f.shards {
		s := f.shards[i].Load()
		if s == nil {
			continue
		}
		for outcome := range s.outcomes {
			c.Outcomes[outcome] += s.outcomes[outcome].Load()
		}
		c.Late += s.overLatencyTarget.Load()
		s.responseTimes.AddTo(&c.Answered)
		s.waitTimes.AddTo(&c.Waited)
	}
	return c
}

// procedureStatsIndex indexes the statistics of a realm's declared procedures. The index is immutable.
type procedureStatsIndex struct {
	byID     map[wamp.ID]*Figures // by registration id
	exact    map[string]*Figures  // by URI
	patterns *pattern.Index[*Figures]
	// matchedByPattern is the set of exact procedures whose URI also matches a declared pattern. The pattern gets their calls while
	// the exact procedure has no callee.
	matchedByPattern map[*Figures]bool
	// servicePatterns is the set of WampService patterns, whose statistics include the procedures that they select.
	servicePatterns map[*Figures]bool
}

// SetDeclared sets the declared procedures of the realm. Procedures that stay declared keep their statistics. If it reports
// a change, call ApplyDeclared for every session of the realm.
func (d *Dealer) SetDeclared(declared []Declared) (changed bool) {
	before := d.stats.Load()
	if before == nil && len(declared) == 0 {
		return false
	}
	now := &procedureStatsIndex{byID: make(map[wamp.ID]*Figures, len(declared)), exact: map[string]*Figures{}, servicePatterns: map[*Figures]bool{}}
	for _, p := range declared {
		id := d.realm.ProcedureID(p.Match, p.URI)
		var f *Figures
		if before != nil {
			f = before.byID[id]
		}
		if f == nil || f.Match != p.Match || f.URI != p.URI {
			f = &Figures{Match: p.Match, URI: p.URI, Since: time.Now()}
			changed = true
		}
		f.latencyTarget.Store(int64(p.Target))
		now.byID[id] = f
		if p.Covers {
			now.servicePatterns[f] = true
		}
		changed = changed || before != nil && before.servicePatterns[f] != p.Covers
		if p.Match == wamp.Exact {
			now.exact[p.URI] = f
			continue
		}
		if now.patterns == nil {
			now.patterns = &pattern.Index[*Figures]{}
		}
		now.patterns.Add(p.Match, p.URI, f)
	}
	if !changed && len(now.byID) == len(before.byID) {
		return false
	}
	now.findMatchedByPattern()
	d.stats.Store(now)
	return true
}

// findMatchedByPattern finds the exact procedures whose URI a declared pattern matches, too.
func (i *procedureStatsIndex) findMatchedByPattern() {
	if i.patterns == nil {
		return
	}
	i.matchedByPattern = map[*Figures]bool{}
	for uri, exact := range i.exact {
		_, ok := i.patterns.Best(uri)
		if ok {
			i.matchedByPattern[exact] = true
		}
	}
}

// Figures yields the call statistics of all declared procedures, in no particular order.
func (d *Dealer) Figures(yield func(*Figures) bool) {
	all := d.stats.Load()
	if all != nil {
		for _, f := range all.byID {
			if !yield(f) {
				return
			}
		}
	}
}

// FiguresOf returns the call statistics of the declared procedure with this registration id, or nil.
func (d *Dealer) FiguresOf(id wamp.ID) *Figures {
	all := d.stats.Load()
	if all != nil {
		return all.byID[id]
	}
	return nil
}

// Outcome is how a call ended.
type Outcome uint8

const (
	// OK is a call that ended in RESULT.
	OK Outcome = iota
	// Failed is a call that its callee answered with ERROR.
	Failed
	// TimedOut is a call that was not answered in time.
	TimedOut
	// Canceled is a call that its caller canceled, or whose caller left.
	Canceled
	// Lost is a call whose callee, or the callee's router, went away before the answer.
	Lost
	// Unavailable is a call that no callee accepted.
	Unavailable
	// NoCallee is a call for which no callee was registered.
	NoCallee
	// Refused is a call that was denied, or a call or an answer that could not be delivered, for example because of
	// its size.
	Refused

	outcomes = iota
)

// String returns the outcome's label value in metrics.
func (o Outcome) String() string {
	return [outcomes]string{"ok", "error", "timeout", "canceled", "lost", "unavailable", "no_callee", "refused"}[o]
}

// Causes returns how many calls of the procedure have failed or were slow, by cause. It leaves out calls that were addressed
// to a specific callee that was drained or had left.
func (f *Figures) Causes() calllog.Counts { return f.causes.Load() }

// Retried returns the number of refused calls whose callers retry them.
func (f *Figures) Retried() uint64 { return f.retried.Load() }

// slowAfter returns the duration beyond which a call is slow. f is nil for a procedure that is not declared.
func (f *Figures) slowAfter() time.Duration {
	if f == nil {
		return view.SlowAfter
	}
	return cmp.Or(f.Target(), view.SlowAfter)
}

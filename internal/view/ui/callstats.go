package ui

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/namehash"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	// statsPollInterval is the polling interval of the call statistics of the visible declared procedures. statsPeriod is the
	// period over which those statistics are computed.
	statsPollInterval = 2 * time.Second
	statsPeriod       = 10 * time.Second
	// minRateSpan is the shortest period over which a rate is computed.
	minRateSpan = time.Second
)

// sample holds one router's cumulative call counters for one procedure at one time.
type sample struct {
	view.Tally
	times             v1alpha1.RouterTimes
	callees           []v1alpha1.RouterCalleeFigures
	trafficEntries    []v1alpha1.RouterTrafficFigures
	hasCalleeCounters bool // true if the sample includes per-callee counters
}

// sampleWindow holds the recent samples of one procedure's counters at one router.
type sampleWindow = view.Window[*sample]

// callStats are the call statistics of a procedure or callee over the last few seconds.
type callStats struct {
	// Calls and Errors are rates per second.
	Calls  float64 `json:"calls"`
	Errors float64 `json:"errors"`
	// P99 is the 99th percentile of the call duration in milliseconds, or nil if there were no calls.
	P99     *float64 `json:"p99,omitempty"`
	Running int      `json:"running"`
	Waiting int      `json:"waiting"`

	times v1alpha1.RouterTimes
}

// add adds to s the rates and durations of calls, which were counted over the given number of seconds.
func (s *callStats) add(calls view.Tally, took v1alpha1.RouterTimes, seconds float64) {
	rates := calls.Rates(seconds)
	s.Calls += rates.Calls
	s.Errors += rates.Errors
	s.times = view.SumTimes(s.times, took)
}

func (s *callStats) finish() {
	if s.times.Count > 0 {
		p99 := view.TimeQuantile(s.times, 0.99)
		s.P99 = &p99
	}
}

// procedureStats are the call statistics of a declared procedure, summed over all routers.
type procedureStats struct {
	view.ProcedureKey
	callStats
	// Known is true if there are enough samples to compute rates. Otherwise only Running and Waiting are valid.
	Known bool `json:"known"`
	// LoadUnknown is true if the numbers of running and waiting calls are unavailable. That happens if a WampService
	// declares the procedure through a URI pattern, because routers count these calls only for the whole pattern.
	LoadUnknown bool `json:"loadUnknown,omitempty"`
	// Callees holds the statistics of each callee. It is set only for a procedure's detail view.
	Callees []calleeStats `json:"callees,omitempty"`
	// Traffic holds the statistics of each entry in the procedure's spec.traffic.
	Traffic []trafficEntryStats `json:"traffic,omitempty"`
}

type calleeStats struct {
	Session uint64 `json:"session"`
	callStats
}

// pollStats polls the router for the call statistics of the procedures that open pages show, until ctx is done.
func (p *peer) pollStats(ctx context.Context) {
	for {
		procedures, detailed := p.hub.registrationsToPoll(p)
		p.readStats(ctx, procedures, false)
		p.readStats(ctx, detailed, true)
		select {
		case <-ctx.Done():
			return
		case <-p.statsWake:
		case <-time.After(statsPollInterval):
		}
	}
}

// registrationsToPoll returns the registration ids whose call statistics the visible pages need from router p. The second
// list holds the ids that also need per-callee statistics, and the first list all others.
func (h *hub) registrationsToPoll(p *peer) (procedures, detailed []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !p.connected {
		return nil, nil
	}
	for _, page := range h.pages {
		if page.Hidden {
			continue
		}
		if page.Callees {
			detailed = appendIDs(detailed, page.Procedures)
		} else {
			procedures = appendIDs(procedures, page.Procedures)
		}
		procedures = appendIDs(procedures, h.offScreenProcedures(&page.visibleContent))
	}
	slices.Sort(detailed)
	detailed = slices.Compact(detailed)
	slices.Sort(procedures)
	procedures = slices.DeleteFunc(slices.Compact(procedures), func(id string) bool {
		_, found := slices.BinarySearch(detailed, id)
		return found
	})
	return procedures, detailed
}

// appendIDs appends the registration id of each key to ids, in decimal, for a query to a router.
func appendIDs(ids []string, keys []view.ProcedureKey) []string {
	for _, key := range keys {
		match, err := wamp.ParseMatch(string(key.Match))
		if err == nil {
			ids = append(ids, strconv.FormatUint(uint64(namehash.RegistrationID(key.Realm, match, key.URI)), 10))
		}
	}
	return ids
}

// offScreenProcedures returns the declared procedures that are not visible on s, but whose call statistics the page needs in order to
// sort its list. It returns nil unless s.Ranked is set.
func (h *hub) offScreenProcedures(s *visibleContent) []view.ProcedureKey {
	if !s.Ranked {
		return nil
	}
	visible := make(map[view.ProcedureKey]bool, len(s.Procedures))
	for _, key := range s.Procedures {
		visible[key] = true
	}
	var keys []view.ProcedureKey
	add := func(key view.ProcedureKey, service string) {
		if !visible[key] && (s.Service == "" || s.Service == service) {
			keys = append(keys, key)
		}
	}
	for key := range h.declared {
		add(key, h.serviceOf(key))
	}
	for key, state := range h.registered {
		if _, declared := h.declared[key]; state.Service != "" && !declared {
			add(key, state.Service)
		}
	}
	return keys
}

// offScreenStats returns the call statistics of the off-screen procedures, which a page needs for sorting. Idle procedures
// are left out.
func (h *hub) offScreenStats(s *visibleContent) []procedureStats {
	return slices.DeleteFunc(h.statsOf(h.offScreenProcedures(s), false), func(f procedureStats) bool { return f.Calls == 0 && f.Waiting == 0 })
}

// readStats fetches and stores the call statistics of registrations, in batches.
func (p *peer) readStats(ctx context.Context, registrations []string, callees bool) {
	for batch := range slices.Chunk(registrations, v1alpha1.MaxRouterActivity) {
		p.readStatsBatch(ctx, batch, callees)
	}
}

func (p *peer) readStatsBatch(ctx context.Context, registrations []string, callees bool) {
	path := "/v1/figures?registrations=" + strings.Join(registrations, ",")
	if callees {
		path += "&callees=true"
	}
	got, err := fetch[v1alpha1.RouterFigures](ctx, p, path)
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	if err == nil && ctx.Err() == nil && p.connected {
		p.addSamples(time.Now(), got.Procedures, callees)
		for _, page := range p.hub.pages {
			page.statsChanged = true
		}
	}
}

// addSamples appends the counters that the router has reported to each procedure's window of samples.
func (p *peer) addSamples(now time.Time, all []v1alpha1.RouterProcedureFigures, callees bool) {
	if p.statsSamples == nil {
		p.statsSamples = map[view.ProcedureKey]sampleWindow{}
	}
	// Drop the procedures without a recent sample, which no page shows any more.
	maps.DeleteFunc(p.statsSamples, func(_ view.ProcedureKey, r sampleWindow) bool { return now.Sub(r[len(r)-1].At) > statsPeriod })
	for _, f := range all {
		one := &sample{Tally: view.TallyOf(f.Outcomes), times: f.Times, callees: f.Sessions, trafficEntries: f.Traffic, hasCalleeCounters: callees}
		key := view.ProcedureKey{Realm: f.Realm, Match: f.Match, URI: f.URI}
		earlier := p.statsSamples[key]
		if len(earlier) > 0 && earlier.Last().Calls > one.Calls {
			earlier = nil // the router's counter was reset
		}
		p.statsSamples[key] = earlier.Add(now, one, statsPeriod)
	}
}

// statsOf returns the call statistics of the given procedures, summed over the connected routers. Procedures without data
// are left out.
func (h *hub) statsOf(keys []view.ProcedureKey, callees bool) []procedureStats {
	out := []procedureStats{}
	for _, key := range keys {
		sum := procedureStats{ProcedureKey: key, LoadUnknown: h.serviceOf(key) != ""}
		for _, p := range h.peers {
			if !p.connected {
				continue
			}
			if own, counted := p.load[key]; counted {
				sum.LoadUnknown = false
				sum.Running += own.running
				sum.Waiting += own.waiting
			}
			r := p.statsSamples[key]
			seconds := r.Seconds(minRateSpan)
			if seconds == 0 {
				continue
			}
			first, last := r.First(), r.Last()
			sum.Known = true
			sum.add(last.Since(first.Tally), view.TimesSince(last.times, first.times), seconds)
			if callees {
				sum.Callees = append(sum.Callees, statsByCallee(r)...)
				sum.Traffic = addTrafficEntryStats(sum.Traffic, r)
			}
		}
		if sum.Known || sum.Running+sum.Waiting > 0 {
			sum.finish()
			out = append(out, sum)
		}
	}
	return out
}

// statsByCallee returns the call statistics of each callee. They cover the time from the oldest sample in r that has
// per-callee counters until the newest sample.
func statsByCallee(r sampleWindow) []calleeStats {
	r = r.From(func(one *sample) bool { return one.hasCalleeCounters })
	seconds := r.Seconds(minRateSpan)
	if seconds == 0 {
		return nil
	}
	first, last := r.First(), r.Last()
	before := make(map[uint64]v1alpha1.RouterCalleeFigures, len(first.callees))
	for _, c := range first.callees {
		before[c.Session] = c
	}
	out := make([]calleeStats, 0, len(last.callees))
	for _, c := range last.callees {
		recent, failed := view.CalleeTimesSince(c, before[c.Session])
		one := calleeStats{Session: c.Session}
		one.Running, one.Waiting = c.Running, c.Waiting
		one.add(view.Tally{Calls: recent.Count, Errors: failed}, recent, seconds)
		one.finish()
		out = append(out, one)
	}
	return out
}

package ui

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/admin/times"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

const (
	// figuresEvery is the time between two readings of the figures of the declared procedures on a screen, and
	// figuresOver the time that pages show them for.
	figuresEvery = 2 * time.Second
	figuresOver  = 10 * time.Second
	// figuresFrom is the shortest time that a rate is computed for.
	figuresFrom = time.Second
)

// reading is what a router had counted of a procedure.
type reading struct {
	view.Tally
	times    v1alpha1.RouterTimes
	callees  []v1alpha1.RouterCalleeFigures
	entries  []v1alpha1.RouterTrafficFigures
	detailed bool // the callees were asked for
}

// readingWindow has the readings of one procedure at one router.
type readingWindow = view.Window[*reading]

// callFigures are the calls of a procedure, or at a callee, in the last seconds.
type callFigures struct {
	// Calls and Errors are calls a second.
	Calls  float64 `json:"calls"`
	Errors float64 `json:"errors"`
	// P99 is the time in milliseconds that 99 % of the calls took at most; nil without calls.
	P99     *float64 `json:"p99,omitempty"`
	Running int      `json:"running"`
	Waiting int      `json:"waiting"`

	times v1alpha1.RouterTimes
}

// add adds the calls of some seconds.
func (f *callFigures) add(calls view.Tally, took v1alpha1.RouterTimes, seconds float64) {
	rates := calls.Per(seconds)
	f.Calls += rates.Calls
	f.Errors += rates.Errors
	f.times = times.Sum(f.times, took)
}

func (f *callFigures) finish() {
	if f.times.Count > 0 {
		p99 := times.Quantile(f.times, 0.99)
		f.P99 = &p99
	}
}

// procedureFigures are the figures of a declared procedure in the whole cluster.
type procedureFigures struct {
	Key
	callFigures
	// Known reports whether calls were counted: otherwise only Running and Waiting are known.
	Known bool `json:"known"`
	// LoadUnknown reports that routers count Running and Waiting only for the service's pattern that selects the procedure.
	LoadUnknown bool `json:"loadUnknown,omitempty"`
	// Callees are those of a procedure that a page shows alone.
	Callees []calleeFigures `json:"callees,omitempty"`
	// Traffic are its entries of spec.traffic.
	Traffic []entryFigures `json:"traffic,omitempty"`
}

type calleeFigures struct {
	Session uint64 `json:"session"`
	callFigures
}

// followFigures reads the figures of what is on the screens.
func (p *peer) followFigures(ctx context.Context) {
	for {
		pause := figuresEvery
		procedures, single := p.hub.counted(p)
		if p.readFigures(ctx, procedures, false) != nil || p.readFigures(ctx, single, true) != nil {
			pause = time.Minute // the version of the router does not report them
		}
		select {
		case <-ctx.Done():
			return
		case <-p.recount:
		case <-time.After(pause):
		}
	}
}

// counted returns the registrations whose figures are wanted, and those with the figures of their callees.
func (h *hub) counted(p *peer) (procedures, single []string) {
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
			single = appendIDs(single, page.Procedures)
		} else {
			procedures = appendIDs(procedures, page.Procedures)
		}
		procedures = appendIDs(procedures, h.ranked(&page.screen))
	}
	slices.Sort(single)
	single = slices.Compact(single)
	slices.Sort(procedures)
	procedures = slices.DeleteFunc(slices.Compact(procedures), func(id string) bool {
		_, found := slices.BinarySearch(single, id)
		return found
	})
	return procedures, single
}

// appendIDs appends the ids by which routers are asked for procedures.
func appendIDs(ids []string, keys []Key) []string {
	for _, key := range keys {
		match, err := registry.ParseMatch(string(key.Match))
		if err == nil {
			ids = append(ids, strconv.FormatUint(uint64(registry.RegistrationID(key.Realm, match, key.URI)), 10))
		}
	}
	return ids
}

// ranked returns the declared procedures that a screen sorts by their figures and does not show.
func (h *hub) ranked(s *screen) []Key {
	if !s.Ranked {
		return nil
	}
	visible := make(map[Key]bool, len(s.Procedures))
	for _, key := range s.Procedures {
		visible[key] = true
	}
	var keys []Key
	add := func(key Key, service string) {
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

// rankedFigures returns the figures of those among the ranked procedures that have calls.
func (h *hub) rankedFigures(s *screen) []procedureFigures {
	return slices.DeleteFunc(h.figures(h.ranked(s), false), func(f procedureFigures) bool { return f.Calls == 0 && f.Waiting == 0 })
}

// readFigures asks for the figures of these registrations. It returns an error if the router refuses.
func (p *peer) readFigures(ctx context.Context, registrations []string, callees bool) error {
	for some := range slices.Chunk(registrations, v1alpha1.MaxRouterActivity) {
		if err := p.readSomeFigures(ctx, some, callees); err != nil {
			return err
		}
	}
	return nil
}

func (p *peer) readSomeFigures(ctx context.Context, registrations []string, callees bool) error {
	path := "/v1/figures?registrations=" + strings.Join(registrations, ",")
	if callees {
		path += "&callees=true"
	}
	got, err := ask[v1alpha1.RouterFigures](ctx, p, path)
	var refused *view.StatusError
	if errors.As(err, &refused) {
		return err
	}
	p.hub.mu.Lock()
	defer p.hub.mu.Unlock()
	if err == nil && ctx.Err() == nil && p.connected {
		p.takeFigures(time.Now(), got.Procedures, callees)
		for _, page := range p.hub.pages {
			page.figures = true
		}
	}
	return nil
}

// takeFigures keeps what a router has counted.
func (p *peer) takeFigures(now time.Time, all []v1alpha1.RouterProcedureFigures, callees bool) {
	if p.figures == nil {
		p.figures = map[Key]readingWindow{}
	}
	maps.DeleteFunc(p.figures, func(_ Key, r readingWindow) bool { return now.Sub(r[len(r)-1].At) > figuresOver }) // on no screen
	for _, f := range all {
		one := &reading{Tally: view.TallyOf(f.Outcomes), times: f.Times, callees: f.Sessions, entries: f.Traffic, detailed: callees}
		key := Key{Realm: f.Realm, Match: f.Match, URI: f.URI}
		earlier := p.figures[key]
		if len(earlier) > 0 && earlier.Last().Calls > one.Calls {
			earlier = nil // the count began anew
		}
		p.figures[key] = earlier.Add(now, one, figuresOver)
	}
}

// figures returns the figures of these procedures in the whole cluster. Those without any are left out.
func (h *hub) figures(of []Key, callees bool) []procedureFigures {
	out := []procedureFigures{}
	for _, key := range of {
		sum := procedureFigures{Key: key, LoadUnknown: h.serviceOf(key) != ""}
		for _, p := range h.peers {
			if !p.connected {
				continue
			}
			if own, counted := p.load[key]; counted {
				sum.LoadUnknown = false
				sum.Running += own.running
				sum.Waiting += own.waiting
			}
			r := p.figures[key]
			seconds := r.Seconds(figuresFrom)
			if seconds == 0 {
				continue
			}
			first, last := r.First(), r.Last()
			sum.Known = true
			sum.add(last.Since(first.Tally), times.Since(last.times, first.times), seconds)
			if callees {
				sum.Callees = append(sum.Callees, byCallee(r)...)
				sum.Traffic = addEntries(sum.Traffic, r)
			}
		}
		if sum.Known || sum.Running+sum.Waiting > 0 {
			sum.finish()
			out = append(out, sum)
		}
	}
	return out
}

// byCallee returns the figures of the callees, since the first reading that has them.
func byCallee(r readingWindow) []calleeFigures {
	r = r.From(func(one *reading) bool { return one.detailed })
	seconds := r.Seconds(figuresFrom)
	if seconds == 0 {
		return nil
	}
	first, last := r.First(), r.Last()
	before := make(map[uint64]v1alpha1.RouterCalleeFigures, len(first.callees))
	for _, c := range first.callees {
		before[c.Session] = c
	}
	out := make([]calleeFigures, 0, len(last.callees))
	for _, c := range last.callees {
		recent, failed := times.CalleeSince(c, before[c.Session])
		one := calleeFigures{Session: c.Session}
		one.Running, one.Waiting = c.Running, c.Waiting
		one.add(view.Tally{Calls: recent.Count, Errors: failed}, recent, seconds)
		one.finish()
		out = append(out, one)
	}
	return out
}

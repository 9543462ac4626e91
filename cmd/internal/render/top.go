package render

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Top is the output of the "top" command: recent call rates and latencies of each declared procedure, or of one procedure
// and its callees.
type Top struct {
	// Seconds is the length of the period over which rates and latencies were measured.
	Seconds    float64        `json:"seconds"`
	Procedures []TopProcedure `json:"procedures"`
	// Callees holds the statistics of each callee, the slowest first. It is set only if the user named a procedure.
	Callees []TopCallee `json:"callees,omitempty"`
	// Overloads are the procedures whose calls wait for busy callees, or were recently refused.
	Overloads []view.Overload `json:"overloads,omitempty"`
	Notes     []string        `json:"notes,omitempty"`

	showCallees bool
}

// TopProcedure holds the recent call statistics of one declared procedure, summed over all routers.
type TopProcedure struct {
	Realm string               `json:"realm"`
	URI   string               `json:"uri"`
	Match v1alpha1.MatchPolicy `json:"match"`
	// Outcomes maps each way in which a call can end to its rate, in calls per second.
	Outcomes map[string]float64 `json:"outcomesPerSecond"`
	TopCalls `json:",inline"`

	// service is the WampService.ID of the service that the procedure belongs to, if any.
	service string
}

// TopCallee holds the recent call statistics of one callee.
type TopCallee struct {
	Router  string `json:"router"`
	Session uint64 `json:"session"`
	AuthID  string `json:"authid,omitempty"`
	// Instance is the name of the callee, if it has one.
	Instance string `json:"instance,omitempty"`
	// Address is the callee's network address as the router sees it. Without a proxy in between, that is the pod's IP
	// address.
	Address  string `json:"address,omitempty"`
	TopCalls `json:",inline"`
	Note     string `json:"note,omitempty"`
}

// TopCalls holds the call rates, open calls and latencies of a procedure or a callee.
type TopCalls struct {
	Calls    float64 `json:"callsPerSecond"`
	Errors   float64 `json:"errorsPerSecond"` // view.Tally defines which calls are errors
	InFlight int     `json:"inFlight"`
	Waiting  int     `json:"waiting"`
	// P50 and P99 are latency percentiles in milliseconds. They are nil if there were no calls.
	P50 *float64 `json:"p50ms,omitempty"`
	P99 *float64 `json:"p99ms,omitempty"`

	times v1alpha1.RouterTimes
}

// TopSample holds the routers' call counters at one point in time. Both maps are keyed by router name.
type TopSample struct {
	At        time.Time
	CallStats map[string]*v1alpha1.RouterFigures
	Errors    map[string]string
}

// topWindow is the period over which "top" computes rates and latencies, once it has run for that long.
const topWindow = 30 * time.Second

// TopWindow keeps the samples of the last 30 seconds (topWindow), from which "top" computes rates. The zero value is ready
// to use.
type TopWindow struct{ samples view.Window[*TopSample] }

// Add records a sample, and returns the call statistics since the oldest sample in the window. It returns nil for the first
// sample.
func (w *TopWindow) Add(now *TopSample, of *view.ProcedureKey) *Top {
	w.samples = w.samples.Add(now.At, now, topWindow)
	if len(w.samples) == 1 {
		return nil
	}
	return NewTop(w.samples.First(), now, of)
}

// slowFactor marks a callee as slow if its median latency is at least this multiple of the other callees' median.
const slowFactor = 3

// NewTop computes call statistics from the difference between two samples. The last argument is the single procedure that
// was sampled with its callees, or nil if all procedures were sampled.
func NewTop(before, now *TopSample, of *view.ProcedureKey) *Top {
	t := &Top{Seconds: now.At.Sub(before.At).Seconds(), Procedures: []TopProcedure{}, showCallees: of != nil}
	all := map[view.ProcedureKey]*TopProcedure{}
	for _, pod := range slices.Sorted(maps.Keys(now.CallStats)) {
		last := map[view.ProcedureKey]*v1alpha1.RouterProcedureFigures{}
		old := before.CallStats[pod]
		// Without an earlier sample from this router, its lifetime totals would be counted as recent calls.
		if before.Errors[pod] != "" {
			old = now.CallStats[pod]
			t.Notes = append(t.Notes, fmt.Sprintf("The calls at %s are missing: %s.", pod, before.Errors[pod]))
		}
		if old != nil {
			for i := range old.Procedures {
				last[keyOf(&old.Procedures[i])] = &old.Procedures[i]
			}
		}
		for i := range now.CallStats[pod].Procedures {
			p := &now.CallStats[pod].Procedures[i]
			key := keyOf(p)
			if all[key] == nil {
				all[key] = &TopProcedure{Realm: p.Realm, URI: p.URI, Match: p.Match, Outcomes: map[string]float64{}, service: p.Service}
			}
			t.add(all[key], pod, last[key], p)
		}
	}
	for _, p := range all {
		p.computePercentiles()
		t.Procedures = append(t.Procedures, *p)
	}
	slices.SortFunc(t.Procedures, func(a, b TopProcedure) int {
		return cmp.Or(cmp.Compare(b.Calls, a.Calls), cmp.Compare(b.InFlight+b.Waiting, a.InFlight+a.Waiting),
			cmp.Compare(a.URI, b.URI), cmp.Compare(a.Realm, b.Realm), cmp.Compare(a.Match, b.Match))
	})
	t.rankCallees()
	t.Overloads = view.MergeOverloads(t.Overloads)
	for _, pod := range slices.Sorted(maps.Keys(now.Errors)) {
		t.Notes = append(t.Notes, fmt.Sprintf("The calls at %s are missing: %s.", pod, now.Errors[pod]))
	}
	return t
}

func keyOf(p *v1alpha1.RouterProcedureFigures) view.ProcedureKey {
	return view.ProcedureKey{Realm: p.Realm, URI: p.URI, Match: p.Match}
}

// add adds the calls that one router counted between two samples to a procedure's statistics, and appends that router's
// callees to t. The earlier sample, last, may be nil.
func (t *Top) add(to *TopProcedure, pod string, last, now *v1alpha1.RouterProcedureFigures) {
	if last == nil || last.Times.Count > now.Times.Count { // the router was restarted
		last = &v1alpha1.RouterProcedureFigures{}
	}
	for how, n := range now.Outcomes {
		to.Outcomes[how] += float64(n-min(n, last.Outcomes[how])) / t.Seconds
	}
	to.addRates(view.TallyOf(now.Outcomes).Since(view.TallyOf(last.Outcomes)).Rates(t.Seconds))
	to.InFlight += now.Running
	to.Waiting += now.Waiting
	if now.Backlog > 0 || now.RecentRefusals > 0 {
		t.Overloads = append(t.Overloads, view.Overload{
			Realm: now.Realm, Service: now.Service, URI: now.URI, Match: now.Match,
			Backlog: now.Backlog, BacklogMillis: now.BacklogMillis, RecentRefusals: now.RecentRefusals, Remedy: now.Remedy,
		})
	}
	to.times = view.SumTimes(to.times, view.TimesSince(now.Times, last.Times))
	before := map[uint64]v1alpha1.RouterCalleeFigures{}
	for _, c := range last.Sessions {
		before[c.Session] = c
	}
	for _, c := range now.Sessions {
		recent, failed := view.CalleeTimesSince(c, before[c.Session])
		one := TopCallee{Router: pod, Session: c.Session, AuthID: c.AuthID, Address: c.Peer,
			InFlight: c.Running, Waiting: c.Waiting, times: recent}
		one.addRates(view.Tally{Calls: recent.Count, Errors: failed}.Rates(t.Seconds))
		one.computePercentiles()
		t.Callees = append(t.Callees, one)
	}
}

func (c *TopCalls) addRates(rates view.Rates) {
	c.Calls += rates.Calls
	c.Errors += rates.Errors
}

func (c *TopCalls) computePercentiles() {
	if c.times.Count > 0 {
		p50, p99 := view.TimeQuantile(c.times, 0.5), view.TimeQuantile(c.times, 0.99)
		c.P50, c.P99 = &p50, &p99
	}
}

// FillInInstanceNames fills in the callees' instance names from the routers' /v1/callees responses.
func (t *Top) FillInInstanceNames(details map[string]*v1alpha1.RouterCallees) {
	instances := map[uint64]string{}
	for _, answer := range details {
		for _, callee := range answer.Callees {
			instances[callee.Session] = callee.Instance
		}
	}
	for i := range t.Callees {
		t.Callees[i].Instance = instances[t.Callees[i].Session]
	}
}

// FilterRealm removes the procedures and overloads of all other realms.
func (t *Top) FilterRealm(realm string) {
	t.Procedures = slices.DeleteFunc(t.Procedures, func(p TopProcedure) bool { return p.Realm != realm })
	t.Overloads = slices.DeleteFunc(t.Overloads, func(o view.Overload) bool { return o.Realm != realm })
}

// FilterService removes the procedures and overloads that do not belong to the WampService with this ID.
func (t *Top) FilterService(id string) {
	t.Procedures = slices.DeleteFunc(t.Procedures, func(p TopProcedure) bool { return p.service != id })
	t.Overloads = slices.DeleteFunc(t.Overloads, func(o view.Overload) bool { return o.Service != id })
}

// FindTopSubject resolves the argument of "top". It returns the declared procedure whose URI is name or, if no procedure has
// that URI, the ID of the WampService called name. An empty realm or match selects any.
func FindTopSubject(c *routers.Cluster, realm, name string, match v1alpha1.MatchPolicy) (procedure *view.ProcedureKey, service string, err error) {
	hasURI := func(p Procedure) bool { return p.URI == name }
	if !slices.ContainsFunc(NewProcedures(c, Filter{Realm: realm}).Items, hasURI) {
		declared, err := findService(c, realm, name)
		if err != nil {
			return nil, "", err
		}
		if declared != nil {
			return nil, declared.ID(), nil
		}
	}
	key, err := FindProcedure(c, realm, name, match)
	if err != nil {
		return nil, "", err
	}
	if declarations(c)[key] == nil {
		return nil, "", fmt.Errorf("%s is not declared, and routers count only the calls of declared procedures: create a WampProcedure for it", name)
	}
	return &key, "", nil
}

// rankCallees sorts the callees, the slowest first, and adds a note to each one that is slow or has not answered.
func (t *Top) rankCallees() {
	var all v1alpha1.RouterTimes
	for i := range t.Callees {
		all = view.SumTimes(all, t.Callees[i].times)
	}
	for i := range t.Callees {
		c := &t.Callees[i]
		others := view.TimesSince(all, c.times)
		switch {
		case c.P50 == nil && c.InFlight > 0:
			c.Note = "has not answered"
		case c.P50 != nil && others.Count > 0:
			if factor := *c.P50 / max(view.TimeQuantile(others, 0.5), 1); factor >= slowFactor {
				c.Note = fmt.Sprintf("slow: %.0f times as long as the others", factor)
			}
		}
	}
	slices.SortStableFunc(t.Callees, func(a, b TopCallee) int { return cmp.Compare(b.slowness(), a.slowness()) })
}

// slowness returns the callee's sort key: its median latency, a very high value if it has open calls but has answered none,
// or -1 if it is idle.
func (c *TopCallee) slowness() float64 {
	switch {
	case c.P50 != nil:
		return *c.P50
	case c.InFlight > 0:
		return float64(time.Hour)
	}
	return -1
}

// Write prints the call statistics as tables.
func (t *Top) Write(w io.Writer) error {
	var rows [][]string
	for _, p := range t.Procedures {
		rows = append(rows, append([]string{p.Realm, p.URI, string(p.Match)}, p.cells()...))
	}
	columns := []string{"CALLS/S", "ERRORS", "IN FLIGHT", "WAITING", "P50", "P99"}
	if err := table(w, append([]string{"REALM", "PROCEDURE", "MATCH"}, columns...), rows); err != nil {
		return err
	}
	if t.showCallees {
		rows = nil
		for _, c := range t.Callees {
			rows = append(rows, append(append([]string{c.Router, fmt.Sprint(c.Session), c.AuthID, c.Address}, c.cells()...), c.Instance, c.Note))
		}
		fmt.Fprintln(w)
		if err := table(w, append(append([]string{"ROUTER", "SESSION", "AUTHID", "ADDRESS"}, columns...), "INSTANCE", "NOTE"), rows); err != nil {
			return err
		}
	}
	fmt.Fprintf(w, "\nIn the last %.0f s.%s\n", t.Seconds, map[bool]string{true: " Calls are counted from CALL to RESULT, at a callee from INVOCATION to YIELD."}[t.showCallees])
	for _, note := range t.Notes {
		fmt.Fprint(w, wrapped("", note))
	}
	writeProblems(w, time.Now(), "Notices:", view.OverloadNotices(t.Overloads), 0)
	return nil
}

func (c *TopCalls) cells() []string {
	share := ""
	if c.Calls > 0 {
		share = strings.TrimSuffix(fmt.Sprintf("%.1f", 100*c.Errors/c.Calls), ".0") + "%"
	}
	return []string{fmt.Sprintf("%.1f", c.Calls), share, fmt.Sprint(c.InFlight), fmt.Sprint(c.Waiting), millis(c.P50), millis(c.P99)}
}

func millis(ms *float64) string {
	switch {
	case ms == nil:
		return ""
	case *ms < 0.1:
		return "<0.1ms"
	case *ms < 10:
		return fmt.Sprintf("%.1fms", *ms)
	case *ms < 10_000:
		return fmt.Sprintf("%.0fms", *ms)
	}
	return fmt.Sprintf("%.0fs", *ms/1000)
}

package ui

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

var orders = view.ProcedureKey{Realm: "shop", Match: v1alpha1.MatchExact, URI: "com.shop.orders"}

// counts returns a router's call statistics, in which all calls took between 0.8 and 1 s.
func counts(calls, errors uint64, callees ...v1alpha1.RouterCalleeFigures) []v1alpha1.RouterProcedureFigures {
	return []v1alpha1.RouterProcedureFigures{{
		Realm: orders.Realm, Match: orders.Match, URI: orders.URI,
		Outcomes: map[string]uint64{"ok": calls - errors, "error": errors}, Times: took(calls), Sessions: callees,
	}}
}

func took(calls uint64) v1alpha1.RouterTimes {
	return v1alpha1.RouterTimes{Count: calls, Buckets: map[int]int64{0: int64(calls)}}
}

// The statistics cover the last statsPeriod, summed over all routers.
func TestFiguresOfTheLastSeconds(t *testing.T) {
	a, b := &peer{connected: true, load: map[view.ProcedureKey]load{orders: {running: 3, waiting: 2}}}, &peer{connected: true}
	h := &hub{peers: map[string]*peer{"a": a, "b": b}}
	began := time.Now()
	for i := range 20 {
		at := began.Add(time.Duration(i) * statsPollInterval)
		a.addSamples(at, counts(5000+uint64(i)*20, 70+uint64(i)*2), false) // 10 calls and one error a second
		b.addSamples(at, counts(uint64(i)*2, 0), false)
	}
	all := h.statsOf([]view.ProcedureKey{orders, {Realm: "shop", Match: v1alpha1.MatchExact, URI: "com.shop.unknown"}}, false)
	if len(all) != 1 {
		t.Fatalf("statsOf() = %+v, want only the known procedure", all)
	}
	f := all[0]
	if f.Calls != 11 || f.Errors != 1 || f.Running != 3 || f.Waiting != 2 || f.P99 == nil || *f.P99 < 900 || *f.P99 > 1000 {
		t.Errorf("statistics = %+v, want 11 calls, 1 error, 3 running, 2 waiting and a P99 of 900 to 1000 ms", f)
	}
	if kept := len(a.statsSamples[orders]); kept > int(statsPeriod/statsPollInterval)+1 {
		t.Errorf("%d samples are kept, want only those of the last statsPeriod", kept)
	}

	// The counters of router a have restarted, and router b is disconnected.
	b.connected = false
	at := began.Add(20 * statsPollInterval)
	a.addSamples(at, counts(4, 0), false)
	if f := h.statsOf([]view.ProcedureKey{orders}, false)[0]; f.Known {
		t.Errorf("statistics after a restart = %+v, want Known to be false", f)
	}
	a.addSamples(at.Add(statsPollInterval), counts(8, 2), false)
	if f := h.statsOf([]view.ProcedureKey{orders}, false)[0]; f.Calls != 2 || f.Errors != 1 {
		t.Errorf("statistics after the second sample = %+v, want 2 calls and 1 error", f)
	}

	// Samples of procedures that no page shows are dropped.
	a.addSamples(at.Add(statsPollInterval+2*statsPeriod), nil, false)
	if len(a.statsSamples) != 0 {
		t.Errorf("samples = %+v, want none", a.statsSamples)
	}
}

// Calls that a callee handled before polling began are not counted. A callee that appears later has all its calls counted.
func TestFiguresOfCallees(t *testing.T) {
	callee := func(session, calls, errors, timeouts uint64) v1alpha1.RouterCalleeFigures {
		return v1alpha1.RouterCalleeFigures{Session: session, Errors: errors, Timeouts: timeouts, Times: took(calls), Running: 1}
	}
	p := &peer{connected: true}
	h := &hub{peers: map[string]*peer{"a": p}}
	began := time.Now()
	p.addSamples(began, counts(900, 0), false) // a sample for the list of procedures, which lacks callee statistics
	p.addSamples(began.Add(2*time.Second), counts(1000, 0, callee(1, 1000, 10, 0)), true)
	if f := h.statsOf([]view.ProcedureKey{orders}, true)[0]; len(f.Callees) != 0 || f.Calls != 50 {
		t.Errorf("statistics after one sample of the callees = %+v, want 50 calls and no callees", f)
	}
	p.addSamples(began.Add(4*time.Second), counts(1100, 5, callee(1, 1080, 11, 1), callee(2, 20, 4, 0)), true)
	f := h.statsOf([]view.ProcedureKey{orders}, true)[0]
	if len(f.Callees) != 2 {
		t.Fatalf("statistics = %+v, want 2 callees", f)
	}
	if first, second := f.Callees[0], f.Callees[1]; first.Calls != 40 || first.Errors != 1 || second.Calls != 10 || second.Errors != 2 || second.Running != 1 {
		t.Errorf("callees = %+v, want 40 calls with 1 error, and 10 calls with 2 errors and 1 running", f.Callees)
	}
}

// Routers are polled only for visible procedures, and for callee statistics only if a page shows a single procedure.
func TestOnlyTheScreenIsCounted(t *testing.T) {
	mail := view.ProcedureKey{Realm: "shop", Match: v1alpha1.MatchExact, URI: "com.shop.mail"}
	h := &hub{pages: map[string]*page{
		"list":   {visibleContent: visibleContent{Procedures: []view.ProcedureKey{orders, mail}}},
		"one":    {visibleContent: visibleContent{Procedures: []view.ProcedureKey{orders}, Callees: true}},
		"hidden": {visibleContent: visibleContent{Hidden: true, Procedures: []view.ProcedureKey{{Realm: "shop", Match: v1alpha1.MatchExact, URI: "com.shop.other"}}}},
	}}
	list, single := h.registrationsToPoll(&peer{connected: true})
	if len(list) != 1 || len(single) != 1 || list[0] == single[0] {
		t.Errorf("registrationsToPoll() = %v, %v, want one different registration in each", list, single)
	}
}

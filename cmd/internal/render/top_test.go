package render

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// topSample returns a sample of one router with one callee.
func topSample(second int64, calls, short, errors uint64) *TopSample {
	return &TopSample{At: time.Unix(second, 0), CallStats: map[string]*v1alpha1.RouterFigures{"wamp-0": {
		Procedures: []v1alpha1.RouterProcedureFigures{{Sessions: []v1alpha1.RouterCalleeFigures{
			{Session: 7, Errors: errors, Times: v1alpha1.RouterTimes{Count: calls, Short: short}},
		}}},
	}}}
}

func TestTopAfterCountsBeginAnew(t *testing.T) {
	for name, c := range map[string]struct {
		before        *TopSample
		calls, errors float64
	}{
		"the same registration":          {topSample(0, 4, 1, 1), 6, 1},
		"fewer calls than before":        {topSample(0, 100, 0, 50), 10, 2},
		"fewer errors than before":       {topSample(0, 5, 0, 5), 10, 2},
		"fewer short calls than before":  {topSample(0, 5, 5, 0), 10, 2},
		"the router was not read before": {&TopSample{At: time.Unix(0, 0), Errors: map[string]string{"wamp-0": "timeout"}}, 0, 0},
	} {
		if got := NewTop(c.before, topSample(1, 10, 3, 2), nil).Callees[0]; got.Calls != c.calls || got.Errors != c.errors {
			t.Errorf("%s: %g calls and %g errors a second, want %g and %g", name, got.Calls, got.Errors, c.calls, c.errors)
		}
	}
}

func TestTopNamesOverload(t *testing.T) {
	figures := func(realm string, millis int64) *v1alpha1.RouterFigures {
		return &v1alpha1.RouterFigures{Procedures: []v1alpha1.RouterProcedureFigures{{
			Realm: realm, URI: "com.shop.resize", Match: v1alpha1.MatchExact,
			Backlog: 3, BacklogMillis: millis, RecentRefusals: 10, Remedy: "Add callees.",
		}}}
	}
	top := NewTop(topSample(0, 0, 0, 0), &TopSample{At: time.Unix(1, 0), CallStats: map[string]*v1alpha1.RouterFigures{
		"wamp-0": figures("shop", 1500), "wamp-1": figures("shop", 200), "wamp-2": figures("other", 9000),
	}}, nil)
	top.FilterRealm("shop")
	var out strings.Builder
	if err := top.Write(&out); err != nil {
		t.Fatal(err)
	}
	const want = "Notices: com.shop.resize in shop: callees are at their concurrency limit " +
		"The backlog has 6 calls, and the oldest has waited for 1.5s. The queue has refused 20 calls in the last minute. Add callees."
	if !strings.HasSuffix(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("got\n%s\nwant at its end: %s", &out, want)
	}
}

func TestTopFindsTheSlowCalleeInLinearTime(t *testing.T) {
	allocations := func(callees int) float64 {
		sessions := make([]v1alpha1.RouterCalleeFigures, callees)
		for i := range sessions {
			sessions[i].Times = v1alpha1.RouterTimes{Count: 1, Buckets: map[int]int64{0: 1}}
		}
		// The slow callee has the most calls, so it stands out only if its own calls are excluded from the baseline.
		sessions[1].Times = v1alpha1.RouterTimes{Count: 1000, Buckets: map[int]int64{8: 1000}}
		sample := topSample(1, 0, 0, 0)
		sample.CallStats["wamp-0"].Procedures[0].Sessions = sessions
		return testing.AllocsPerRun(1, func() {
			got := NewTop(topSample(0, 0, 0, 0), sample, nil).Callees
			if got[0].Note != "slow: 4 times as long as the others" || got[1].Note != "" {
				t.Errorf("the first notes are %q and %q, want only the first callee marked as 4 times as slow", got[0].Note, got[1].Note)
			}
		})
	}
	if few, many := allocations(20), allocations(200); many > 20*few {
		t.Errorf("20 callees take %v allocations, and 200 take %v; want at most 20 times as many", few, many)
	}
}

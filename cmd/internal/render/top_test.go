package render

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// topSample has one router with one callee.
func topSample(second int64, calls, short, errors uint64) *TopSample {
	return &TopSample{At: time.Unix(second, 0), Figures: map[string]*v1alpha1.RouterFigures{"wamp-0": {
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
		"the router was not read before": {&TopSample{At: time.Unix(0, 0), Trouble: map[string]string{"wamp-0": "timeout"}}, 0, 0},
	} {
		if got := NewTop(c.before, topSample(1, 10, 3, 2), nil).Callees[0]; got.Calls != c.calls || got.Errors != c.errors {
			t.Errorf("%s: %g calls and %g errors a second, want %g and %g", name, got.Calls, got.Errors, c.calls, c.errors)
		}
	}
}

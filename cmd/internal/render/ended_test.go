package render

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
)

func TestEndedCallsClaimOnlyWhatIsKnown(t *testing.T) {
	now := time.Now()
	lost := []view.CallGroup{{Cause: view.CauseLost, Last: now, Latest: []view.EndedCall{{TookSeconds: 0.25}}}}
	for _, c := range []struct {
		ended view.EndedCalls
		want  string
	}{
		{view.EndedCalls{Since: now.Add(-2 * time.Hour)}, "No such calls in the last hour."},
		{view.EndedCalls{Since: now.Add(-40 * time.Second)}, "No such calls in the last 40s. Earlier calls may be missing."},
		{view.EndedCalls{Since: now.Add(-40 * time.Second), Groups: lost}, "? ? - : The latest call took 250ms, and no router knows whether it reached a callee. Calls that ended more than 40s ago may be missing."},
	} {
		var out strings.Builder
		if err := NewEndedCalls(&c.ended, true, false, 0, nil, now).Write(&out); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(strings.Fields(out.String()), " "); !strings.Contains(got, c.want) {
			t.Errorf("the output is %q, want it to contain %q", got, c.want)
		}
	}
}

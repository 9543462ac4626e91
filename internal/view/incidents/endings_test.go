package incidents

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// Routers also ask an instance to reconnect when its token expires, so that alone does not show a stop.
func TestTakeOverNamesOnlyTheStopOfTheInstancesRouter(t *testing.T) {
	const (
		notReturned = "(the instance did not reconnect)"
		stopping    = "(its router was stopping, and the instance did not reconnect)"
	)
	began := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	orders := view.Subject{Realm: "realm1", Service: "orders"}
	stopped := Change{At: began, Kind: RouterStopped, Router: "r0", ID: "r0-a"}
	for name, test := range map[string]struct {
		before []Change
		want   string
	}{
		"its router stops":     {before: []Change{stopped}, want: stopping},
		"no router stops":      {want: notReturned},
		"another router stops": {before: []Change{{At: began, Kind: RouterStopped, Router: "r1", ID: "r1-a"}}, want: notReturned},
		"its router has restarted": {
			before: []Change{stopped, {At: began.Add(time.Second), Kind: RouterJoined, Router: "r0", ID: "r0-b"}},
			want:   notReturned,
		},
	} {
		history := &History{Router: "r2", Member: "r2-a", Changes: test.before}
		left := began.Add(10 * time.Second)
		history.Changes = append(history.Changes,
			Change{At: left, Kind: InstanceLeft, Subject: orders, Instance: "one", Router: "r0", ID: "1"},
			Change{At: left.Add(time.Second), Kind: ActiveInstanceChanged, Subject: orders, Instance: "two", From: "one", Cause: v1alpha1.CauseNotReturned},
		)
		if got := Merge([]*History{history})[0].Summary; !strings.Contains(got, test.want) {
			t.Errorf("%s: the summary is %q, want the cause %s", name, got, test.want)
		}
	}
}

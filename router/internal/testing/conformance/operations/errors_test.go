package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

func TestAllFiguresCountTheSameErrors(t *testing.T) {
	runShop(t, routertest.Config{}, "standbys: 0, hold: 0s", func(s *shop) {
		s.instance(0, "one", func(c *wamptest.Client, m *wamptest.Message) {
			if len(m.Args) < 2 {
				rejectsArguments(c, m)
			}
		})
		settled()
		s.caller.StartCall("orders.gte")
		settled()
		s.caller.StartCall("orders.get")
		s.caller.StartCall("orders.get", "orders.error.sold_out")
		request, _ := s.caller.StartOptions("orders.get", nil, nil, "never", "answered")
		s.caller.Cancel(request, map[string]any{"mode": "killnowait"})
		time.Sleep(2 * view.SeriesStep)

		chart := func(query string) (sum view.Tally) {
			for _, point := range decodeAdmin[view.Series](s.t, s.Cluster, 0, "/v1/series"+query).Points {
				sum.Calls += uint64(point.Calls)
				sum.Errors += uint64(point.Errors)
			}
			return sum
		}
		activity := decodeAdmin[v1alpha1.RouterActivity](s.t, s.Cluster, 0, "/v1/activity")
		for name, got := range map[string]view.Tally{
			"the figures":              view.TallyOf(decodeAdmin[v1alpha1.RouterFigures](s.t, s.Cluster, 0, "/v1/figures").Procedures[0].Outcomes),
			"the chart of the service": chart("?realm=realm1&service=orders"),
			"the chart of the router":  chart(""),
			"the router":               {Calls: activity.Calls, Errors: activity.Errors},
		} {
			if want := (view.Tally{Calls: 4, Errors: 3}); got != want {
				s.t.Errorf("%s: tally = %+v, want %+v", name, got, want)
			}
		}
	})
}

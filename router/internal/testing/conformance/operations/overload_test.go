package operations_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func (s *shop) expectOverloads(pattern string) {
	s.t.Helper()
	merged := view.MergeProblems(askAll[view.Problems](s, "/v1/problems"))
	s.expect("overloads", describeAll(view.OverloadNotices(merged.Overloads)), pattern)
}

func (s *shop) expectMetricBetween(name string, least, most float64) {
	s.t.Helper()
	if got := s.Metrics().Sum(name); got < least || got > most {
		s.t.Errorf("%s is %v, want %v to %v", name, got, least, most)
	}
}

func answersAfter(d time.Duration) func(*wamptest.Client, *wamptest.Message) {
	return func(c *wamptest.Client, m *wamptest.Message) { time.AfterFunc(d, func() { c.Yield(m) }) }
}

func TestBacklogIsANoticeAndNoProblem(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "standbys: 0, concurrency: 1", func(s *shop) {
		s.caller.StartCall("orders.get")
		time.Sleep(2 * time.Second)
		s.expectOverloads("") // A held call is no overload, because no callee is busy.

		s.instance(0, "a", answersAfter(4*time.Second))
		time.Sleep(500 * time.Millisecond)
		for _, caller := range []*wamptest.Client{s.caller, s.caller, s.Join(0)} {
			caller.StartCall("orders.get")
		}
		time.Sleep(500 * time.Millisecond)
		s.expectOverloads("")
		time.Sleep(2 * time.Second)
		s.expectOverloads(`Overloaded: Service .*orders in realm1 .* The backlog has 3 calls, and the oldest has waited for 2\.\d+s\. ` +
			`Raise concurrency .* Set queue.timeout .*`)
		s.expectProblems("")
		s.expectMetricBetween("procedure_backlog_age_seconds", 4, 6) // The value is the sum over two routers.
		figures := decodeAdmin[v1alpha1.RouterFigures](s.t, s.Cluster, 1, "/v1/figures").Procedures[0]
		if figures.Backlog != 2 || figures.BacklogMillis < 2000 || figures.Remedy == "" {
			s.t.Errorf("the figures lack the backlog: %+v", figures)
		}

		time.Sleep(14 * time.Second)
		s.expectOverloads("")
	})
}

// Calls that the queue refuses are reported as unmet demand. Five workers would be needed, but with a short queue the running
// and waiting calls show the need for only one.
func TestRefusedCallsAreReportedAsDemand(t *testing.T) {
	const fields = "invoke: roundrobin, enforcement: Override, standbys: 0, instanceConcurrency: 1, queue: {timeout: 100ms}"
	runShop(t, routertest.Config{Replicas: 2}, fields, func(s *shop) {
		s.instance(0, "a", answersAfter(490*time.Millisecond))
		for range 200 {
			s.caller.StartCall("orders.get")
			time.Sleep(100 * time.Millisecond)
		}
		s.expectOverloads(`Overloaded: .* The queue has refused 1[56]\d calls in the last minute\. ` +
			`Add callees, or raise instanceConcurrency if each can do more at once\.`)
		s.expectMetricBetween("procedure_calls_unmet", 4, 4)

		time.Sleep(62 * time.Second)
		s.expectOverloads("")
		s.expectMetricBetween("procedure_calls_unmet", 0, 0)
		s.expectMetricBetween("procedure_queue_refusals_total", 155, 165)
	})
}

func TestCallersThatGiveUpAreANotice(t *testing.T) {
	for name, giveUp := range map[string]func(*wamptest.Client, wamp.ID){
		"cancel": func(c *wamptest.Client, id wamp.ID) { _ = c.Send(&wamp.Message{Type: wamp.Cancel, Request: id}) },
		"leave":  func(c *wamptest.Client, _ wamp.ID) { c.Kill() },
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 2}, "standbys: 0, concurrency: 1, queue: {timeout: 2s}", func(s *shop) {
				s.instance(0, "a", answersAfter(500*time.Millisecond))
				for i := range 40 {
					caller := s.Join(i)
					id, _ := caller.StartOptions("orders.get", nil, nil)
					time.AfterFunc(time.Second, func() { giveUp(caller, id) })
					time.Sleep(100 * time.Millisecond)
				}
				s.expectOverloads(`Overloaded: .* Callers have given up [23]\d calls .* queue\.timeout .*`)
				s.expectProblems("")
				time.Sleep(3 * time.Second)
				s.expectOverloads("")
			})
		})
	}
}

func TestEveryBacklogHasItsMetric(t *testing.T) {
	t.Parallel()
	const procedures = view.MaxProblems + 1
	documents := routertest.OpenRealm
	for i := range procedures {
		documents += routertest.Procedure(fmt.Sprint("shop.get", i), "concurrency: 1")
	}
	routertest.Run(t, routertest.Config{Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		callee := c.Join(0)
		caller := c.Join(0)
		for i := range procedures {
			uri := fmt.Sprint("shop.get", i)
			if _, err := callee.Register(uri, nil, func(*wamptest.Message) {}); err != nil {
				t.Fatal(err)
			}
			caller.StartCall(uri)
			caller.StartCall(uri)
		}
		time.Sleep(time.Second)
		metrics := c.Metrics()
		for i := range procedures {
			if metrics.Sum("procedure_backlog_age_seconds", fmt.Sprintf(`"shop.get%d"`, i)) == 0 {
				t.Errorf("the backlog of shop.get%d has no age", i)
			}
		}
	})
}

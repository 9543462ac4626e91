package operations_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	blueAndGreen = "invoke: roundrobin, enforcement: Override, standbys: 0, traffic: [{instances: green, percent: 0}]"
	polls        = 40
)

// pollRefused calls one worker once a second, and expects a refusal each time.
func (s *shop) pollRefused(worker *wamptest.Client) {
	s.t.Helper()
	for range polls {
		_, answer := s.caller.StartOptions("orders.get", map[string]any{wampext.CalleeOption: uint64(worker.ID)}, nil)
		s.expect("the answer", wamptest.Receive(s.t, answer).URI, wamp.ErrNoAvailableCallee)
		time.Sleep(time.Second)
	}
}

func TestCallsOfDrainedOrDepartedWorkersAreListedButNoProblem(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, blueAndGreen, func(s *shop) {
		s.instance(0, "blue", answers)
		drained := s.instance(0, "green", answers)
		departed := s.instance(0, "old", answers)
		stop(departed)
		began := settled()
		for _, worker := range []*wamptest.Client{drained, departed} {
			s.pollRefused(worker)
			s.expectProblems("")
		}
		s.expectIncidents(began, "")

		ended := s.ended()
		if len(ended.Groups) != 1 || ended.Groups[0].Count != 2*polls || ended.Totals[view.CauseNoCallee] != 2*polls {
			t.Errorf("the list of failed calls is %+v, want %d calls", ended, 2*polls)
		}
		s.expect("the metric", fmt.Sprint(s.Metrics().Sum("procedure_calls_total")), fmt.Sprint(2*polls))
		if !strings.Contains(s.log.String(), "call failed") {
			t.Error("the log has no failed call")
		}
	})
}

func TestOtherRefusalsOfAddressedCallsAreAProblem(t *testing.T) {
	for name, handle := range map[string]func(*wamptest.Client, *wamptest.Message){
		"the worker is full":  hangs,
		"the worker declines": func(c *wamptest.Client, m *wamptest.Message) { c.Fail(m, wamp.ErrUnavailable) },
	} {
		t.Run(name, func(t *testing.T) {
			runShop(t, routertest.Config{Replicas: 2}, blueAndGreen+", concurrency: 1, queue: {timeout: 100ms}", func(s *shop) {
				worker := s.instance(0, "blue", handle)
				for range polls {
					s.caller.StartOptions("orders.get", map[string]any{wampext.CalleeOption: uint64(worker.ID)}, nil)
					time.Sleep(time.Second)
				}
				s.expectProblems(`Calls(Unserved|Fail): .*`)
			})
		})
	}
}

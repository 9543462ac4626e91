package operations_test

import (
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

func TestUnansweredCallsThatKeepPlacesAreANotice(t *testing.T) {
	runShop(t, routertest.Config{Replicas: 2}, "invoke: roundrobin, concurrency: 2, queue: {}", func(s *shop) {
		expectNotices := func(pattern string) {
			s.t.Helper()
			merged := view.MergeProblems(askAll[view.Problems](s, "/v1/problems"))
			s.expect("notices", describeAll(view.AbandonedCallNotices(merged.AbandonedCalls)), pattern)
		}
		abandon := func() {
			request, _ := s.caller.StartOptions("orders.get", nil, nil)
			time.Sleep(100 * time.Millisecond)
			s.caller.Cancel(request, map[string]any{"mode": "skip"})
		}
		first := s.instance(0, "a", hangs)
		abandon()
		abandon()
		s.instance(1, "b", answersAfter(15*time.Second))
		abandon()
		s.caller.StartCall("orders.get") // The notice must not name a long call whose caller still waits.
		time.Sleep(5 * time.Second)
		expectNotices("")
		time.Sleep(7 * time.Second)
		expectNotices(`CallsUnanswered: orders.get in realm1: .* not answered 3 calls .* ended 12s ago, at "a" \(session \d+\)\. Restart .*`)
		s.expectProblems("")
		time.Sleep(5 * time.Second)
		expectNotices(`.* not answered 2 calls .*`)
		first.Kill()
		time.Sleep(time.Second)
		expectNotices("")
	})
}

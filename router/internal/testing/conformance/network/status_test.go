package network_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

func ask[T any](w *world, router int, path string) *T {
	answer := new(T)
	must(w.t, json.Unmarshal([]byte(w.Admin(router, path)), answer))
	return answer
}

// relayOf returns the router that relays a link, or "".
func (w *world) relayOf(a, b int) string {
	for _, link := range ask[v1alpha1.RouterLinks](w, a, "/v1/links").Links {
		if link.Up && link.Replica == fmt.Sprint("r", b) {
			return link.Via
		}
	}
	return ""
}

func (w *world) problems() *view.Problems {
	answers := map[string]*view.Problems{}
	for _, router := range w.Running() {
		answers[fmt.Sprint("r", router)] = ask[view.Problems](w, router, "/v1/problems")
	}
	return view.MergeProblems(answers)
}

// expectNotices checks that the notices about links, joined with newlines, match a regular expression.
func (w *world) expectNotices(pattern string) {
	w.t.Helper()
	var lines []string
	for _, notice := range view.LinkNotices(w.problems().Links, time.Now()) {
		lines = append(lines, notice.Title()+": "+notice.Text)
	}
	got := strings.Join(lines, "\n")
	if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		w.t.Errorf("the notices are %q, want %q", got, pattern)
	}
}

func TestBreaksAreNamed(t *testing.T) {
	setup{routers: 3}.run(t, func(w *world) {
		w.instance(2)
		w.instance(2)
		for range 6 {
			time.Sleep(3 * time.Second)
			w.reset(0, 1)
		}
		time.Sleep(view.SeriesStep + time.Second)
		w.expectNotices("The link between r0 and r1 broke 6 times: The last time, a connection was reset .*")
		if problems := w.problems().Problems; len(problems) > 0 {
			w.t.Errorf("status --check would fail with %+v", problems)
		}
		metrics := w.Metrics(0)
		for series, want := range map[string]float64{
			`link_breaks_total{peer="r1"}`:                   6,
			`link_breaks_total{peer="r2"}`:                   0,
			`link_last_break_info{peer="r1",reason="Reset"}`: 1,
		} {
			if got, exists := metrics[series]; !exists || got != want {
				w.t.Errorf("%s is %v (exists: %t), want %v", series, got, exists, want)
			}
		}
		found := incidents.Merge([]*incidents.History{ask[incidents.History](w, 0, "/v1/history"), ask[incidents.History](w, 1, "/v1/history")})
		if len(found) == 0 || found[0].Summary != "the link between r0 and r1 broke 6 times (last: a connection was reset or closed)" {
			w.t.Errorf("the incidents are %+v, want the 6 breaks of the link between r0 and r1 first", found)
		}

		w.connections(0, 1)[1].StopOutbound()
		time.Sleep(mendedWithin)
		w.expectNotices("The link between r0 and r1 broke 7 times: The last time, one of its two connections .*")
	})
}

func TestRoutersThatEndAreNoBreaks(t *testing.T) {
	setup{routers: 3}.run(t, func(w *world) {
		for router := range w.Size() {
			w.Restart(router)
			w.expectNotices("")
		}
		w.Kill(1)
		w.Start(1)
		time.Sleep(15 * time.Second)
		w.expectNotices("")
	})
}

func TestPlannedStopOfARelayIsNoBreak(t *testing.T) {
	setup{routers: 3}.run(t, func(w *world) {
		awaitRelay := func() {
			time.Sleep(15 * time.Second)
			w.Eventually("the link is relayed", func() bool { return w.relayOf(0, 1) == "r2" })
		}
		w.Net.Split([]string{w.IP(0)}, []string{w.IP(1)})
		awaitRelay()
		w.Restart(2)
		awaitRelay()
		w.expectNotices("The link between r0 and r1 broke 1 time: .*")

		w.Kill(2)
		w.Start(2)
		awaitRelay()
		w.expectNotices("The link between r0 and r1 broke 2 times: .*")
	})
}

// A link with a round trip of 900 ms is reported as slow. With that delay, no router can confirm that it is in the majority,
// although all links stay up.
func TestLongDelayIsNamed(t *testing.T) {
	setup{routers: 2, majority: true}.run(t, func(w *world) {
		w.setPaths(0, 1, memnet.Path{Delay: 450 * time.Millisecond})
		time.Sleep(14 * time.Second)
		w.expectNotices("The link between r0 and r1 is slow: .*")
	})
}

package network_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

func ask[T any](c *testCluster, router int, path string) *T {
	answer := new(T)
	must.Succeed(c.t, json.Unmarshal([]byte(c.Admin(router, path)), answer))
	return answer
}

// relayOf returns the router that relays a link, or "".
func (c *testCluster) relayOf(a, b int) string {
	for _, link := range ask[v1alpha1.RouterLinks](c, a, "/v1/links").Links {
		if link.Up && link.Replica == fmt.Sprint("r", b) {
			return link.Via
		}
	}
	return ""
}

func (c *testCluster) problems() *view.Problems {
	answers := map[string]*view.Problems{}
	for _, router := range c.Running() {
		answers[fmt.Sprint("r", router)] = ask[view.Problems](c, router, "/v1/problems")
	}
	return view.MergeProblems(answers)
}

// expectNotices checks that the notices about links, joined with newlines, match a regular expression.
func (c *testCluster) expectNotices(pattern string) {
	c.t.Helper()
	var lines []string
	for _, notice := range view.LinkNotices(c.problems().Links, time.Now()) {
		lines = append(lines, notice.Title()+": "+notice.Text)
	}
	got := strings.Join(lines, "\n")
	if !regexp.MustCompile("^" + pattern + "$").MatchString(got) {
		c.t.Errorf("the notices are %q, want %q", got, pattern)
	}
}

func TestBreaksAreNamed(t *testing.T) {
	setup{routers: 3}.run(t, func(c *testCluster) {
		c.instance(2)
		c.instance(2)
		for range 6 {
			time.Sleep(3 * time.Second)
			c.reset(0, 1)
		}
		time.Sleep(view.SeriesStep + time.Second)
		c.expectNotices("The link between r0 and r1 broke 6 times: The last time, a connection was reset .*")
		if problems := c.problems().Problems; len(problems) > 0 {
			c.t.Errorf("status --check would fail with %+v", problems)
		}
		metrics := c.Metrics(0)
		for series, want := range map[string]float64{
			`link_breaks_total{peer="r1"}`:                   6,
			`link_breaks_total{peer="r2"}`:                   0,
			`link_last_break_info{peer="r1",reason="Reset"}`: 1,
		} {
			if got, exists := metrics[series]; !exists || got != want {
				c.t.Errorf("%s is %v (exists: %t), want %v", series, got, exists, want)
			}
		}
		found := incidents.Merge([]*incidents.History{ask[incidents.History](c, 0, "/v1/history"), ask[incidents.History](c, 1, "/v1/history")})
		if len(found) == 0 || found[0].Summary != "the link between r0 and r1 broke 6 times (last: a connection was reset or closed)" {
			c.t.Errorf("the incidents are %+v, want the 6 breaks of the link between r0 and r1 first", found)
		}

		c.connections(0, 1)[1].StopOutbound()
		time.Sleep(repairedWithin)
		c.expectNotices("The link between r0 and r1 broke 7 times: The last time, one of its two connections .*")
	})
}

func TestRoutersThatEndAreNoBreaks(t *testing.T) {
	setup{routers: 3}.run(t, func(c *testCluster) {
		for router := range c.Size() {
			c.Restart(router)
			c.expectNotices("")
		}
		c.Kill(1)
		c.Start(1)
		time.Sleep(15 * time.Second)
		c.expectNotices("")
	})
}

func TestPlannedStopOfARelayIsNoBreak(t *testing.T) {
	setup{routers: 3}.run(t, func(c *testCluster) {
		awaitRelay := func() {
			time.Sleep(15 * time.Second)
			c.Eventually("the link is relayed", func() bool { return c.relayOf(0, 1) == "r2" })
		}
		c.Net.Split([]string{c.IP(0)}, []string{c.IP(1)})
		awaitRelay()
		c.Restart(2)
		awaitRelay()
		c.expectNotices("The link between r0 and r1 broke 1 time: .*")

		c.Kill(2)
		c.Start(2)
		awaitRelay()
		c.expectNotices("The link between r0 and r1 broke 2 times: .*")
	})
}

// A link with a round trip of 900 ms is reported as slow. With that delay, no router can confirm that it is in the majority,
// although all links stay up.
func TestLongDelayIsNamed(t *testing.T) {
	setup{routers: 2, majority: true}.run(t, func(c *testCluster) {
		c.setPaths(0, 1, memnet.Path{Delay: 450 * time.Millisecond})
		time.Sleep(14 * time.Second)
		c.expectNotices("The link between r0 and r1 is slow: .*")
	})
}

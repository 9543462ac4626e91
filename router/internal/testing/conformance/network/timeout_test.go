package network_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// withLinkTimeout returns three routers with a linkTimeout.
func withLinkTimeout(t *testing.T, timeout time.Duration) setup {
	return setup{seed: testrun.Seed(t), routers: 3, configure: func(_ int, c *v1alpha1.RouterClusterConfiguration) {
		c.LinkTimeout = &metav1.Duration{Duration: timeout}
	}}
}

// device adds a session with a testament on the topic offline.
func (c *testCluster) device(router int) {
	_, err := c.Join(router).Call("wamp.session.add_testament", "offline", []any{}, map[string]any{})
	must.Succeed(c.t, err)
}

func TestLinkTimeoutRidesOutAnOutage(t *testing.T) {
	withLinkTimeout(t, 4*time.Second).withEachPolicy(t, func(c *testCluster) {
		c.instance(0)
		c.instance(2)
		c.device(0)
		caller := c.Join(1)
		testaments := caller.Listen("offline", nil)
		before, err := caller.Call("app.do")
		must.Succeed(c.t, err)
		l := c.newLoad()
		for range 3 {
			c.Split(0)
			l.sendFor(1500 * time.Millisecond)
			call := caller.StartCall("app.do")
			c.Heal()
			l.sendFor(3 * time.Second)
			result, err := caller.Await(call)
			must.Succeed(c.t, err)
			if !slices.Equal(result.Args, before.Args) {
				c.t.Fatalf("instance and term changed from %v to %v", before.Args, result.Args)
			}
		}
		c.expectNoLoss(l, time.Second)
		if len(testaments) > 0 || c.breaks() > 0 {
			c.t.Errorf("the outage caused %d testaments and %v link breaks, want none", len(testaments), c.breaks())
		}
	})
}

// linkTimeout delays a take-over only if a router goes silent, and not if its connections are reset. The test also waits for the
// router to leave the member list, because the operator then removes it from the Service.
func TestLinkTimeoutDelaysOnlySilentLosses(t *testing.T) {
	for _, timeout := range []time.Duration{v1alpha1.DefaultLinkTimeout, 2 * time.Second, v1alpha1.MaxLinkTimeout} {
		for _, silent := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v silent=%t", timeout, silent), func(t *testing.T) {
				withLinkTimeout(t, timeout).run(t, func(c *testCluster) {
					c.instance(0)
					c.instance(2)
					caller := c.Join(1)
					time.Sleep(3 * time.Second)
					due := time.Now()
					if silent {
						c.PowerOff(0)
						due = due.Add(timeout)
					} else {
						c.Kill(0)
					}
					c.Eventually("r0 is lost", func() bool { return !slices.Contains(c.Router(1).State().Members, "r0") })
					_, err := caller.Call("app.do")
					must.Succeed(c.t, err)
					if late := time.Since(due); late.Abs() > 200*time.Millisecond {
						c.t.Errorf("the standby answered %v after the expected time", late)
					}
				})
			})
		}
	}
}

// A testament that is published twice because of a split has the same publication ID both times. The other routers publish it when
// they lose the session's router. That router publishes it again when it ends the session, because its own subscribers have not
// received it.
func TestTestamentOfARouterThatReturnsKeepsItsPublicationID(t *testing.T) {
	setup{routers: 3}.withEachPolicy(t, func(c *testCluster) {
		c.device(0)
		near := c.Join(0).Listen("offline", nil)
		far := c.Join(1).Listen("offline", nil)
		c.Split(0)
		first := wamptest.Receive(c.t, far)
		c.Heal()
		later := []*wamptest.Message{wamptest.Receive(c.t, near)}
		time.Sleep(time.Second)
		if len(far) > 0 { // The remote subscriber gets no second event if the session ended before its link was back.
			later = append(later, <-far)
		}
		for _, got := range later {
			if got.Publication != first.Publication {
				c.t.Errorf("the repeated testament has publication ID %d, want %d", got.Publication, first.Publication)
			}
		}
	})
}

package network_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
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
func (w *world) device(router int) {
	_, err := w.Join(router).Call("wamp.session.add_testament", "offline", []any{}, map[string]any{})
	must(w.t, err)
}

func TestLinkTimeoutRidesOutAnOutage(t *testing.T) {
	withLinkTimeout(t, 4*time.Second).withEachPolicy(t, func(w *world) {
		w.instance(0)
		w.instance(2)
		w.device(0)
		caller := w.Join(1)
		testaments := caller.Listen("offline", nil)
		before, err := caller.Call("app.do")
		must(w.t, err)
		l := w.newLoad()
		for range 3 {
			w.Split(0)
			l.sendFor(1500 * time.Millisecond)
			call := caller.StartCall("app.do")
			w.Heal()
			l.sendFor(3 * time.Second)
			result, err := caller.Await(call)
			must(w.t, err)
			if !slices.Equal(result.Args, before.Args) {
				w.t.Fatalf("instance and term changed from %v to %v", before.Args, result.Args)
			}
		}
		w.expectNoLoss(l, time.Second)
		if len(testaments) > 0 || w.breaks() > 0 {
			w.t.Errorf("the outage caused %d testaments and %v link breaks, want none", len(testaments), w.breaks())
		}
	})
}

// linkTimeout delays a take-over only if a router goes silent, and not if its connections are reset. The test also waits for the
// router to leave the member list, because the operator then removes it from the Service.
func TestLinkTimeoutDelaysOnlySilentLosses(t *testing.T) {
	for _, timeout := range []time.Duration{v1alpha1.DefaultLinkTimeout, 2 * time.Second, v1alpha1.MaxLinkTimeout} {
		for _, silent := range []bool{false, true} {
			t.Run(fmt.Sprintf("%v silent=%t", timeout, silent), func(t *testing.T) {
				withLinkTimeout(t, timeout).run(t, func(w *world) {
					w.instance(0)
					w.instance(2)
					caller := w.Join(1)
					time.Sleep(3 * time.Second)
					due := time.Now()
					if silent {
						w.PowerOff(0)
						due = due.Add(timeout)
					} else {
						w.Kill(0)
					}
					w.Eventually("r0 is lost", func() bool { return !slices.Contains(w.Router(1).State().Members, "r0") })
					_, err := caller.Call("app.do")
					must(w.t, err)
					if late := time.Since(due); late.Abs() > 200*time.Millisecond {
						w.t.Errorf("the standby answered %v after the expected time", late)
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
	setup{routers: 3}.withEachPolicy(t, func(w *world) {
		w.device(0)
		near := w.Join(0).Listen("offline", nil)
		far := w.Join(1).Listen("offline", nil)
		w.Split(0)
		first := wamptest.Receive(w.t, far)
		w.Heal()
		later := []*wamptest.Message{wamptest.Receive(w.t, near)}
		time.Sleep(time.Second)
		if len(far) > 0 { // The remote subscriber gets no second event if the session ended before its link was back.
			later = append(later, <-far)
		}
		for _, got := range later {
			if got.Publication != first.Publication {
				w.t.Errorf("the repeated testament has publication ID %d, want %d", got.Publication, first.Publication)
			}
		}
	})
}

package failover_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// wampy holds the details by which a router knows the HELLO of wampy.js.
var wampy = map[string]any{"agent": "Wampy.js v8.0.2"}

func hasEnded(c *wamptest.Client) bool {
	select {
	case <-c.Done():
		return true
	default:
		return false
	}
}

// A library that registers only when its session begins must get the registration or lose the session, whenever its REGISTER
// arrives, and however soon the majority returns.
func TestCalleeHasItsRegistrationOrLosesItsSessionAfterALossOfTheMajority(t *testing.T) {
	t.Parallel()
	const arrivalInterval = 100 * time.Millisecond
	for _, outage := range []time.Duration{time.Second, 2200 * time.Millisecond, 4 * time.Second, 15 * time.Second} {
		t.Run(outage.String(), func(t *testing.T) {
			routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
				c.Pause(1)
				c.Pause(2)
				var callees []*wamptest.Client
				for i := range int(outage / arrivalInterval) {
					callee := c.Join(0)
					callee.StartRegister(fmt.Sprint("com.example.p", i), map[string]any{"invoke": "roundrobin"}, func(m *wamptest.Message) { callee.Yield(m) })
					callees = append(callees, callee)
					time.Sleep(arrivalInterval)
				}
				c.Resume(1)
				c.Resume(2)
				time.Sleep(10 * time.Second)
				caller := c.Join(1)
				for i, callee := range callees {
					if hasEnded(callee) {
						continue
					}
					if _, err := caller.Call(fmt.Sprint("com.example.p", i)); err != nil {
						t.Errorf("the callee that registered %v into the outage is connected, but its call failed: %v", time.Duration(i)*arrivalInterval, err)
					}
				}
			})
		})
	}
}

// wampy.js would not repeat a failed REGISTER in its next session, so neither an error nor a disconnection may end the request.
func TestRegisterOfWampyWaitsForTheMajority(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		startFreezable(t, c, 1, "majority")
		c.Split(0)
		callee := c.JoinWith(0, wampy)
		reply := callee.StartRegister("com.example.wampy", nil, func(m *wamptest.Message) { callee.Yield(m) })
		time.Sleep(time.Minute)
		if _, err := callee.Call(suite.URI); wamptest.URI(err) != wamp.ErrUnavailable {
			t.Errorf("call in the minority: got error %v, want %v", err, wamp.ErrUnavailable)
		}
		time.Sleep(5 * time.Second)
		if len(reply) > 0 || hasEnded(callee) {
			t.Fatalf("in the minority, the REGISTER got %d answers and the session ended: %t; want it to wait", len(reply), hasEnded(callee))
		}
		c.Heal()
		c.Settle()
		_, err := callee.Await(reply)
		must.Succeed(t, err)
		_, err = c.Join(2).Call("com.example.wampy")
		must.Succeed(t, err)
	})
}

// The connections end at all moments between two repetitions of a waiting REGISTER, and at the return of the majority.
func TestWaitingRegisterOfWampyEndsWithItsSession(t *testing.T) {
	t.Parallel()
	routertest.Run(t, routertest.Config{Replicas: 3}, func(t *testing.T, c *routertest.Cluster) {
		c.Split(0)
		var callees []*wamptest.Client
		for i := range 100 {
			callee := c.JoinWith(0, wampy)
			callee.StartRegister(fmt.Sprint("com.example.p", i), nil, nil)
			callees = append(callees, callee)
		}
		time.Sleep(5 * time.Second)
		c.Heal()
		for _, callee := range callees {
			callee.Kill()
			time.Sleep(30 * time.Millisecond)
		}
		c.Settle()
		time.Sleep(5 * time.Second)
		if state := c.Admin(0, "/v1/state"); strings.Contains(state, "com.example.p") {
			t.Errorf("the router lists a procedure of a session that has ended: %s", state)
		}
	})
}

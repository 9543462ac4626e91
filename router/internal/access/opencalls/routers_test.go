package opencalls

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// crowdSchedules return the crowds of a cluster. perSecond is the number of clients that the procedure admits in a second.
var crowdSchedules = map[string]func(routers, perSecond int) []crowd{
	"together": func(routers, perSecond int) []crowd { return crowdsAt(routers, 30*perSecond/routers, 0, 0) },
	// Each router starts while the queues of the earlier ones are still long.
	"overlapping": func(routers, perSecond int) []crowd {
		return crowdsAt(routers, perSecond+30*perSecond/routers, 0, time.Second+10*time.Second/time.Duration(routers))
	},
	// Each router learns the procedure's speed alone, as in a rollout. Then all need it at once.
	"alone, then together": func(routers, perSecond int) []crowd {
		const apart = 5 * time.Second
		return append(crowdsAt(routers, 4*perSecond, 0, apart), crowdsAt(routers, 30*perSecond/routers, time.Duration(routers)*apart, 0)...)
	},
}

// crowdsAt returns one crowd for each router. The first comes at the given time, and the others at intervals.
func crowdsAt(routers, size int, first, interval time.Duration) (crowds []crowd) {
	for router := range routers {
		crowds = append(crowds, crowd{router: router, size: size, at: first + time.Duration(router)*interval})
	}
	return crowds
}

func TestNoLogInTimesOutAtAHealthyProcedureHoweverManyRoutersCallIt(t *testing.T) {
	procedures := []scenario{
		{workers: 1, speed: speed{name: "one worker", from: 25 * ms, to: 25 * ms}},
		{workers: 1, speed: speed{name: "one uneven worker", from: ms, to: 49 * ms}},
		{workers: 8, speed: speed{name: "eight workers", from: 100 * ms, to: 300 * ms}},
		{workers: 20, speed: speed{name: "twenty slow workers", from: 450 * ms, to: 550 * ms}},
	}
	const perSecond = 40
	for _, routers := range testrun.ByLevel([]int{3}, []int{3, 9}, []int{2, 3, 5, 9, 25, 50}) {
		for name, schedule := range crowdSchedules {
			for _, s := range procedures {
				t.Run(fmt.Sprintf("%d routers,%s,%s", routers, name, s.speed.name), func(t *testing.T) {
					t.Parallel()
					s.seed = testrun.Seed(t)
					s.otherRouters = routers - 1
					s.crowds = schedule(routers, perSecond)
					s.deadline = time.Hour
					o := simulate(t, s)
					if refused := len(o.attempts) - o.healthy; refused > 0 || o.admitted != o.healthy {
						t.Errorf("%d attempts of %d clients were refused, want none", refused, o.healthy)
					}
					if last, most := o.lastAdmission(), fastestEnd(s.crowds, perSecond)*5/4+callTimeout; last > most {
						t.Errorf("the last client was admitted after %v, want at most %v", last, most)
					}
				})
			}
		}
	}
}

// fastestEnd returns when a procedure that never idles has admitted the crowds, which must be sorted by their arrival.
func fastestEnd(crowds []crowd, perSecond int) (end time.Duration) {
	for _, c := range crowds {
		end = max(end, c.at) + time.Duration(c.size)*time.Second/time.Duration(perSecond)
	}
	return end
}

// Slow refusals look like a queue that other routers have filled, and must not shut healthy clients out.
func TestHealthyClientsAmongSlowRefusalsAtThreeRouters(t *testing.T) {
	for _, refusal := range []time.Duration{1500 * ms, 4500 * ms} {
		s := scenario{
			otherRouters: 2, speed: fast, failing: 300, refusal: refusal, every: 100 * ms, failingAt: time.Second,
			lasts: 45 * time.Second, deadline: 5 * time.Minute,
		}
		for _, a := range simulate(t, s).attempts {
			if !a.admitted || a.arrived > 30*time.Second && a.waited > callTimeout {
				t.Fatalf("a login ended as %+v, want it admitted, and to wait no longer than a call may take once the routers have adapted: %v", a, s)
			}
		}
	}
}

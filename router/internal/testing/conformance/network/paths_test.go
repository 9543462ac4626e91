package network_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/memnet"
)

func TestDeadConnectionOfARelayedLink(t *testing.T) {
	setup{routers: 3, encrypted: true}.run(t, func(w *world) {
		w.Net.Split([]string{w.IP(0)}, []string{w.IP(1)})
		w.Eventually("the link is relayed", func() bool { return w.relayOf(0, 1) == "r2" })
		l := w.newLoad()
		w.connections(2, 1)[1].StopOutbound()
		l.sendFor(mendedWithin)
		w.expectAnswers(l)
		w.expectService()
	})
}

// A standby takes over from an instance whose node has a wrong MTU. Only the link to the caller's router carries large messages. The
// other link still works, but must not keep the instance active.
func TestStandbyTakesOverFromANodeWithAWrongMTU(t *testing.T) {
	for broken := range 3 {
		t.Run(fmt.Sprint("r", broken), func(t *testing.T) {
			setup{routers: 3, encrypted: broken != 1}.withEachPolicy(t, func(w *world) {
				calling := (broken + 1) % 3
				standby := (broken + 2) % 3
				w.instance(broken)
				w.instance(standby)
				caller := w.Join(calling)
				time.Sleep(3 * time.Second)
				w.setPaths(broken, calling, memnet.Path{MTU: 1400})
				w.setPaths(broken, standby, memnet.Path{MTU: 1400})
				caller.StartCall("app.do", large)
				time.Sleep(15 * time.Second)
				for range 10 {
					began := time.Now()
					result, err := caller.Call("app.do", large)
					must(w.t, err)
					if result.Args[0] != fmt.Sprint("r", standby) || time.Since(began) > time.Second {
						w.t.Fatalf("%v answered after %v, want r%d within 1 s", result.Args[0], time.Since(began), standby)
					}
					time.Sleep(time.Second)
				}
				w.expectNotices(`(?s:.*) Check the MTU (?s:.*)`)
			})
		})
	}
}

// The cluster recovers if a wrong MTU stalls only the control connection of an idle link. That connection drops a large list of
// registrations, which each new link would send again.
func TestWrongMTUStopsOnlyTheControlConnection(t *testing.T) {
	setup{routers: 3}.run(t, func(w *world) {
		time.Sleep(15 * time.Second)
		w.setPaths(0, 1, memnet.Path{MTU: 1400})
		w.Join(0).StartRegister(strings.Repeat("long", 500), nil, nil)
		time.Sleep(mendedWithin)
		w.expectService()
	})
}

func TestBacklogOnANarrowPathBreaksNoLink(t *testing.T) {
	setup{routers: 2, encrypted: true}.run(t, func(w *world) {
		l := w.newLoad()
		w.setPaths(0, 1, memnet.Path{BytesPerSecond: 100_000})
		l.calls = append(l.calls, l.callers[0].StartCall(l.prefix+"1", strings.Repeat("x", 1_500_000)))
		time.Sleep(14 * time.Second)
		w.expectNotices("The link between r0 and r1 is slow: .*")
		w.expectNoLoss(l, 20*time.Second)
		w.expectNotices("")
	})
}

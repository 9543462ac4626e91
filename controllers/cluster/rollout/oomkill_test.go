package rollout

import (
	"math"
	"testing"
	"time"
)

// Each row starts from an update in which demo-2 has the new template with a memory limit of 100, and was OOM-killed. The
// older pods demo-0 and demo-1 are ready and have a limit of 200.
func TestDecideAfterAnOOMKill(t *testing.T) {
	const kill = "OOM-killed."
	began := time.Unix(1e9, 0)
	for _, test := range []struct {
		name string
		// old changes both outdated pods, and view is applied after it.
		old  func(*Pod)
		view func(*View)
		// stops is the pod that is stopped next, or "" if the update waits because of the kill.
		stops string
	}{
		{name: "keeps routers with a higher limit"},
		{name: "keeps routers without a limit", old: func(p *Pod) { p.MemoryLimit = math.MaxInt64 }},
		{name: "keeps routers with the same limit", old: func(p *Pod) { p.MemoryLimit = 100 }},
		{name: "keeps routers that were killed under a higher limit", old: func(p *Pod) { p.OOMKill = kill }},
		{name: "keeps routers that are in a minority", old: func(p *Pod) { p.Ready = false }},
		{name: "keeps routers that are restarting", old: func(p *Pod) {
			p.Ready = false
			p.Running = false
		}},
		{name: "keeps all ready routers if one has survived the same limit", old: func(p *Pod) { p.MemoryLimit = 100 },
			view: func(v *View) { v.Pods[1].OOMKill = kill }},
		{name: "names the kill while the new router restarts", view: func(v *View) { v.Pods[2].Ready = false }},
		{name: "raises a limit", old: func(p *Pod) { p.MemoryLimit = 50 }, stops: "demo-1"},
		{name: "raises the limit of one router and skips another", view: func(v *View) { v.Pods[0].MemoryLimit = 50 }, stops: "demo-0"},
		{name: "stops no ready router while a kept one restarts", view: func(v *View) {
			v.Pods[0].MemoryLimit = 50
			v.Pods[1].Ready = false
		}},
		{name: "replaces routers that were all killed under the same limit", stops: "demo-1", old: func(p *Pod) {
			p.MemoryLimit = 100
			p.OOMKill = kill
		}},
		{name: "replaces a router that keeps crashing", stops: "demo-0", view: func(v *View) {
			v.Pods[0].Ready = false
			v.Pods[0].Problem = "the router keeps crashing."
		}},
		{name: "replaces a pod whose router has never run", stops: "demo-0", view: func(v *View) {
			v.Pods[0].Ready = false
			v.Pods[0].Running = false
			v.Pods[0].HasRun = false
		}},
		{name: "replaces unready routers in a long outage", stops: "demo-1", old: func(p *Pod) { p.Ready = false }, view: func(v *View) {
			v.Pods[2].Ready = false
			v.Majority = true
			v.LongOutage = true
		}},
		{name: "reverts to a template with an earlier kill", old: func(p *Pod) { p.Created = began.Add(time.Hour) }, stops: "demo-1"},
		{name: "repairs the placement", old: func(p *Pod) { p.Revision = "new" }, stops: "demo-1"},
		{name: "goes on if forced", view: func(v *View) { v.Forced = true }, stops: "demo-1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			v := outdatedRouters(3, nil)
			killed := &v.Pods[2]
			killed.Outdated = false
			killed.Revision = "new"
			killed.Created = began.Add(time.Minute)
			killed.MemoryLimit = 100
			killed.OOMKill = kill
			for i := range 2 {
				p := &v.Pods[i]
				p.HasRun = true
				p.Created = began
				p.MemoryLimit = 200
				if test.old != nil {
					test.old(p)
				}
			}
			if test.view != nil {
				test.view(&v)
			}

			d := Decide(v)
			if test.stops == "" && (d.Action != ActionWait || d.Reason != ReasonRouterBroken || !d.NeedsUser) {
				t.Errorf("decide = %+v, want a wait for the user with the reason RouterBroken", d)
			}
			if test.stops != "" && (d.Action == ActionWait || d.Pod != test.stops) {
				t.Errorf("decide = %+v, want to stop %s", d, test.stops)
			}
		})
	}
}

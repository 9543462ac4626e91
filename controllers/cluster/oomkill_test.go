package cluster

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
		old  func(*rolloutPod)
		view func(*rolloutView)
		// stops is the pod that is stopped next, or "" if the update waits because of the kill.
		stops string
	}{
		{name: "keeps routers with a higher limit"},
		{name: "keeps routers without a limit", old: func(p *rolloutPod) { p.memoryLimit = math.MaxInt64 }},
		{name: "keeps routers with the same limit", old: func(p *rolloutPod) { p.memoryLimit = 100 }},
		{name: "keeps routers that were killed under a higher limit", old: func(p *rolloutPod) { p.oomKill = kill }},
		{name: "keeps routers that are in a minority", old: func(p *rolloutPod) { p.ready = false }},
		{name: "keeps routers that are restarting", old: func(p *rolloutPod) {
			p.ready = false
			p.running = false
		}},
		{name: "keeps all ready routers if one has survived the same limit", old: func(p *rolloutPod) { p.memoryLimit = 100 },
			view: func(v *rolloutView) { v.pods[1].oomKill = kill }},
		{name: "names the kill while the new router restarts", view: func(v *rolloutView) { v.pods[2].ready = false }},
		{name: "raises a limit", old: func(p *rolloutPod) { p.memoryLimit = 50 }, stops: "demo-1"},
		{name: "raises the limit of one router and skips another", view: func(v *rolloutView) { v.pods[0].memoryLimit = 50 }, stops: "demo-0"},
		{name: "stops no ready router while a kept one restarts", view: func(v *rolloutView) {
			v.pods[0].memoryLimit = 50
			v.pods[1].ready = false
		}},
		{name: "replaces routers that were all killed under the same limit", stops: "demo-1", old: func(p *rolloutPod) {
			p.memoryLimit = 100
			p.oomKill = kill
		}},
		{name: "replaces a router that keeps crashing", stops: "demo-0", view: func(v *rolloutView) {
			v.pods[0].ready = false
			v.pods[0].problem = "the router keeps crashing."
		}},
		{name: "replaces a pod whose router has never run", stops: "demo-0", view: func(v *rolloutView) {
			v.pods[0].ready = false
			v.pods[0].running = false
			v.pods[0].hasRun = false
		}},
		{name: "replaces unready routers in a long outage", stops: "demo-1", old: func(p *rolloutPod) { p.ready = false }, view: func(v *rolloutView) {
			v.pods[2].ready = false
			v.majority = true
			v.longOutage = true
		}},
		{name: "reverts to a template with an earlier kill", old: func(p *rolloutPod) { p.created = began.Add(time.Hour) }, stops: "demo-1"},
		{name: "repairs the placement", old: func(p *rolloutPod) { p.revision = "new" }, stops: "demo-1"},
		{name: "goes on if forced", view: func(v *rolloutView) { v.forced = true }, stops: "demo-1"},
	} {
		t.Run(test.name, func(t *testing.T) {
			v := outdatedRouters(3, nil)
			killed := &v.pods[2]
			killed.outdated = false
			killed.revision = "new"
			killed.created = began.Add(time.Minute)
			killed.memoryLimit = 100
			killed.oomKill = kill
			for i := range 2 {
				p := &v.pods[i]
				p.hasRun = true
				p.created = began
				p.memoryLimit = 200
				if test.old != nil {
					test.old(p)
				}
			}
			if test.view != nil {
				test.view(&v)
			}

			d := decide(v)
			if test.stops == "" && (d.action != actionWait || d.reason != ReasonRouterBroken || !d.needsUser) {
				t.Errorf("decide = %+v, want a wait for the user with the reason RouterBroken", d)
			}
			if test.stops != "" && (d.action == actionWait || d.pod != test.stops) {
				t.Errorf("decide = %+v, want to stop %s", d, test.stops)
			}
		})
	}
}

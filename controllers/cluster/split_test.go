package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// Ready's message advises checking the ports only if routers are running and cannot connect to each other.
func TestAdviceFitsTheCause(t *testing.T) {
	alone := func(o *observation, i int) {
		o.pods[i].ready = false
		o.replica(o.pods[i].name, func(r *routerstate.Replica) {
			r.State.Minority = true
			r.State.Ready = false
			r.State.Members = []string{o.pods[i].name}
		})
	}
	allAlone := func(o *observation) {
		for i := range o.pods {
			alone(o, i)
		}
	}
	members := func(o *observation, lists ...string) {
		for i, list := range lists {
			o.replica(o.pods[i].name, func(r *routerstate.Replica) { r.State.Members = strings.Fields(list) })
		}
		o.disagreement = disagreement(o.view)
	}
	const all = "demo-0 demo-1 demo-2"
	for name, test := range map[string]struct {
		change func(*observation)
		words  string
	}{
		"routers have not connected yet": {allAlone, "If this persists"},
		"routers stay disconnected": {func(o *observation) {
			allAlone(o)
			o.split = isSplit(o.view)
		}, "ports 7946"},
		"two routers start": {func(o *observation) {
			alone(o, 0)
			for _, i := range []int{1, 2} {
				o.pods[i].ready = false
				delete(o.view.Replicas, o.pods[i].name)
			}
			o.split = isSplit(o.view)
		}, "No report from demo-1, demo-2"},
		"a router has just stalled": {func(o *observation) { members(o, "demo-0 demo-1", "demo-0 demo-1", all) }, "demo-2, which may be stalled"},
		"a stalled router is not ready": {func(o *observation) {
			o.pods[2] = podState{name: "demo-2", node: "node3", becameUnready: true}
			delete(o.view.Replicas, "demo-2")
		}, "fails its readiness probe"},
		"one router is partitioned from the others": {func(o *observation) { members(o, "demo-0 demo-1", "demo-0 demo-1", "demo-2") }, "ports 7946"},
		"connected routers have different callee lists": {func(o *observation) {
			o.replica("demo-1", func(r *routerstate.Replica) { r.State.ListHash = "other" })
			members(o, all, all, all)
		}, "although they are connected"},
	} {
		message := ready(threeRouters(test.change)).Message
		if !strings.Contains(message, test.words) || strings.Contains(message, "7946") != strings.Contains(test.words, "7946") {
			t.Errorf("%s: Ready says %q, want %q in it and no other mention of ports", name, message, test.words)
		}
	}
}

// A disagreement is reported only after it has lasted for the grace period, however long the routers agreed before.
func TestBriefDifferenceIsNotReported(t *testing.T) {
	s := &scope{memory: &clusterState{}, now: time.Now()}
	for _, step := range []struct {
		after      time.Duration
		seen, want string
	}{
		{0, "", ""},
		{time.Minute, "differ", ""},
		{time.Second, "", ""},
		{time.Minute, "differ", ""},
		{gracePeriod, "differ", "differ"},
	} {
		s.now = s.now.Add(step.after)
		got := s.afterGracePeriod(step.seen)
		if got != step.want {
			t.Fatalf("step %+v: afterGracePeriod = %q, want %q", step, got, step.want)
		}
	}
}

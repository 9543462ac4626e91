package rollout

import (
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/placement"
)

// afterLowering returns the view of a cluster whose requests were lowered, with one pod for each letter:
//
//	O  is old, and serves
//	o  is old, and runs without a majority
//	w  is old, and waits for a node
//	N  is new, and serves
//	p  is new, and waits for a node
//	i  is new, and cannot pull its image
//	-  is refused by a quota
func afterLowering(pods string) View {
	v := outdatedRouters(len(pods), nil)
	v.Majority = true
	all := v.Pods
	v.Pods = nil
	for i, letter := range pods {
		p := all[i]
		p.Outdated = strings.ContainsRune("Oow", letter)
		p.Oversized = p.Outdated
		p.Ready = strings.ContainsRune("ON", letter)
		p.Running = strings.ContainsRune("OoN", letter)
		p.HasRun = p.Running
		p.Unschedulable = strings.ContainsRune("wp", letter)
		if !p.Running {
			p.Problem = "it does not start."
		}
		if letter == '-' {
			v.CreateError = "exceeded quota"
			continue
		}
		v.Pods = append(v.Pods, p)
	}
	return v
}

func TestOldPodsGiveUpTheirRoom(t *testing.T) {
	for _, test := range []struct {
		name, pods string
		change     func(*View)
		// stops is the pod to stop, or "" for a wait whose message contains words.
		stops, words string
	}{
		{name: "a full node", pods: "opp", stops: "demo-0"},
		{name: "a full quota", pods: "o--", stops: "demo-0"},
		{name: "an old pod without a node goes first", pods: "owp", stops: "demo-1"},
		{name: "two of five", pods: "ooppp", stops: "demo-1"},
		{name: "one at a time", pods: "ooppp", change: func(v *View) { v.Pods[1].Stopping = true }, words: "Pod demo-0 still has"},
		{name: "the old routers could be a majority", pods: "oop", words: "Pod demo-0 still has"},
		{name: "two routers serve on a full node", pods: "ONp", words: "delete pod demo-0"},
		{name: "two routers serve in a full quota", pods: "ON-", words: "exceeded quota. Pod demo-0 still has"},
		{name: "AllSides", pods: "opp", change: func(v *View) { v.Majority = false }, words: "delete pod demo-0"},
		{name: "a wrong image", pods: "oii", words: "correct the spec"},
		{name: "the requests are the same", pods: "opp", change: func(v *View) { v.Pods[0].Oversized = false }, words: "correct the spec"},
		{name: "the new pod is refused anyway", pods: "o--", change: func(v *View) { v.Obstacle = placement.Obstacle{Message: "refused"} }, words: "refused"},
	} {
		v := afterLowering(test.pods)
		if test.change != nil {
			test.change(&v)
		}
		got := Decide(v)
		stopped := got.Pod
		if got.Action == ActionWait {
			stopped = ""
		}
		if stopped != test.stops || !strings.Contains(got.Message, test.words) {
			t.Errorf("%s: the decision is %+v, want %q stopped and a message with %q", test.name, got, test.stops, test.words)
		}
	}
}

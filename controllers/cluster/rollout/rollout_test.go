package rollout

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/controllers/cluster/placement"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
)

// outdatedRouters returns a view of n serving routers with an outdated template, modified by change if that is not nil.
func outdatedRouters(n int, change func(*View)) View {
	v := View{Desired: n}
	for i := range n {
		v.Pods = append(v.Pods, Pod{
			Name: fmt.Sprintf("demo-%d", i), UID: types.UID(fmt.Sprintf("uid-%d", i)),
			Outdated: true, Ready: true, Running: true, StateKnown: true, HasLatestSnapshot: true,
		})
	}
	if change != nil {
		change(&v)
	}
	return v
}

// Decide chooses the expected next step of a rolling update in each state of the pods.
func TestDecide(t *testing.T) {
	const image = "cannot pull the image x (ErrImagePull): not found."
	updated := func(v *View, pods ...int) {
		for _, i := range pods {
			v.Pods[i].Outdated = false
		}
	}
	down := func(p *Pod) { p.Ready, p.Running, p.StateKnown = false, false, false }
	for _, c := range []struct {
		name                string
		v                   View
		action, pod, reason string
		words               string
	}{
		{"does nothing if all pods are updated", outdatedRouters(3, func(v *View) { updated(v, 0, 1, 2) }), "", "", "", ""},
		{"drains the highest ordinal first", outdatedRouters(3, nil), "drain", "demo-2", ReasonDraining, "its router is draining"},
		{"drains the next pod once the first is updated", outdatedRouters(3, func(v *View) { updated(v, 2) }), "drain", "demo-1", ReasonDraining, ""},
		{"waits for a stopping router", outdatedRouters(3, func(v *View) { v.Pods[2].Stopping = true }), "wait", "demo-2", ReasonRouterStopping, ""},
		{"waits for a missing pod", outdatedRouters(3, func(v *View) { v.Pods = v.Pods[:2] }), "wait", "", ReasonPodMissing, "2 of 3 pods"},
		{"says why a missing pod cannot be created", outdatedRouters(3, func(v *View) { v.Pods, v.CreateError = v.Pods[:2], "exceeded quota: pods" }),
			"wait", "", ReasonPodMissing, "2 of 3 pods exist, and Kubernetes cannot create another: exceeded quota: pods."},
		{"waits for a new pod to start", outdatedRouters(3, func(v *View) { updated(v, 2); down(&v.Pods[2]) }), "wait", "demo-2", ReasonRouterStarting, ""},
		{"waits for a running new router to become ready", outdatedRouters(3, func(v *View) { updated(v, 2); v.Pods[2].Ready = false }),
			"wait", "demo-2", ReasonRouterStarting, ""},
		{"waits if the new image cannot be pulled", outdatedRouters(3, func(v *View) { updated(v, 2); down(&v.Pods[2]); v.Pods[2].Problem = image }),
			"wait", "demo-2", ReasonRouterBroken, image + " The other routers are not replaced until it is: correct the spec"},
		{"keeps an old pod that is down if the new image cannot be pulled", outdatedRouters(3, func(v *View) {
			updated(v, 2)
			down(&v.Pods[2])
			down(&v.Pods[1])
			v.Pods[2].Problem = image
		}), "wait", "demo-2", ReasonRouterBroken, ""},
		{"removes the broken pod after the image is corrected", outdatedRouters(3, func(v *View) { down(&v.Pods[2]); v.Pods[2].Problem = image }),
			"remove", "demo-2", ReasonRemoving, "not running a router"},
		{"removes the broken pod after a revert", outdatedRouters(3, func(v *View) { updated(v, 0, 1); down(&v.Pods[2]) }), "remove", "demo-2", ReasonRemoving, ""},
		{"removes pods that never ran without waiting for each other", outdatedRouters(3, func(v *View) {
			for i := range v.Pods {
				down(&v.Pods[i])
			}
			updated(v, 2)
			v.Pods[1].Stopping = true
		}), "remove", "demo-0", ReasonRemoving, ""},
		{"drains an unready router first", outdatedRouters(3, func(v *View) { v.Pods[0].Ready = false; v.Disagreement = "x" }),
			"drain", "demo-0", ReasonDraining, "it is not ready"},
		{"keeps an unready old router while a new router starts", outdatedRouters(3, func(v *View) { updated(v, 2); v.Pods[2].Ready, v.Pods[0].Ready = false, false }),
			"wait", "demo-2", ReasonRouterStarting, ""},
		{"waits for an unreachable router", outdatedRouters(3, func(v *View) { v.Pods[0].StateKnown, v.Pods[0].StateError = false, "connection refused" }),
			"wait", "demo-0", ReasonRouterNotHeard, "demo-0 (connection refused)"},
		{"waits for a router's first report", outdatedRouters(3, func(v *View) { v.Pods[0].StateKnown = false }), "wait", "demo-0", conditions.ReasonNotHeardYet, ""},
		{"waits for a new router to load the snapshot", outdatedRouters(3, func(v *View) { updated(v, 2); v.Pods[2].HasLatestSnapshot = false }), "wait", "demo-2", conditions.ReasonPending, ""},
		{"waits if a new router rejects the snapshot", outdatedRouters(3, func(v *View) {
			updated(v, 2)
			v.Pods[2].HasLatestSnapshot, v.Pods[2].SnapshotError = false, "line 3"
		}),
			"wait", "demo-2", conditions.ReasonSnapshotRefused, "(line 3)"},
		{"continues if an outdated router rejects the snapshot", outdatedRouters(3, func(v *View) { v.Pods[1].HasLatestSnapshot, v.Pods[1].SnapshotError = false, "line 3" }),
			"drain", "demo-2", ReasonDraining, ""},
		{"waits for a missing certificate", outdatedRouters(3, func(v *View) {
			v.ListenerProblem = &conditions.State{Reason: conditions.ReasonCertificateMissing, Message: "There is no Secret."}
		}), "wait", "", conditions.ReasonCertificateMissing, "There is no Secret."},
		{"blames a missing certificate for an unready new pod", outdatedRouters(3, func(v *View) {
			updated(v, 2)
			v.Pods[2].Ready = false
			v.ListenerProblem = &conditions.State{Reason: conditions.ReasonCertificateMissing, Message: "There is no Secret."}
		}), "wait", "", conditions.ReasonCertificateMissing, "There is no Secret."},
		{"continues if old and new pods share an expired certificate", outdatedRouters(3, func(v *View) { v.ListenerProblem = &conditions.State{Reason: conditions.ReasonCertificateExpired} }),
			"drain", "demo-2", ReasonDraining, ""},
		{"reports a lasting disagreement of the routers", outdatedRouters(3, func(v *View) {
			v.Disagreement, v.DisagreementPersists = "demo-0 is not connected to demo-1.", true
		}),
			"wait", "", ReasonListsDiffer, "is not connected to demo-1"},
		{"waits during a brief disagreement of the routers", outdatedRouters(3, func(v *View) { v.Disagreement = "demo-0 is not connected to demo-1." }), "wait", "", ReasonRoutersSettling, ""},
		{"waits for a rotation of the gossip key", outdatedRouters(3, func(v *View) { v.Rotation = "The key." }), "wait", "", conditions.ReasonReplacingKey, "The key."},
		{"ignores an unready pod that a scale-down removes", outdatedRouters(4, func(v *View) {
			v.Majority = true
			v.Pods[3].Ready = false
			updated(v, 3)
			v.Pods[3].Surplus = true
			v.Desired = 3
		}),
			"drain", "demo-2", ReasonDraining, ""},
		{"drains one of two routers despite Majority", outdatedRouters(2, func(v *View) { v.Majority = true }), "drain", "demo-1", ReasonDraining, ""},
		{"drains the only router despite Majority", outdatedRouters(1, func(v *View) { v.Majority = true }), "drain", "demo-0", ReasonDraining, ""},
		{"skips an outdated pod that a scale-down removes", outdatedRouters(3, func(v *View) { v.Desired = 2; v.Pods[2].Surplus = true }), "drain", "demo-1", ReasonDraining, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			d := Decide(c.v)
			if string(d.Action) != c.action || d.Pod != c.pod || d.Reason != c.reason || !strings.Contains(d.Message, c.words) {
				t.Errorf("decide = %+v, want action %q, pod %q, reason %q and a message with %q", d, c.action, c.pod, c.reason, c.words)
			}
			if d.Action != ActionNone && d.Message == "" {
				t.Error("the decision has no message")
			}
			if (d.Action == ActionDrain || d.Action == ActionRemove) && d.UID == "" {
				t.Error("the decision names a pod without its UID")
			}
		})
	}
}

// If fewer routers are ready than desired, no serving router is stopped where that would cost the majority.
func TestMajorityIsKept(t *testing.T) {
	v := outdatedRouters(5, func(v *View) { v.Majority = true })
	v.Pods[0].Surplus, v.Pods[1].Surplus = true, true // Decide ignores pods that a scale-down removes
	v.Desired = 3
	if d := Decide(v); d.Action != ActionDrain {
		t.Errorf("decide = %+v, want a drain, because two of three routers are a majority", d)
	}
	v.Desired = 5
	if d := (View{Desired: 5, Majority: true}).waitBeforeDrain(nil, v.Pods[:3]); d == nil || d.Reason != ReasonMajorityAtRisk {
		t.Errorf("waitBeforeDrain = %+v, want MajorityAtRisk, because two of five routers are no majority", d)
	}
}

// From any state of the pods, and despite failures, a rolling update ends with all pods replaced. It never stops a serving
// router while another one is not ready.
func TestRolloutEnds(t *testing.T) {
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 1))
		n := 1 + random.IntN(5)
		v := outdatedRouters(n, func(v *View) {
			v.Majority = random.IntN(2) == 0
			for i := range v.Pods {
				p := &v.Pods[i]
				p.Ready = random.IntN(3) > 0
				p.Running = p.Ready || random.IntN(2) == 0
				p.Outdated = random.IntN(4) > 0
			}
		})
		steps := 0
		for ; steps < 200; steps++ {
			d := Decide(v)
			if d.Action == ActionNone {
				break
			}
			serving, starting := 0, 0
			for _, p := range v.Pods {
				if p.Ready && !p.Stopping {
					serving++
				}
				if p.Stopping || !p.Outdated && !p.Ready {
					starting++
				}
			}
			for i := range v.Pods {
				p := &v.Pods[i]
				switch {
				case p.Name == d.Pod && d.Action == ActionDrain:
					if p.Ready && (serving < n || starting > 0) {
						t.Fatalf("seed %d: %+v drains a ready router while another is not ready: %+v", seed, d, v.Pods)
					}
					p.Stopping, p.Ready = true, false
				case p.Name == d.Pod && d.Action == ActionRemove:
					if p.Ready || p.Running {
						t.Fatalf("seed %d: %+v deletes a running router without draining it: %+v", seed, d, v.Pods)
					}
					p.Stopping = true
				case random.IntN(2) == 0: // Kubernetes recreates a stopping pod, or starts an updated pod
					if p.Stopping {
						*p = Pod{Name: p.Name, UID: "new", StateKnown: true, HasLatestSnapshot: true}
					} else if !p.Outdated {
						p.Running, p.Ready = true, true
					}
				}
			}
		}
		if steps == 200 {
			t.Fatalf("seed %d: the update is unfinished after 200 steps, with the decision %+v for the pods %+v", seed, Decide(v), v.Pods)
		}
	}
}

// Decide keeps or replaces an unready outdated pod correctly for every combination of inputs, both for a pod whose router is
// between restarts and for one whose router never ran.
func TestWhenAnUnreadyPodStays(t *testing.T) {
	for facts := range 1 << 12 {
		has := func(bit int) bool { return facts&(1<<bit) != 0 }
		v := outdatedRouters(2, nil)
		v.Pods[0] = Pod{Name: "old", Outdated: true, HasRun: has(0)}
		v.Pods[1] = Pod{Name: "new"}
		v.Forced = has(1)
		v.LongOutage = has(2)
		missing := has(3)
		broken := has(4)
		failedTrial := has(5)
		refused := has(6)
		if missing {
			v.Desired++
		}
		if broken {
			v.Pods[1].Problem = "cannot pull the image"
		}
		if failedTrial {
			v.Canary = &Canary{Failed: true}
		} else if has(7) {
			v.Canary = &Canary{}
		}
		if refused {
			v.Obstacle = placement.Obstacle{Message: "refused", Uncertain: has(8)}
		}
		if has(9) {
			v.ListenerProblem = &conditions.State{Reason: conditions.ReasonCertificateMissing}
		}
		proven := has(10)
		v.Pods[1].Running = proven
		v.Pods[1].HasLatestSnapshot = proven
		if missing && has(11) {
			v.CreateError = "exceeded quota"
		}

		awaitsProof := (!proven || v.CreateError != "") && !v.Forced && !v.LongOutage
		lastResort := v.Obstacle.Uncertain && v.LongOutage && !missing
		held := failedTrial || v.ListenerProblem != nil || refused && !lastResort
		overridden := v.Forced && (!missing || v.LongOutage)
		want := broken || v.Pods[0].HasRun && (awaitsProof || held && !overridden)
		got := Decide(v)
		if (got.Action == ActionWait) != want {
			t.Fatalf("the decision is %+v, want a wait: %t, for %+v", got, want, v)
		}
	}
}

func TestHeldPodDoesNotShieldOneThatNeverRan(t *testing.T) {
	v := outdatedRouters(2, nil)
	v.Pods[0] = Pod{Name: "pending", Outdated: true}
	v.Pods[1] = Pod{Name: "restarting", Outdated: true, HasRun: true}
	got := Decide(v)
	if got.Pod != "pending" || got.NeedsStartChecks {
		t.Errorf("decide = %+v, want the pending pod to be replaced without start checks", got)
	}
}

package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/cluster/rollout"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
)

// threeRouters returns the observation of a healthy cluster with three routers, modified by change if that is not nil.
func threeRouters(change func(*observation)) observation {
	o := observation{cluster: "demo", desired: 3, hash: "h", view: routerstate.View{
		Reachability: routerstate.Reachable, Replicas: map[string]routerstate.Replica{},
	}}
	for i := range 3 {
		name := fmt.Sprintf("demo-%d", i)
		o.pods = append(o.pods, podState{name: name, ready: true})
		o.view.Replicas[name] = serving("h")
	}
	if change != nil {
		change(&o)
	}
	return o
}

func (o *observation) replica(name string, change func(*routerstate.Replica)) {
	r := o.view.Replicas[name]
	state := *r.State
	r.State = &state
	change(&r)
	o.view.Replicas[name] = r
}

// Each state of a cluster yields the expected status and reason in every condition, and a Ready message that says what to do.
func TestConditions(t *testing.T) {
	taken := conditions.False(ReasonNameTaken, "Service apps/demo is there already: delete it.")
	tooLarge := conditions.False(ReasonSnapshotTooLarge, "Move some to another WampCluster.")
	for _, c := range []struct {
		name string
		o    observation
		// The first five fields hold the expected status and reason of each condition. Ready's message must contain words.
		available, progressing, programmed, consistent, ready, words string
	}{
		{"a healthy cluster", threeRouters(nil),
			"True RoutersReady", "False Settled", "True Programmed", "True Agreed", "True Ready", "3 routers act as one dealer"},
		{"a single router", threeRouters(func(o *observation) { o.desired, o.pods = 1, o.pods[:1] }),
			"True RoutersReady", "False Settled", "True Programmed", "True Agreed", "True Ready", "The router is ready."},
		{"no pod exists yet", threeRouters(func(o *observation) {
			o.pods, o.view = nil, routerstate.View{Reachability: routerstate.NoRouters}
		}), "False NoRouterReady", "True RollingOut", "False NoRouterReady", "Unknown NotHeardYet", "False NoRouterReady", "see kubectl describe statefulset demo."},
		{"the image cannot be pulled", threeRouters(func(o *observation) {
			for i := range o.pods {
				o.pods[i] = podState{name: o.pods[i].name, problem: "cannot pull the image x."}
			}
			o.view = routerstate.View{Reachability: routerstate.NoRouters}
		}), "False NoRouterReady", "True RollingOut", "False NoRouterReady", "Unknown NotHeardYet", "False NoRouterReady", "Pod demo-0: cannot pull the image x"},
		{"one router starts", threeRouters(func(o *observation) {
			o.pods[1].ready = false
			delete(o.view.Replicas, "demo-1")
		}), "True RoutersReady", "True RollingOut", "True Programmed", "True Agreed", "False RollingOut", "2 of 3 routers are ready. Pod demo-1 is starting"},
		{"a pod of the old template", threeRouters(func(o *observation) { o.outdated = 1 }),
			"True RoutersReady", "True RollingOut", "True Programmed", "True Agreed", "False RollingOut", "1 of 3 routers remain to be replaced."},
		{"the StatefulSet controller has not observed the template", threeRouters(func(o *observation) { o.generationUnobserved = true }),
			"True RoutersReady", "True RollingOut", "True Programmed", "True Agreed", "False RollingOut", "has not processed StatefulSet demo yet"},
		{"one router too many", threeRouters(func(o *observation) { o.desired = 2 }),
			"True RoutersReady", "True RollingOut", "True Programmed", "True Agreed", "True Ready", ""},
		{"scaled to zero", threeRouters(func(o *observation) {
			o.desired, o.pods, o.view = 0, nil, routerstate.View{Reachability: routerstate.NoRouters}
		}), "False ScaledToZero", "False Settled", "False NoRouterReady", "True ScaledToZero", "True ScaledToZero", "no routers are running"},
		{"scaling to zero is in progress", threeRouters(func(o *observation) { o.desired = 0 }),
			"True RoutersReady", "True RollingOut", "True Programmed", "True Agreed", "False RollingOut", "3 routers remain to be stopped"},
		{"one router still serves the previous snapshot", threeRouters(func(o *observation) { o.view.Replicas["demo-2"] = serving("old") }),
			"True RoutersReady", "False Settled", "False Pending", "True Agreed", "False Pending", "has not reached demo-2"},
		{"a snapshot that a router cannot read", threeRouters(func(o *observation) {
			o.replica("demo-1", func(r *routerstate.Replica) {
				r.State.Documents = v1alpha1.RouterDocumentsState{Hash: "old", Error: "snapshot.yaml:3: unknown field."}
			})
		}), "True RoutersReady", "False Settled", "False SnapshotRefused", "True Agreed", "False SnapshotRefused", "snapshot.yaml:3: unknown field. Use a router image"},
		{"a router that the operator cannot reach", threeRouters(func(o *observation) {
			o.view.Replicas["demo-0"] = routerstate.Replica{Trouble: "connection refused"}
		}), "True RoutersReady", "False Settled", "Unknown RouterUnreachable", "True Agreed", "Unknown RouterUnreachable", "demo-0 on port 9090 (connection refused)"},
		{"a router that the operator has not contacted yet", threeRouters(func(o *observation) {
			o.view.Replicas["demo-0"] = routerstate.Replica{}
		}), "True RoutersReady", "False Settled", "Unknown NotHeardYet", "True Agreed", "Unknown NotHeardYet", "demo-0"},
		{"the operator has just started", threeRouters(func(o *observation) {
			o.view = routerstate.View{Reachability: routerstate.Unknown}
		}), "True RoutersReady", "False Settled", "Unknown NotHeardYet", "Unknown NotHeardYet", "Unknown NotHeardYet", ""},
		{"routers disagree", threeRouters(func(o *observation) { o.disagreement = "demo-0 is not connected to demo-1: let them." }),
			"True RoutersReady", "False Settled", "True Programmed", "False Disagreement", "False Disagreement", "is not connected to"},
		{"routers wait for one another", threeRouters(func(o *observation) {
			for i := range o.pods {
				o.pods[i].ready = false
				o.replica(o.pods[i].name, func(r *routerstate.Replica) {
					r.State.Ready, r.State.Waiting = false, "1 of 3 have started"
				})
			}
		}), "False NoRouterReady", "True RollingOut", "False NoRouterReady", "Unknown NotHeardYet", "False NoRouterReady",
			"Router demo-0 is waiting for other routers: 1 of 3 have started."},
		{"routers wait for one another because of DNS", threeRouters(func(o *observation) {
			o.joinOverdue = true
			for i := range o.pods {
				o.pods[i].ready = false
				o.replica(o.pods[i].name, func(r *routerstate.Replica) {
					r.State.Ready, r.State.Waiting, r.State.Members = false, "1 of 3 have started", []string{o.pods[i].name}
					r.State.Lookup = &v1alpha1.RouterLookupState{Error: "DNS does not answer for demo-headless.apps.svc"}
				})
			}
		}), "False NoRouterReady", "True RollingOut", "False NoRouterReady", "False LookupFailed", "False NoRouterReady",
			"demo-0 cannot resolve the addresses of the other routers: DNS does not answer for demo-headless.apps.svc. Check the DNS"},
		{"routers disagree because of old addresses", threeRouters(func(o *observation) {
			o.disagreement = "demo-0 is not connected to demo-1: let them."
			o.replica("demo-0", func(r *routerstate.Replica) {
				r.State.Members, r.State.Lookup = []string{"demo-0"}, &v1alpha1.RouterLookupState{Unreached: []string{"10.0.0.91"}}
			})
		}), "True RoutersReady", "False Settled", "True Programmed", "False LookupFailed", "False LookupFailed", "10.0.0.91, which belongs to no router"},
		{"routers disagree, and the addresses are right", threeRouters(func(o *observation) {
			o.disagreement, o.pods[1].ip = "demo-0 is not connected to demo-1: let them.", "10.0.0.2"
			o.replica("demo-0", func(r *routerstate.Replica) {
				r.State.Members, r.State.Lookup = []string{"demo-0"}, &v1alpha1.RouterLookupState{Unreached: []string{"10.0.0.2"}}
			})
		}), "True RoutersReady", "False Settled", "True Programmed", "False Disagreement", "False Disagreement", "let them"},
		{"two routers in the minority", threeRouters(func(o *observation) {
			for _, i := range []int{0, 2} {
				o.pods[i].ready = false
				o.replica(o.pods[i].name, func(r *routerstate.Replica) { r.State.Minority, r.State.Ready = true, false })
			}
		}), "True RoutersReady", "True RollingOut", "True Programmed", "False Minority", "False RollingOut",
			"1 of 3 routers is ready. 2 of 3 routers cannot reach the majority: demo-0, demo-2. Routers in a minority get no new clients, and refuse registrations"},
		{"all routers in the minority", threeRouters(func(o *observation) {
			o.desired, o.pods = 5, o.pods[:1]
			o.pods[0].ready = false
			o.replica("demo-0", func(r *routerstate.Replica) { r.State.Minority, r.State.Ready = true, false })
		}), "False NoRouterReady", "True RollingOut", "False NoRouterReady", "False Minority", "False NoRouterReady",
			"No router is ready. 1 of 5 routers cannot reach the majority: demo-0."},
		{"the gossip key is being rotated", threeRouters(func(o *observation) { o.rotation = "The gossip key is being replaced." }),
			"True RoutersReady", "True ReplacingGossipKey", "True Programmed", "True Agreed", "True Ready", ""},
		{"the gossip key is being rotated while a router starts", threeRouters(func(o *observation) {
			o.pods[1].ready, o.rotation = false, "The gossip key is being replaced."
		}), "True RoutersReady", "True RollingOut", "True Programmed", "True Agreed", "False RollingOut", "2 of 3 routers are ready."},
		{"a foreign object has the Service's name", threeRouters(func(o *observation) { o.problem = &taken }),
			"True RoutersReady", "False NameTaken", "True Programmed", "True Agreed", "False NameTaken", "delete it"},
		{"the snapshot is too large", threeRouters(func(o *observation) { o.problem = &tooLarge }),
			"True RoutersReady", "False SnapshotTooLarge", "False SnapshotTooLarge", "True Agreed", "False SnapshotTooLarge", "another WampCluster"},
	} {
		for kind, pair := range map[string]struct {
			got  conditions.State
			want string
		}{
			"Available": {available(c.o), c.available}, "Progressing": {progressing(c.o), c.progressing},
			"Programmed": {programmed(c.o), c.programmed}, "Consistent": {consistent(c.o), c.consistent}, "Ready": {ready(c.o), c.ready},
		} {
			if got := string(pair.got.Status) + " " + pair.got.Reason; got != pair.want {
				t.Errorf("%s: %s is %s, want %s", c.name, kind, got, pair.want)
			}
			if pair.got.Message == "" {
				t.Errorf("%s: %s has an empty message", c.name, kind)
			}
		}
		if message := ready(c.o).Message; !strings.Contains(message, c.words) {
			t.Errorf("%s: Ready says %q, want %q in it", c.name, message, c.words)
		}
	}
}

func TestDisagreement(t *testing.T) {
	view := func(change func(map[string]*v1alpha1.RouterReplicaState)) routerstate.View {
		states := map[string]*v1alpha1.RouterReplicaState{}
		members := []string{"demo-0", "demo-1", "demo-2"}
		for _, name := range members {
			states[name] = &v1alpha1.RouterReplicaState{Ready: true, ListHash: "l", Members: members}
		}
		change(states)
		v := routerstate.View{Replicas: map[string]routerstate.Replica{}}
		for name, s := range states {
			v.Replicas[name] = routerstate.Replica{Connected: true, Believed: true, State: s}
		}
		return v
	}
	for name, c := range map[string]struct {
		change func(map[string]*v1alpha1.RouterReplicaState)
		words  string
	}{
		"all routers agree":            {func(map[string]*v1alpha1.RouterReplicaState) {}, ""},
		"one callee list differs":      {func(s map[string]*v1alpha1.RouterReplicaState) { s["demo-1"].ListHash = "m" }, "demo-0 and demo-1 have different callee lists"},
		"demo-0 lacks a member":        {func(s map[string]*v1alpha1.RouterReplicaState) { s["demo-0"].Members = []string{"demo-0", "demo-2"} }, "demo-0 is not connected to demo-1"},
		"demo-2 lacks a member":        {func(s map[string]*v1alpha1.RouterReplicaState) { s["demo-2"].Members = []string{"demo-1", "demo-2"} }, "demo-2 is not connected to demo-0"},
		"an unready router is ignored": {func(s map[string]*v1alpha1.RouterReplicaState) { *s["demo-1"] = v1alpha1.RouterReplicaState{} }, ""},
	} {
		if got := disagreement(view(c.change)); (got == "") != (c.words == "") || !strings.Contains(got, c.words) {
			t.Errorf("%s: disagreement = %q, want %q", name, got, c.words)
		}
	}
}

func TestTrouble(t *testing.T) {
	waiting := func(reason, message string) corev1.PodStatus {
		return corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{
			Name: resource.ContainerName, Image: "example.com/r:1",
			State:                corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}},
			LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 2}},
		}}}
	}
	beside := func(name, reason string) corev1.ContainerStatus {
		return corev1.ContainerStatus{Name: name, Image: "example.com/" + name, State: corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: "Back-off"}}}
	}
	runs := corev1.ContainerStatus{Name: resource.ContainerName, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
	for name, c := range map[string]struct {
		status corev1.PodStatus
		want   string
	}{
		"a sidecar's image cannot be pulled": {corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{runs, beside("proxy", "ErrImagePull")}},
			"cannot pull the image example.com/proxy of container proxy (ErrImagePull): Back-off."},
		"an init container's image cannot be pulled": {corev1.PodStatus{
			InitContainerStatuses: []corev1.ContainerStatus{beside("init", "ImagePullBackOff")},
			ContainerStatuses:     []corev1.ContainerStatus{beside(resource.ContainerName, "PodInitializing")}},
			"cannot pull the image example.com/init of container init (ImagePullBackOff): Back-off."},
		"a sidecar that crashes": {corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{runs, beside("proxy", "CrashLoopBackOff")}},
			"container proxy is not running (CrashLoopBackOff): Back-off."},
		"the pod is starting": {waiting("ContainerCreating", ""), ""},
		"the pod is running":  {corev1.PodStatus{Phase: corev1.PodRunning}, ""},
		"the pod is unschedulable": {corev1.PodStatus{Conditions: []corev1.PodCondition{{
			Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable, Message: "0/1 nodes are available: 1 Insufficient cpu.",
		}}}, "cannot be scheduled: 0/1 nodes are available: 1 Insufficient cpu."},
		"the image cannot be pulled":   {waiting("ImagePullBackOff", "Back-off"), "cannot pull the image example.com/r:1 (ImagePullBackOff): Back-off."},
		"the router keeps crashing":    {waiting("CrashLoopBackOff", "back-off 10s"), "the router keeps crashing with exit code 2: see its log."},
		"a Secret is missing":          {waiting("CreateContainerConfigError", `secret "demo-tls" not found`), `CreateContainerConfigError: secret "demo-tls" not found.`},
		"the kubelet gives no message": {waiting("RunContainerError", ""), "RunContainerError: see kubectl describe pod."},
	} {
		if got, _ := podProblem(&corev1.Pod{Status: c.status}); got != c.want {
			t.Errorf("%s: podProblem = %q, want %q", name, got, c.want)
		}
	}
	long, _ := podProblem(&corev1.Pod{Status: waiting("X", strings.Repeat("é", 5000))})
	if len(long) > 600 {
		t.Errorf("podProblem returned %d bytes, want at most 600", len(long))
	}
}

// Stalled is true only for problems that a user has to correct, not for transient ones.
func TestStalled(t *testing.T) {
	state := func(reason string) *conditions.State { s := conditions.False(reason, "Do this."); return &s }
	broken := func(o *observation) {
		o.pods[1] = podState{name: "demo-1", problem: "cannot pull the image x.", stuck: true}
	}
	for name, c := range map[string]struct {
		change func(*observation)
		want   string
	}{
		"a healthy cluster":                 {nil, ""},
		"an object's name is taken":         {func(o *observation) { o.problem = state(ReasonNameTaken) }, ReasonNameTaken},
		"Kubernetes refuses the spec":       {func(o *observation) { o.problem = state(ReasonRefused) }, ReasonRefused},
		"the snapshot is too large":         {func(o *observation) { o.problem = state(ReasonSnapshotTooLarge) }, ReasonSnapshotTooLarge},
		"the API server is unavailable":     {func(o *observation) { o.problem = state(ReasonFailed) }, ""},
		"cert-manager is missing":           {func(o *observation) { o.pendingCertificate = state(ReasonCertManagerMissing) }, ReasonCertManagerMissing},
		"the certificate is not issued yet": {func(o *observation) { o.pendingCertificate = state(ReasonCertificateNotIssued) }, ""},
		"the certificate's Secret is missing": {func(o *observation) {
			o.listenerProblem = &conditions.State{Status: metav1.ConditionFalse, Reason: conditions.ReasonCertificateMissing, Message: "There is no Secret."}
		}, conditions.ReasonCertificateMissing},
		"a quota refuses a pod": {func(o *observation) {
			o.pods, o.createError = o.pods[:2], "exceeded quota: pods"
		}, ReasonPodRefused},
		"the image cannot be pulled":                  {broken, rollout.ReasonRouterBroken},
		"the broken pod is being replaced":            {func(o *observation) { broken(o); o.decision.Action = rollout.ActionRemove }, ""},
		"a broken pod's StatefulSet has just changed": {func(o *observation) { broken(o); o.generationUnobserved = true }, ""},
		"a pod is unschedulable": {func(o *observation) {
			o.pods[1] = podState{name: "demo-1", problem: "cannot be scheduled."}
		}, ""},
		"a router starts":                 {func(o *observation) { o.pods[1].ready = false }, ""},
		"a router has another gossip key": {func(o *observation) { o.keyMismatch = "demo-1 has another key." }, ReasonOtherKeys},
		"two routers are disconnected":    {func(o *observation) { o.disagreement = "demo-0 is not connected to demo-1." }, ""},
	} {
		got := stalled(threeRouters(c.change))
		if got.IsTrue() != (c.want != "") || got.IsTrue() && got.Reason != c.want || got.Message == "" {
			t.Errorf("%s: Stalled is %+v, want the reason %q (empty means not stalled)", name, got, c.want)
		}
	}
}

// A router in a crash loop counts as stuck even while its container briefly runs.
func TestCrashingRouterIsStuck(t *testing.T) {
	status := corev1.ContainerStatus{Name: resource.ContainerName, RestartCount: crashLoopRestarts, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}
	pod := &corev1.Pod{Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{status}}}
	started := func(is bool) (string, bool) {
		pod.Status.ContainerStatuses[0].Started = &is
		return podProblem(pod)
	}
	if text, stuck := started(false); text == "" || !stuck {
		t.Errorf("podProblem in a crash loop = %q, %v; want a message and true", text, stuck)
	}
	if text, stuck := started(true); text != "" || stuck {
		t.Errorf("podProblem after a successful start = %q, %v; want no problem", text, stuck)
	}
	pod.Status.ContainerStatuses[0].RestartCount = 1
	if text, _ := started(false); text != "" {
		t.Errorf("podProblem after one restart = %q, want no problem", text)
	}
}

// A pod that is being deleted counts neither as existing nor as outdated.
func TestPodStates(t *testing.T) {
	now := metav1.Now()
	ready := corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}
	got := podStates([]corev1.Pod{
		{Name: "demo-0", Status: ready},
		{Name: "demo-1", DeletionTimestamp: &now, Status: ready},
		{Name: "demo-2"},
	}, time.Time{})
	if len(got) != 2 || !got[0].ready || got[1].ready || got[1].name != "demo-2" {
		t.Errorf("podStates = %+v, want a ready demo-0 and an unready demo-2", got)
	}
}

// The Programmed condition stays true and quotes a router's warnings about parts of the snapshot that the router ignores.
func TestProgrammedWithWarnings(t *testing.T) {
	warn := func(lines string) conditions.State {
		return programmed(threeRouters(func(o *observation) {
			replica := o.view.Replicas["demo-1"]
			replica.State.Documents.Warnings = lines
			o.view.Replicas["demo-1"] = replica
		}))
	}
	const all = "All ready routers serve the latest snapshot."
	for lines, want := range map[string]string{
		"":                          all,
		"line 3: spec.hold":         all + " demo-1 reports a warning: line 3: spec.hold.",
		"a: no Secret\nb: c\nd: e.": all + " demo-1 reports 3 warnings, the first: a: no Secret.",
	} {
		if got := warn(lines); !got.IsTrue() || got.Message != want {
			t.Errorf("with the warnings %q, Programmed is %+v, want True with %q", lines, got, want)
		}
	}
}

// A cluster is not Ready until a newly created router has reported its state, whatever the previous status was. A restarted
// operator keeps Ready while it waits for the reports of existing routers.
func TestReadyWithARouterThatIsNotHeardYet(t *testing.T) {
	silent := func(fresh bool) conditions.State {
		return ready(threeRouters(func(o *observation) {
			o.pods[2].createdAfterFirstReconcile = fresh
			delete(o.view.Replicas, "demo-2")
			o.previous = map[string]conditions.State{
				v1alpha1.ConditionProgrammed: conditions.True(ReasonProgrammed, ""), v1alpha1.ConditionConsistent: conditions.True(ReasonAgreed, ""),
			}
		}))
	}
	if got := silent(true); got.IsTrue() || got.Reason != conditions.ReasonRollingOut || !strings.Contains(got.Message, "demo-2 is ready but has not reported its state yet") {
		t.Errorf("before a new router has reported, Ready is %+v, want RollingOut naming demo-2", got)
	}
	if got := silent(false); !got.IsTrue() {
		t.Errorf("after a restart of the operator, Ready is %+v, want True", got)
	}
}

func TestAvailableCountsRoutersThatAreYetToStop(t *testing.T) {
	for desired := range int32(3) {
		got := available(threeRouters(func(o *observation) { o.desired = desired }))
		if got.Message != "3 routers are ready." {
			t.Errorf("while scaling to %d, Available says %q, want it to count 3 ready routers", desired, got.Message)
		}
	}
}

package procedure

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/controllers/routerstate"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

var now = time.Unix(5000, 0)

// observed returns the observation of a procedure with the given policy and n callees, served by three routers.
func observed(invoke v1alpha1.InvocationPolicy, n int, change func(*observation)) observation {
	p := &v1alpha1.WampProcedure{Name: "p", Namespace: "apps", Generation: 3}
	p.Spec = v1alpha1.WampProcedureSpec{Realm: "realm1", URI: "com.example.add", Invoke: invoke, Standbys: new(int32(1))}
	o := observation{procedure: p,
		Cluster: types.NamespacedName{Namespace: "apps", Name: "demo"}, Accepted: conditions.True("Accepted", "Fine."),
		Reachability: routerstate.Reachable, Serving: 3, Current: 3}
	for i := range n {
		o.live.Registration, o.live.Invoke = 77, invoke
		o.live.Callees = append(o.live.Callees, v1alpha1.RouterCalleeState{Replica: "demo-1", Session: uint64(10 + i), Stamp: uint64(100 + i)})
	}
	if change != nil {
		change(&o)
	}
	return o
}

// Each state of a procedure yields the expected conditions and printer columns.
func TestStatus(t *testing.T) {
	first := v1alpha1.InvokeFirst
	for _, c := range []struct {
		name                                                            string
		o                                                               observation
		programmed, available, redundant, ready, active, says, mentions string
	}{
		{"first with a standby", observed(first, 2, nil), "True Programmed", "True CalleeRegistered", "True SharedRouter", "True Ready", "demo-1/10", "Redundant", "connected to the router demo-1"},
		{"last with three callees", observed(v1alpha1.InvokeLast, 3, nil), "True Programmed", "True CalleeRegistered", "True SharedRouter", "True Ready", "demo-1/12", "", ""},
		{"single with its callee", observed(v1alpha1.InvokeSingle, 1, nil), "True Programmed", "True CalleeRegistered", "True SingleCallee", "True Ready", "demo-1/10", "Redundant", "declare invoke: first"},
		{"single that asks for no standby", observed(v1alpha1.InvokeSingle, 1, func(o *observation) { o.procedure.Spec.Standbys = new(int32(0)) }),
			"True Programmed", "True CalleeRegistered", "True SingleCallee", "True Ready", "demo-1/10", "", ""},
		{"roundrobin with two callees", observed(v1alpha1.InvokeRoundRobin, 2, nil), "True Programmed", "True CalleeRegistered", "True StandbysThere", "True Ready", "all", "", ""},
		{"random with one callee", observed(v1alpha1.InvokeRandom, 1, nil), "True Programmed", "True CalleeRegistered", "False StandbyMissing", "True Ready", "all", "Redundant", "1 of 2 callees are registered: start 1 more"},
		{"no callee", observed(first, 0, nil), "True Programmed", "False NoCallee", "False NoCallee", "False NoCallee", "none", "Available", "start a callee that registers it with invoke: first"},
		{"scaled to zero", observed(first, 0, func(o *observation) { o.procedure.Spec.ScalesToZero = true }),
			"True Programmed", "False ScaledToZero", "False ScaledToZero", "True ScaledToZero", "none", "Ready", "scalesToZero allows"},
		{"the procedure's service is scaled to zero", observed(first, 0, func(o *observation) { o.ServiceScalesToZero = true }),
			"True Programmed", "False ScaledToZero", "False ScaledToZero", "True ScaledToZero", "none", "", ""},
		{"scaled to zero, and not yet served by all routers", observed(first, 0, func(o *observation) {
			o.procedure.Spec.ScalesToZero = true
			o.Current = 2
		}), "False Pending", "False ScaledToZero", "False ScaledToZero", "False Pending", "none", "", ""},
		{"no callee for a prefix", observed(first, 0, func(o *observation) { o.procedure.Spec.Match = v1alpha1.MatchPrefix }),
			"True Programmed", "False NoCallee", "False NoCallee", "False NoCallee", "none", "Available", "registers it with match: prefix and invoke: first"},
		{"not yet served by all routers", observed(first, 1, func(o *observation) { o.Current = 2 }),
			"False Pending", "True CalleeRegistered", "False StandbyMissing", "False Pending", "demo-1/10", "Programmed", "WampCluster apps/demo"},
		{"another policy is registered", observed(first, 1, func(o *observation) { o.live.Invoke = v1alpha1.InvokeLast }),
			"False PolicyDiffers", "True CalleeRegistered", "False StandbyMissing", "False PolicyDiffers", "demo-1/10", "Programmed", "invoke: last, so further callees are refused: declare enforcement: Override"},
		{"not accepted", observed(first, 0, func(o *observation) { o.Accepted = snapshot.ClusterNotFound(o.Cluster) }),
			"False NotAccepted", "False NotAccepted", "False NotAccepted", "False ClusterNotFound", "none", "Ready", "WampCluster apps/demo not found: create it"},
		{"no router", observed(first, 0, func(o *observation) { o.Reachability, o.Serving, o.Current = routerstate.NoRouters, 0, 0 }),
			"False NoRouters", "False NoRouters", "False NoRouters", "False NoRouters", "none", "Ready", "conditions of WampCluster apps/demo"},
		{"no router is ready", observed(first, 0, func(o *observation) { o.Serving, o.Current = 0, 0 }),
			"False NoRouters", "False NoRouters", "False NoRouters", "False NoRouters", "none", "", ""},
		{"routers do not answer", observed(first, 0, func(o *observation) { o.Reachability = routerstate.Unreachable }),
			"Unknown RoutersSilent", "Unknown RoutersSilent", "Unknown RoutersSilent", "Unknown RoutersSilent", "none", "Ready", "cannot read the state of any router"},
		{"a new procedure before any router has reported", observed(first, 0, func(o *observation) { o.Reachability = routerstate.Unknown }),
			"Unknown NotHeardYet", "Unknown NotHeardYet", "Unknown NotHeardYet", "Unknown NotHeardYet", "none", "", ""},
	} {
		got := status(c.o, now)
		if got.ObservedGeneration != 3 || len(got.Conditions) != 6 || got.ActiveCallee != c.active {
			t.Errorf("%s: %+v, want the active callee %s", c.name, got, c.active)
		}
		for kind, want := range map[string]string{
			"Programmed": c.programmed, "Available": c.available, "Redundant": c.redundant, "Ready": c.ready,
		} {
			condition := meta.FindStatusCondition(got.Conditions, kind)
			if is := string(condition.Status) + " " + condition.Reason; is != want {
				t.Errorf("%s: %s is %s, want %s", c.name, kind, is, want)
			}
			if condition.Message == "" || condition.ObservedGeneration != 3 {
				t.Errorf("%s: condition = %+v, want a message and generation 3", c.name, condition)
			}
			if kind == c.says && !strings.Contains(condition.Message, c.mentions) {
				t.Errorf("%s: %s says %q, want %q in it", c.name, kind, condition.Message, c.mentions)
			}
		}
	}
}

// The status lists at most MaxListedCallees callees, but counts all of them.
func TestCalleeListIsBounded(t *testing.T) {
	got := status(observed(v1alpha1.InvokeLast, 50, nil), now)
	if got.Callees != 50 || len(got.CalleeList) != v1alpha1.MaxListedCallees || got.CalleeList[0].Session != 10 || got.CalleeList[0].Stamp != 100 {
		t.Errorf("the status counts %d callees and lists %d, want 50 and the first %d", got.Callees, len(got.CalleeList), v1alpha1.MaxListedCallees)
	}
	if got.ActiveCallee != "demo-1/59" || got.Registration != 77 {
		t.Errorf("active callee = %s, registration = %d; want the unlisted demo-1/59 and 77", got.ActiveCallee, got.Registration)
	}
}

// Ejected callees are marked in the list, and another callee becomes active. The first ejection causes an event.
func TestEjectedCallees(t *testing.T) {
	for policy, want := range map[v1alpha1.InvocationPolicy]string{
		v1alpha1.InvokeFirst: "demo-1/11", v1alpha1.InvokeLast: "demo-1/12", v1alpha1.InvokeRandom: "all",
	} {
		o := observed(policy, 4, nil)
		before := status(o, now)
		o.live.Callees[0].EjectedUntil, o.live.Callees[3].EjectedUntil = 6000, 7000
		after := status(o, now)
		if after.ActiveCallee != want || after.EjectedCallees != 2 || after.CalleeList[1].EjectedUntil != nil || after.CalleeList[3].EjectedUntil.Unix() != 7000 {
			t.Errorf("%s: %+v, want the active callee %s", policy, after, want)
		}
		if e := ejectionEvent(&before, &after); e == nil || e.Reason != ReasonCalleeEjected {
			t.Errorf("event after the first ejection = %+v, want CalleeEjected", e)
		}
		if e := ejectionEvent(&after, &after); e != nil || ejectionEvent(&after, &before) != nil {
			t.Errorf("event = %+v, want none while an ejection lasts or when it ends", e)
		}
	}
}

// A restarted operator leaves the status unchanged until the routers have reported.
func TestNothingIsWrittenBeforeRoutersAreHeard(t *testing.T) {
	o := observed(v1alpha1.InvokeFirst, 2, nil)
	o.procedure.Status = status(o, now)
	restarted := o
	restarted.Reachability, restarted.Serving, restarted.Current, restarted.live = routerstate.Unknown, 0, 0, view.Procedure{}
	if got := status(restarted, now.Add(time.Hour)); !equality.Semantic.DeepEqual(got, o.procedure.Status) {
		t.Errorf("status = %+v\nwant the unchanged %+v", got, o.procedure.Status)
	}
	// The status also stays unchanged when the routers report the same state as before.
	if got := status(o, now.Add(time.Hour)); !equality.Semantic.DeepEqual(got, o.procedure.Status) {
		t.Errorf("status = %+v\nwant the unchanged %+v", got, o.procedure.Status)
	}
}

package routerstate

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

func keyNamed(uri string) view.ProcedureKey {
	return view.ProcedureKey{Realm: "realm1", URI: uri, Match: v1alpha1.MatchExact}
}

func callee(replica string, session, stamp uint64) v1alpha1.RouterCalleeState {
	return v1alpha1.RouterCalleeState{Replica: replica, Session: session, Stamp: stamp}
}

func procedure(uri string, callees ...v1alpha1.RouterCalleeState) v1alpha1.RouterProcedureState {
	return v1alpha1.RouterProcedureState{
		Realm: "realm1", URI: uri, Match: v1alpha1.MatchExact, Invoke: v1alpha1.InvokeFirst, Registration: 7, Callees: callees,
	}
}

func names(keys []view.ProcedureKey) (out []string) {
	for _, k := range keys {
		out = append(out, k.URI)
	}
	slices.Sort(out)
	return out
}

// Fold ignores lines before the first complete state, applies that state and later deltas, and reports only actual changes.
func TestFold(t *testing.T) {
	r := &view.Report{}
	a, b := callee("demo-0", 1, 10), callee("demo-1", 2, 20)
	for _, step := range []struct {
		name    string
		line    v1alpha1.RouterState
		heard   bool
		changed []string
	}{
		{"a delta before the complete line", v1alpha1.RouterState{Procedures: []v1alpha1.RouterProcedureState{procedure("x", a)}}, false, nil},
		{"the complete line", v1alpha1.RouterState{Complete: true, Router: &v1alpha1.RouterReplicaState{Replica: "demo-0"},
			Procedures: []v1alpha1.RouterProcedureState{procedure("x", a), procedure("y", a), procedure("empty")}}, true, []string{"x", "y"}},
		{"an empty line", v1alpha1.RouterState{}, true, nil},
		{"a delta that changes nothing", v1alpha1.RouterState{Procedures: []v1alpha1.RouterProcedureState{procedure("x", a)}}, true, nil},
		{"a delta adds a callee", v1alpha1.RouterState{Procedures: []v1alpha1.RouterProcedureState{procedure("x", a, b)}}, true, []string{"x"}},
		{"a delta removes a procedure", v1alpha1.RouterState{Procedures: []v1alpha1.RouterProcedureState{procedure("y")}}, true, []string{"y"}},
		{"a delta removes an absent procedure", v1alpha1.RouterState{Procedures: []v1alpha1.RouterProcedureState{procedure("y")}}, true, nil},
		{"a complete line replaces x with z", v1alpha1.RouterState{Complete: true,
			Procedures: []v1alpha1.RouterProcedureState{procedure("z", b)}}, true, []string{"x", "z"}},
	} {
		changed, heard := r.Fold(&step.line)
		if heard != step.heard || !slices.Equal(names(changed.Procedures), step.changed) {
			t.Errorf("%s: line applied = %v, changed = %v; want %v, %v", step.name, heard, names(changed.Procedures), step.heard, step.changed)
		}
	}
	if r.Router.Replica != "demo-0" || len(r.Procedures) != 1 {
		t.Errorf("final report = %+v, want demo-0 with one procedure", r)
	}
}

func reportOf(procedures ...v1alpha1.RouterProcedureState) *view.Report {
	r := &view.Report{}
	r.Fold(&v1alpha1.RouterState{Complete: true, Procedures: procedures})
	return r
}

// A router's own report decides about its callees. Other routers' reports about them count only while that router is silent.
func TestMerge(t *testing.T) {
	c0, c1, c2 := callee("demo-0", 1, 30), callee("demo-1", 2, 10), callee("demo-2", 3, 20)
	for _, c := range []struct {
		name    string
		reports map[string]*view.Report
		want    []v1alpha1.RouterCalleeState
	}{
		{"all routers agree, and callees are sorted by stamp", map[string]*view.Report{
			"demo-0": reportOf(procedure("x", c1, c2, c0)), "demo-1": reportOf(procedure("x", c0, c1, c2)), "demo-2": reportOf(procedure("x", c0, c1, c2)),
		}, []v1alpha1.RouterCalleeState{c1, c2, c0}},
		{"a callee's own router no longer reports it", map[string]*view.Report{
			"demo-0": reportOf(procedure("x", c0, c1)), "demo-1": reportOf(),
		}, []v1alpha1.RouterCalleeState{c0}},
		{"only a callee's own router reports it", map[string]*view.Report{
			"demo-0": reportOf(), "demo-1": reportOf(procedure("x", c1)),
		}, []v1alpha1.RouterCalleeState{c1}},
		{"a callee's own router is silent", map[string]*view.Report{
			"demo-0": reportOf(procedure("x", c0, c2)), "demo-1": reportOf(procedure("x", c2)),
		}, []v1alpha1.RouterCalleeState{c2, c0}},
		{"no router reports the procedure", map[string]*view.Report{"demo-0": reportOf()}, nil},
		{"all routers are silent", nil, nil},
	} {
		got, found := merge(keyNamed("x"), c.reports)
		if !slices.Equal(got.Callees, c.want) || found != (len(c.want) > 0) {
			t.Errorf("%s: callees = %v, want %v", c.name, got.Callees, c.want)
		}
		if found && (got.Registration != 7 || got.Invoke != v1alpha1.InvokeFirst) {
			t.Errorf("%s: procedure = %+v, want registration 7 with the policy first", c.name, got)
		}
	}
}

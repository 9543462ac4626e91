package ui

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/rules/services"
	"github.com/wamp-operator/wamp-operator/internal/testing/servicestates"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/linkhealth"
)

func TestPageAgreesWithTheView(t *testing.T) {
	servicestates.Each(t, func(c *servicestates.Case) {
		h := newHub(unreachableCluster{})
		h.config.services = map[string]*v1alpha1.WampService{c.Service.ID(): c.Service}
		for _, name := range slices.Sorted(maps.Keys(c.States)) {
			h.peers[name] = &peer{Name: name, hub: h, hasFullStream: true}
			h.peers[name].applyLine(t.Context(), &view.State{RouterState: *c.States[name]})
		}
		row := h.services(c.Service.ID())[0]
		var roles []string
		for _, instance := range row.Detail.Instances {
			roles = append(roles, instance.Role)
		}
		if !slices.Equal(roles, c.Roles) || row.Holder != c.ActiveName() {
			t.Errorf("the roles are %v, and %q is active, want %v and %q", roles, row.Holder, c.Roles, c.ActiveName())
		}
		if len(c.Problems) == 0 && row.Severity != "" || len(c.Problems) > 0 && row.State != c.Problems[0].Summary {
			t.Errorf("the state is %q, want it to match the problems %v", row.State, c.Problems)
		}
	})
}

func TestProcedureIsScaledToZero(t *testing.T) {
	service := &v1alpha1.WampService{Spec: v1alpha1.WampServiceSpec{
		Realm: "shop", ScalesToZero: true, Procedures: []v1alpha1.ServiceProcedure{{URI: "pool.", Match: v1alpha1.MatchPrefix}},
	}}
	service.Name = "pool"
	service.Default()
	for _, test := range []struct {
		uri, note          string
		callees            int
		scalesToZero, want bool
	}{
		{uri: "com.idle", scalesToZero: true, want: true},
		{uri: "pool.idle", want: true},
		{uri: "com.dead"},
		{uri: "com.awake", scalesToZero: true, callees: 1},
		{uri: "com.refused", scalesToZero: true, note: "not Accepted"},
	} {
		h := newHub(unreachableCluster{})
		h.config.services = map[string]*v1alpha1.WampService{service.ID(): service}
		h.config.index = services.NewIndex([]*v1alpha1.WampService{service}, nil)
		d := NewDeclaration(&v1alpha1.WampProcedure{Spec: v1alpha1.WampProcedureSpec{
			Realm: "shop", URI: test.uri, Match: v1alpha1.MatchExact, ScalesToZero: test.scalesToZero,
		}})
		d.Note = test.note
		h.declared[d.ProcedureKey] = d
		if test.callees > 0 {
			h.registered[d.ProcedureKey] = v1alpha1.RouterProcedureState{Callees: make([]v1alpha1.RouterCalleeState, test.callees)}
		}
		if got := h.procedure(d.ProcedureKey).ScaledToZero; got != test.want {
			t.Errorf("%s: ScaledToZero is %t, want %t", test.uri, got, test.want)
		}
	}
}

func TestBacklogOfAJobIsANotice(t *testing.T) {
	h := newHub(unreachableCluster{})
	reading := view.JobProgress{Realm: "shop", Service: "mail", Topic: "com.placed", Backlog: 30}
	h.peers["a"] = &peer{hub: h, connected: true, reportedProblems: &view.Problems{Jobs: []view.JobProgress{reading}}}
	h.mergeProblems()
	const want = "The job has yet to handle 30 events of com.placed."
	if got := h.notices(); len(got) != 1 || got[0].Text != want || got[0].Severity != informational {
		t.Errorf("the notices are %+v, want one informational notice with the text %q", got, want)
	}
}

func TestBreaksOfALinkAreANotice(t *testing.T) {
	h := newHub(unreachableCluster{})
	unhealthy := view.UnhealthyLink{Routers: view.LinkEnds("b", "a"), Breaks: linkhealth.FailureSeries{Count: 6, Last: time.Now()}}
	h.peers["a"] = &peer{hub: h, connected: true, reportedProblems: &view.Problems{Links: []view.UnhealthyLink{unhealthy}}}
	h.mergeProblems()
	const want = "The link between a and b broke 6 times"
	if got := h.notices(); len(got) != 1 || got[0].Title != want || got[0].Severity != informational {
		t.Errorf("the notices are %+v, want one informational notice with the title %q", got, want)
	}
}

// A router that hangs has last reported that it is ready. The other routers know better.
func TestRouterThatOthersHaveLostIsNotReady(t *testing.T) {
	h := newHub(unreachableCluster{})
	for name, members := range map[string][]string{"a": {"a", "b"}, "b": {"a", "b"}, "c": {"a", "b", "c"}} {
		state := &v1alpha1.RouterReplicaState{Ready: true, Members: members}
		h.peers[name] = &peer{Name: name, hub: h, connected: true, report: view.Report{Router: state}}
	}
	for name, want := range map[string]string{"a": "ready", "b": "ready", "c": "cut off"} {
		if got := h.peers[name].view().State; got != want {
			t.Errorf("the state of %s is %q, want %q", name, got, want)
		}
	}
}

package view

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func reasons(found []Problem) []Reason {
	var out []Reason
	for _, p := range found {
		out = append(out, p.Reason)
	}
	return out
}

func TestOfProcedure(t *testing.T) {
	type callees = []v1alpha1.RouterCalleeState
	first := v1alpha1.WampProcedureSpec{Invoke: v1alpha1.InvokeFirst}
	scaled := v1alpha1.WampProcedureSpec{Invoke: v1alpha1.InvokeFirst, Standbys: new(int32(0)), Hold: &metav1.Duration{Duration: time.Minute}}
	for name, c := range map[string]struct {
		spec    v1alpha1.WampProcedureSpec
		invoke  v1alpha1.InvocationPolicy
		callees callees
		want    []Reason
	}{
		"a callee and a standby":                              {first, "first", callees{{}, {}}, nil},
		"no callee":                                           {first, "", nil, []Reason{NoCallee}},
		"scaled to zero":                                      {scaled, "", nil, nil},
		"the last standby is gone":                            {first, "first", callees{{}}, []Reason{StandbyMissing}},
		"the standby is drained":                              {first, "first", callees{{}, {Drained: true}}, []Reason{StandbyMissing}},
		"one of three callees is drained":                     {first, "first", callees{{}, {}, {Drained: true}}, nil},
		"one of three callees is ejected":                     {first, "first", callees{{}, {}, {EjectedUntil: 1}}, []Reason{CalleesFailing}},
		"no callee is usable":                                 {first, "first", callees{{Unreachable: true}, {Drained: true}}, []Reason{NoUsableCallee}},
		"single has no standby":                               {v1alpha1.WampProcedureSpec{Invoke: v1alpha1.InvokeSingle}, "single", callees{{}}, nil},
		"the registered policy differs from the declared one": {first, "last", callees{{}, {}}, []Reason{PolicyDiffers}},
	} {
		got := reasons(EvaluateProcedure(&c.spec, &v1alpha1.RouterProcedureState{Invoke: c.invoke, Callees: c.callees}))
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: reasons = %v, want %v", name, got, c.want)
		}
	}
}

func TestOfService(t *testing.T) {
	service := &v1alpha1.WampService{Name: "billing"}
	service.Default()
	type instances = []v1alpha1.RouterInstanceState
	for name, c := range map[string]struct {
		state v1alpha1.RouterServiceState
		want  []Reason
	}{
		"two complete instances":                {v1alpha1.RouterServiceState{Instances: instances{{}, {}}, Active: 1}, nil},
		"no instance":                           {v1alpha1.RouterServiceState{MissingCount: 1}, []Reason{NoCallee}},
		"the standby lacks a procedure":         {v1alpha1.RouterServiceState{Instances: instances{{}, {Lacks: 1}}, Active: 1}, []Reason{StandbyMissing}},
		"the active instance lacks a procedure": {v1alpha1.RouterServiceState{Instances: instances{{}, {}}, Active: 1, MissingCount: 1}, []Reason{ProceduresMissing}},
		"no instance is active":                 {v1alpha1.RouterServiceState{Instances: instances{{}, {}}}, []Reason{NoUsableCallee}},
		"with a limitation":                     {v1alpha1.RouterServiceState{Instances: instances{{}, {}}, Active: 1, Limitations: []string{"Limited."}}, []Reason{GuaranteeLimited}},
	} {
		if got := reasons(EvaluateService(service, &c.state)); !slices.Equal(got, c.want) {
			t.Errorf("%s: reasons = %v, want %v", name, got, c.want)
		}
	}
}

func TestOfCalls(t *testing.T) {
	for _, c := range []struct {
		calls CallCounts
		want  []Reason
	}{
		{CallCounts{All: 24, Timeouts: 24}, []Reason{CallsFail}},
		{CallCounts{All: 4, Errors: 4}, nil},
		{CallCounts{All: 40, Errors: 40, ApplicationErrors: 36}, nil},
		{CallCounts{All: 1000, Errors: 30, Lost: 20, Late: 10}, nil},
		{CallCounts{All: 1000, Errors: 30, Lost: 21, Late: 11}, []Reason{CallsFail, CallsSlow}},
		{CallCounts{All: 1000, Unserved: 5}, []Reason{CallsUnserved}},
	} {
		if got := reasons(EvaluateCalls(Subject{}, &c.calls)); !slices.Equal(got, c.want) {
			t.Errorf("%+v: reasons = %v, want %v", c.calls, got, c.want)
		}
	}
}

func TestMergeListsEachProblemOnce(t *testing.T) {
	subject := Subject{Realm: "shop", URI: "com.shop.pay", Match: v1alpha1.MatchExact}
	answers := map[string]*Problems{}
	for _, router := range []string{"a", "b"} {
		found := []Problem{{Reason: StandbyMissing, Subject: subject}}
		answers[router] = NewProblems(append(found, EvaluateCalls(subject, &CallCounts{Routers: []string{router}, All: 10, Timeouts: 6})...))
	}
	got := MergeProblems(answers).Problems
	if !slices.Equal(reasons(got), []Reason{CallsFail, StandbyMissing}) || !strings.HasPrefix(got[0].Text, "12 of the last 20 calls at a, b failed: 12 timed out.") {
		t.Errorf("problems = %+v, want CallsFail for 12 of 20 calls at a and b, and StandbyMissing", got)
	}
}

func TestListKeepsTheMostSevere(t *testing.T) {
	all := slices.Repeat([]Problem{{Reason: StandbyMissing}}, MaxProblems)
	list := NewProblems(append(all, Problem{Reason: NoCallee}))
	if list.Problems[0].Reason != NoCallee || len(list.Problems) != MaxProblems || list.Omitted != 1 {
		t.Errorf("got %d problems, the first %v, and %d omitted; want %d, NoCallee and 1", len(list.Problems), list.Problems[0], list.Omitted, MaxProblems)
	}
}

func TestPoolWithOneWorker(t *testing.T) {
	for invoke, want := range map[v1alpha1.InvocationPolicy]string{
		v1alpha1.InvokeFirst:      "no standby",
		v1alpha1.InvokeRoundRobin: "no standby (only one worker)",
		v1alpha1.InvokeRandom:     "no standby (only one worker)",
	} {
		state := &v1alpha1.RouterProcedureState{Invoke: invoke, Callees: make([]v1alpha1.RouterCalleeState, 1)}
		got := EvaluateProcedure(&v1alpha1.WampProcedureSpec{Invoke: invoke}, state)
		if len(got) != 1 || got[0].Summary != want {
			t.Errorf("%s: problems = %+v, want %q", invoke, got, want)
		}
	}
}

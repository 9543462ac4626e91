package main

import (
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// exampleService returns a round-robin WampService with a canary group. Its procedures include com.example.add.
func exampleService(name string) *v1alpha1.WampService {
	service := &v1alpha1.WampService{Namespace: "shop", Name: name, Spec: v1alpha1.WampServiceSpec{
		ClusterRef: v1alpha1.ClusterReference{Name: "demo"},
		Realm:      "realm1",
		Invoke:     v1alpha1.InvokeRoundRobin,
		Procedures: []v1alpha1.ServiceProcedure{{URI: "com.example.a", Match: v1alpha1.MatchPrefix}, {URI: "com.example.refund"}},
		Traffic:    v1alpha1.Traffic{{Instances: "canary-*", Percent: 5}},
	}}
	service.Default()
	service.Status.Instances = 2
	service.Status.Conditions = []metav1.Condition{
		{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionTrue},
		{Type: v1alpha1.ConditionAvailable, Status: metav1.ConditionFalse, Message: "No instance has registered com.example.refund."},
	}
	for _, instance := range []string{"stable-0", "canary-0"} {
		service.Status.InstanceList = append(service.Status.InstanceList, v1alpha1.InstanceStatus{Instance: instance})
	}
	return service
}

func TestDrainAndUndrain(t *testing.T) {
	service := exampleService("billing")
	p := newFakePlugin(t, interceptor.Funcs{}, service, exampleService("subtract"))
	s, _ := p.connect(p)
	canary := service.Spec.Traffic[0]
	drained := v1alpha1.Traffic{{Instances: "canary-*"}, canary}
	for _, step := range []struct {
		line, says string
		fails      bool
		traffic    v1alpha1.Traffic
	}{
		{"drain billing stabel-0", "no callee of WampService shop/billing has an instance name", true, v1alpha1.Traffic{canary}},
		{"drain billing canary-*", "drained canary-*", false, drained},
		{"drain wampservice/billing canary-*", "drained canary-*", false, drained},
		{"drain billing stable-0", "would be left", true, drained},
		{"undrain billing canary-0", `with the entry "canary-*"`, true, drained},
		{"undrain billing canery-*", `drains ["canary-*"], but not "canery-*"`, true, drained},
		{"undrain billing stable-0", "is not drained", false, drained},
		{"drain billing stable-0 --force", "drained stable-0", false, append(v1alpha1.Traffic{{Instances: "stable-0"}}, drained...)},
		{"undrain billing stable-0", "undrained stable-0", false, drained},
		{"undrain billing canary-*", "undrained canary-*", false, v1alpha1.Traffic{canary}},
		{"undrain billing canary-*", "is not drained", false, v1alpha1.Traffic{canary}},
		{"drain subtract x", "write wampservice/subtract or wampprocedure/subtract", true, v1alpha1.Traffic{canary}},
		{"drain wampprocedure/subtract x --force", "WampProcedure shop/subtract: drained x", false, v1alpha1.Traffic{canary}},
		{"undrain wampprocedure/subtract x", "undrained x", false, v1alpha1.Traffic{canary}},
		{"drain nothing x", "not found", true, v1alpha1.Traffic{canary}},
	} {
		out, err := run(p, strings.Fields(step.line)...)
		if err != nil {
			out = err.Error()
		}
		if (err != nil) != step.fails || !strings.Contains(out, step.says) {
			t.Errorf("%s: %q (error: %v), want %q", step.line, out, err != nil, step.says)
		}
		var stored v1alpha1.WampService
		if err := s.Client.Get(t.Context(), client.ObjectKeyFromObject(service), &stored); err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(stored.Spec.Traffic, step.traffic) {
			t.Fatalf("%s: traffic is %v, want %v", step.line, stored.Spec.Traffic, step.traffic)
		}
	}
}

func TestListsKnowServices(t *testing.T) {
	p := newFakePlugin(t, interceptor.Funcs{}, exampleService("billing"))
	for line, wanted := range map[string][]string{
		"procedures demo": {"wampservice/billing", "com.example.refund"},
		"explain billing": {"WampService shop/billing is not Ready", "No instance has registered com.example.refund."},
	} {
		out, err := run(p, strings.Fields(line)...)
		if err != nil || strings.Contains(out, "not declared") {
			t.Errorf("%s returned %v, want success and no undeclared procedure:\n%s", line, err, out)
		}
		for _, want := range wanted {
			if !strings.Contains(out, want) {
				t.Errorf("%s does not say %q:\n%s", line, want, out)
			}
		}
	}
}

func TestDrainAsksForForceIfProceduresGoMissing(t *testing.T) {
	instance := func(name string, lacks int32, lacked ...string) v1alpha1.InstanceStatus {
		return v1alpha1.InstanceStatus{Instance: name, Lacks: lacks, LackedProcedures: v1alpha1.NewURIList(lacked...)}
	}
	for name, test := range map[string]struct {
		invoke v1alpha1.InvocationPolicy
		others []v1alpha1.InstanceStatus
		lost   string
	}{
		"a complete standby":                                {v1alpha1.InvokeFirst, []v1alpha1.InstanceStatus{instance("b", 1, "x"), instance("c", 0)}, ""},
		"incomplete standbys":                               {v1alpha1.InvokeFirst, []v1alpha1.InstanceStatus{instance("b", 2, "x", "z"), instance("c", 1, "y")}, "serve y:"},
		"the remaining pool serves all procedures":          {v1alpha1.InvokeRandom, []v1alpha1.InstanceStatus{instance("b", 1, "x"), instance("c", 1, "y")}, ""},
		"the remaining pool lacks a procedure":              {v1alpha1.InvokeRandom, []v1alpha1.InstanceStatus{instance("b", 2, "x", "z"), instance("c", 2, "y", "z")}, "serve z:"},
		"more procedures are missing than the status lists": {v1alpha1.InvokeFirst, []v1alpha1.InstanceStatus{instance("b", 9, "x")}, "x and up to 8 more"},
		"the routers do not name the missing procedures":    {v1alpha1.InvokeFirst, []v1alpha1.InstanceStatus{instance("b", 2)}, "up to 2 of its procedures"},
	} {
		service := exampleService("billing")
		service.Spec.Invoke = test.invoke
		service.Status.InstanceList = append(test.others, instance("a", 0))
		service.Status.Instances = int32(len(service.Status.InstanceList))
		verify := func(check instanceCheck) error { return check(service.Status.InstanceList) }
		_, _, err := drain(declaration{service: service}, verify, "a", false)
		if (err != nil) != (test.lost != "") || err != nil && !strings.Contains(err.Error(), test.lost) {
			t.Errorf("%s: error %v, want %q", name, err, test.lost)
		}
		_, _, err = drain(declaration{service: service}, verify, "a", true)
		if err != nil {
			t.Errorf("%s: drain with --force failed: %v", name, err)
		}
	}
}

package services

import (
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func newService(t *testing.T, spec string) *v1alpha1.WampService {
	t.Helper()
	service := &v1alpha1.WampService{}
	if err := yaml.UnmarshalStrict([]byte("{realm: realm1, "+spec+"}"), &service.Spec); err != nil {
		t.Fatal(err)
	}
	service.Default()
	return service
}

func newProcedure(t *testing.T, spec string) *v1alpha1.WampProcedure {
	t.Helper()
	procedure := &v1alpha1.WampProcedure{}
	if err := yaml.UnmarshalStrict([]byte("{realm: realm1, "+spec+"}"), &procedure.Spec); err != nil {
		t.Fatal(err)
	}
	procedure.Default()
	return procedure
}

func TestWampProcedureOverridesIdempotentAndRerouteOnlyIfItStatesThem(t *testing.T) {
	const on, off = ", idempotent: true, reroute: true", ", idempotent: false, reroute: false"
	for _, test := range []struct {
		service, entry, procedure string
		want                      bool
	}{
		{service: on, want: true},
		{service: on, procedure: off, want: false},
		{entry: on, want: true},
		{entry: on, procedure: off, want: false},
		{service: on, entry: off, want: false},
		{service: on, entry: off, procedure: on, want: true},
	} {
		service := newService(t, "procedures: [{uri: com.pay"+test.entry+"}]"+test.service)
		procedure := newProcedure(t, "uri: com.pay"+test.procedure)
		index := NewIndex([]*v1alpha1.WampService{service}, []*v1alpha1.WampProcedure{procedure})
		_, spec := index.Lookup("realm1", "exact", "com.pay")
		if *spec.Idempotent != test.want || *spec.Reroute != test.want {
			t.Errorf("%+v: idempotent is %t and reroute is %t", test, *spec.Idempotent, *spec.Reroute)
		}
	}
}

func TestLookupAppliesTheMostSpecificSetting(t *testing.T) {
	service := newService(t, `timeout: 1s, procedures: [
		{uri: com.a.b.charge, idempotent: false},
		{uri: com.a.b., match: prefix, timeout: 4s},
		{uri: com.a., match: prefix, timeout: 3s, idempotent: true},
		{uri: com..health, match: wildcard, timeout: 2s},
		{uri: org.plain}]`)
	slow := newProcedure(t, `uri: com.a.slow, timeout: 9s, failover: {maxAttempts: 1}`)
	index := NewIndex([]*v1alpha1.WampService{service}, []*v1alpha1.WampProcedure{slow})
	for _, test := range []struct {
		match      v1alpha1.MatchPolicy
		uri        string
		timeout    time.Duration // 0 for a procedure outside the service
		idempotent bool
		attempts   int32
	}{
		{"exact", "com.a.slow", 9 * time.Second, true, 1},
		{"exact", "org.plain", time.Second, false, 3},
		{"exact", "com.x.health", 2 * time.Second, false, 3},
		{"wildcard", "com..health", 2 * time.Second, false, 3},
		{"exact", "com.a.health", 3 * time.Second, true, 3},
		{"prefix", "com.a.files.", 3 * time.Second, true, 3},
		{"exact", "com.a.b.charge", 4 * time.Second, false, 3},
		{"prefix", "org.plain", 0, false, 0},
		{"prefix", "com.", 0, false, 0},
		{"exact", "com.x.y.health", 0, false, 0},
	} {
		found, spec := index.Lookup("realm1", test.match, test.uri)
		if (found != nil) != (test.timeout != 0) {
			t.Errorf("%s %s: belongs to the service: %v, want %v", test.match, test.uri, found != nil, found == nil)
		}
		if found == nil {
			continue
		}
		if spec.Timeout.Duration != test.timeout || *spec.Idempotent != test.idempotent || *spec.Failover.MaxAttempts != test.attempts {
			t.Errorf("%s %s: timeout %v, idempotent %v, maxAttempts %d; want %v, %v, %d", test.match, test.uri, spec.Timeout, *spec.Idempotent, *spec.Failover.MaxAttempts, test.timeout, test.idempotent, test.attempts)
		}
		if spec.Invoke != v1alpha1.InvokeFirst || !spec.Exclusive(v1alpha1.PartitionMajority) {
			t.Errorf("%s %s does not have the election of the service: %+v", test.match, test.uri, spec)
		}
	}
	if found, _ := index.Lookup("other", "exact", "org.plain"); found != nil {
		t.Error("the service has a procedure of another realm")
	}
}

func TestExclusiveByDefault(t *testing.T) {
	// The two expected values are for the partition policies AllSides and Majority.
	for spec, want := range map[string][2]bool{
		"invoke: first":                {false, true},
		"invoke: single":               {false, true},
		"invoke: roundrobin":           {false, false},
		"failover: {exclusive: false}": {false, false},
		"failover: {exclusive: true}":  {false, true},
	} {
		settings := newService(t, spec).Spec.ProcedureSpec()
		got := [2]bool{settings.Exclusive(v1alpha1.PartitionAllSides), settings.Exclusive(v1alpha1.PartitionMajority)}
		if got != want {
			t.Errorf("%s: exclusive = %v, want %v", spec, got, want)
		}
	}
}

func TestServicesThatOverlapConflict(t *testing.T) {
	for _, test := range []struct {
		a, b     string
		conflict bool
	}{
		{"{uri: com.a}", "{uri: com.a}", true},
		{"{uri: com.a}", "{uri: com.ab}", false},
		{"{uri: com.a, match: prefix}", "{uri: com.ab}", true},
		{"{uri: com.a., match: prefix}", "{uri: com.a}", false},
		{"{uri: com., match: prefix}", "{uri: com.a., match: prefix}", true},
		{"{uri: com.b., match: prefix}", "{uri: com.a., match: prefix}", false},
		{"{uri: com..add, match: wildcard}", "{uri: com.a.add}", true},
		{"{uri: com..add, match: wildcard}", "{uri: com.a., match: prefix}", true},
		{"{uri: com..add, match: wildcard}", "{uri: com.a.b., match: prefix}", false},
		{"{uri: com..add, match: wildcard}", "{uri: com.a., match: wildcard}", true},
		{"{uri: com..add, match: wildcard}", "{uri: com..sub, match: wildcard}", false},
	} {
		for _, order := range [][2]string{{test.a, test.b}, {test.b, test.a}} {
			var claims ConflictChecker
			claims.AddService(newService(t, "procedures: ["+order[0]+"]"))
			conflict := claims.AddService(newService(t, "procedures: ["+order[1]+"]"))
			if (conflict != nil) != test.conflict {
				t.Errorf("adding %s, then %s: conflict = %+v, want a conflict = %t", order[0], order[1], conflict, test.conflict)
			}
		}
	}
}

func TestWhatAProcedureMayRefine(t *testing.T) {
	for _, test := range []struct{ service, procedure, conflict string }{
		{"invoke: first", "timeout: 1m, hold: 1s, idempotent: true", ""},
		{"invoke: first", "invoke: last", "invoke: last"},
		{"invoke: random", "timeout: 1m", "set the same policy"},
		{"invoke: random", "invoke: random, selection: {by: LeastBusy}", ""},
		{"invoke: random", "invoke: random, http: {url: 'https://example.com'}", "spec.http"},
		{"invoke: random", "invoke: random, traffic: [{instances: a, percent: 5}]", "spec.traffic"},
		{"failover: {finishWithin: 1m}", "failover: {maxAttempts: 1}", ""},
		{"failover: {prefer: [a]}", "invoke: first, failover: {prefer: [a], unresponsiveAfter: 10s}", ""},
		{"failover: {prefer: [a]}", "invoke: first, failover: {prefer: [b]}", "failover.prefer"},
		{"invoke: first", "failover: {exclusive: true}", ""},
		{"failover: {exclusive: false}", "failover: {}", ""},
		{"failover: {exclusive: false}", "failover: {exclusive: true}", "failover.exclusive"},
		{"invoke: first", "failover: {returnWithin: 0s}", "failover.returnWithin"},
	} {
		service := newService(t, "procedures: [{uri: com., match: prefix}], "+test.service)
		procedure := newProcedure(t, "uri: com.add, "+test.procedure)
		var serviceFirst, procedureFirst ConflictChecker
		serviceFirst.AddService(service)
		procedureFirst.AddProcedure(procedure)
		for _, conflict := range []*Conflict{serviceFirst.AddProcedure(procedure), procedureFirst.AddService(service)} {
			if (conflict != nil) != (test.conflict != "") || conflict != nil && !strings.Contains(conflict.Reason, test.conflict) {
				t.Errorf("%s in a service with %s: %+v, want %q", test.procedure, test.service, conflict, test.conflict)
			}
		}
	}
}

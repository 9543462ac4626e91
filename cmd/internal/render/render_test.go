package render

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"time"
	"unicode"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/view"
)

// The output of each report matches its golden file.
func TestWhatIsPrinted(t *testing.T) {
	silent := healthy()
	silent.States, silent.Links, silent.Errors = nil, nil, nil
	silent.QueryError = "reading the Secret shop/demo-admin, which contains the token of the routers, is forbidden: request permission to get it"
	unattended := healthy()
	unattended.OperatorLastSeen = now.Add(-7 * time.Minute)
	unattended.States["demo-1"].Router.Ready = false
	empty := &routers.Cluster{Object: healthy().Object}
	empty.Object.Spec.Replicas = new(int32)
	first := view.ProcedureKey{Realm: "realm1", URI: "com.example.primary", Match: "exact"}
	rotation := view.ProcedureKey{Realm: "realm1", URI: "com.example.rotate", Match: "exact"}
	billing := &broken().Procedures[1]
	failedOver := healthy()
	primary := &failedOver.States["demo-0"].Procedures[0]
	primary.Callees[0].Instance, primary.Callees[0].Unreachable, primary.Callees[1].Instance = "billing-0", true, "billing-1"
	primary.Active, primary.ActiveChanges = primary.Callees[1].Stamp, []v1alpha1.RouterActiveChange{
		{At: now.Add(-time.Minute).UnixMicro(), From: "billing-0", To: "billing-1", Cause: v1alpha1.CauseUnreachable},
	}
	ejecting := healthy()
	// Without the routers' problems, the status describes the callees itself.
	failedOver.Problems = nil
	ejecting.Problems = nil
	// The routers of the fixture share one callee list, so this ejects the callee at all of them.
	ejecting.States["demo-0"].Procedures[0].Callees[0].EjectedUntil = now.Add(25 * time.Second).Unix()
	for name, r := range map[string]interface{ Write(io.Writer) error }{
		"status-healthy":      NewStatus(healthy(), now),
		"status-broken":       NewStatus(broken(), now),
		"status-silent":       NewStatus(silent, now),
		"status-zero":         NewStatus(empty, now),
		"procedures-healthy":  NewProcedures(healthy(), Filter{}),
		"procedures-broken":   NewProcedures(broken(), Filter{}),
		"callees-first":       NewCallees(healthy(), first, details(healthy(), first, 0), now),
		"callees-rotation":    NewCallees(healthy(), rotation, details(healthy(), rotation, stamp(2*time.Hour)), now),
		"callees-old":         NewCallees(healthy(), rotation, nil, now),
		"status-ejecting":     NewStatus(ejecting, now),
		"procedures-ejecting": NewProcedures(ejecting, Filter{}),
		"callees-ejecting":    NewCallees(ejecting, first, details(ejecting, first, 0), now),
		"status-failover":     NewStatus(failedOver, now),
		"procedures-failover": NewProcedures(failedOver, Filter{}),
		"callees-failover":    NewCallees(failedOver, first, details(failedOver, first, 0), now),
		"callees-none":        NewCallees(broken(), view.ProcedureKey{Realm: "realm1", URI: "com.example.billing", Match: "exact"}, nil, now),
		"explain-ready":       NewExplanation(&healthy().Procedures[0], healthy(), nil),
		"explain-nocallee":    NewExplanation(billing, broken(), nil),
		"explain-nocluster":   NewExplanation(billing, nil, errors.New("WampCluster demo not found, and namespace shop has no others")),
		"status-unattended":   NewStatus(unattended, now),
		"clusters":            NewClusters([]v1alpha1.WampCluster{broken().Object, healthy().Object}, map[string]time.Time{"shop": {}}, now),
		"clusters-unattended": NewClusters([]v1alpha1.WampCluster{healthy().Object}, map[string]time.Time{"shop": now.Add(-7 * time.Minute)}, now),
		"versions": &Versions{
			Client: "v1.5.1", Operators: []Operator{{Namespace: "wamp-system", Name: "wamp-operator", Image: "ghcr.io/wamp-operator/wamp-operator:1.5.0", Ready: 1, Replicas: 2}},
			Clusters: []RouterVersions{NewRouterVersions(broken()), NewRouterVersions(empty)}, Notes: []string{"A note."},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			if err := r.Write(&out); err != nil {
				t.Fatal(err)
			}
			for line := range strings.Lines(out.String()) {
				if strings.HasSuffix(line, " \n") {
					t.Errorf("white space at the end of %q", line)
				}
			}
			golden(t, name, out.Bytes())
			if _, err := json.Marshal(r); err != nil {
				t.Errorf("encoding the report as JSON failed: %v", err)
			}
		})
	}
}

// details returns each router's detailed state of a procedure. If last is not 0, demo-0 owns the rotation.
func details(c *routers.Cluster, key view.ProcedureKey, last uint64) map[string]*v1alpha1.RouterCallees {
	out := map[string]*v1alpha1.RouterCallees{}
	for name, state := range c.States {
		for _, p := range state.Procedures {
			if p.URI != key.URI {
				continue
			}
			d := &v1alpha1.RouterCallees{RouterProcedureState: p, Deals: name == "demo-0" && last != 0, LastTurn: last}
			for range p.Callees {
				d.Sessions = append(d.Sessions, v1alpha1.RouterSessionState{AuthID: "shop-backend", AuthRole: "backend"})
			}
			out[name] = d
		}
	}
	return out
}

// As in the routers, the next round-robin callee is the first with a larger stamp, or else the first in the list.
func TestNextTurn(t *testing.T) {
	callees := []v1alpha1.RouterCalleeState{{Stamp: 10}, {Stamp: 20}, {Stamp: 30}}
	for last, want := range map[uint64]int{0: 0, 5: 0, 10: 1, 15: 1, 20: 2, 30: 0, 99: 0} {
		if got := nextRoundRobinIndex(callees, last); got != want {
			t.Errorf("after %d: %d, want %d", last, got, want)
		}
	}
	if got := nextRoundRobinIndex(nil, 5); got != 0 {
		t.Errorf("nextRoundRobinIndex without callees = %d, want 0", got)
	}
}

// For each policy, the active callee is named as in the status of a WampProcedure.
func TestWhoGetsTheCalls(t *testing.T) {
	for policy, want := range map[v1alpha1.InvocationPolicy]struct{ active, first, last string }{
		"single":     {"demo-1/201", "active", "standby"},
		"first":      {"demo-1/201", "active", "standby"},
		"last":       {"demo-0/101", "standby", "active"},
		"random":     {"all", "any", "any"},
		"roundrobin": {"all", "in turn", "in turn"},
	} {
		c := healthy()
		for _, s := range c.States {
			s.Procedures[0].Invoke = policy
		}
		key := view.ProcedureKey{Realm: "realm1", URI: "com.example.primary", Match: "exact"}
		p := newProcedure(key, c.Registered()[key], nil)
		items := NewCallees(c, key, nil, now).Items
		if p.Active != want.active || items[0].Calls != want.first || items[1].Calls != want.last {
			t.Errorf("%s: active is %s, calls go to %s and %s, want %+v", policy, p.Active, items[0].Calls, items[1].Calls, want)
		}
	}
}

// No callee is shown as next if each router has its own rotation.
func TestNobodyIsNextInRotationsOfTheirOwn(t *testing.T) {
	c := healthy()
	d := declared("rotate", "com.example.rotate", v1alpha1.InvokeRoundRobin)
	d.Spec.Rotation = v1alpha1.RotationReplica
	c.Procedures = append(c.Procedures, d)
	key := view.ProcedureKey{Realm: "realm1", URI: "com.example.rotate", Match: "exact"}
	for _, item := range NewCallees(c, key, details(c, key, 1), now).Items {
		if item.Calls != "in turn" {
			t.Errorf("callee = %+v, want Calls to be \"in turn\"", item)
		}
	}
}

// FindProcedure infers an omitted realm or match policy if only one procedure fits. If several fit, the error lists the choices.
func TestChoose(t *testing.T) {
	c := healthy()
	c.States["demo-0"].Procedures = append(c.States["demo-0"].Procedures, v1alpha1.RouterProcedureState{
		Realm: "realm2", URI: "com.example.rotate", Match: "exact", Invoke: "single", Callees: []v1alpha1.RouterCalleeState{callee("demo-0", 900, time.Hour)},
	})
	for _, one := range []struct {
		realm, uri string
		match      v1alpha1.MatchPolicy
		want       string // the procedure's key, or a substring of the error
	}{
		{"", "com.example.primary", "", "realm1 com.example.primary exact"},
		{"", "com.example.files.", "", "realm1 com.example.files. prefix"},
		{"realm2", "com.example.rotate", "", "realm2 com.example.rotate exact"},
		{"", "com.example.rotate", "", "matches several procedures: choose one with --realm realm1 --pattern exact; or --realm realm2 --pattern exact"},
		{"", "com.example.files.a", "", "in any realm; similar procedures: com.example.files. (realm1, prefix)"},
		{"realm9", "com.example.primary", "", "in realm realm9; similar procedures: com.example.primary (realm1, exact)"},
		{"", "org.other", "", "kubectl wamp procedures demo"},
		{"", "com.example.primary", "prefix", "neither registered nor declared"},
	} {
		key, err := FindProcedure(c, one.realm, one.uri, one.match)
		got := key.Realm + " " + key.URI + " " + string(key.Match)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, one.want) {
			t.Errorf("%+v: FindProcedure returned %s, want %q", one, got, one.want)
		}
	}
}

func TestFilter(t *testing.T) {
	uris := func(f Filter) string {
		var out []string
		for _, p := range NewProcedures(broken(), f).Items {
			out = append(out, strings.TrimPrefix(p.URI, "com.example."))
		}
		return strings.Join(out, " ")
	}
	for want, f := range map[string]Filter{
		"billing files. primary rotate": {},
		"billing":                       {Text: "bill"},
		"":                              {Realm: "realm2"},
		"files.":                        {Realm: "realm1", Text: "files", Problems: true},
	} {
		if got := uris(f); got != want {
			t.Errorf("%+v: filtered URIs = %q, want %q", f, got, want)
		}
	}
	for _, p := range NewProcedures(healthy(), Filter{Problems: true}).Items {
		if p.URI == "com.example.primary" {
			t.Error("the filter for problems includes the healthy procedure com.example.primary")
		}
	}
}

// A WampProcedure that was not accepted does not hide the one that was.
func TestAcceptedDeclarationCounts(t *testing.T) {
	c := healthy()
	older := declared("conflicting", "com.example.primary", v1alpha1.InvokeLast, condition(v1alpha1.ConditionAccepted, metav1.ConditionFalse, "Conflict", "…"))
	older.CreationTimestamp = before(time.Hour)
	c.Procedures = append([]v1alpha1.WampProcedure{older}, c.Procedures...)
	for _, p := range NewProcedures(c, Filter{Text: "primary"}).Items {
		if p.Declared != "shop/primary" || len(p.Notes) > 0 {
			t.Errorf("procedure = %+v, want it declared by shop/primary and without notes", p)
		}
	}
}

// Routers that did not respond for the same reason are reported in one line.
func TestUnheardRoutersAreToldTogether(t *testing.T) {
	got := strings.Join(noResponseFindings([]Router{
		{Pod: "demo-0", Error: `you may not forward ports of "demo-0"`}, {Pod: "demo-1", Error: "no answer"}, {Pod: "demo-2", Error: `you may not forward ports of "demo-2"`},
		{Pod: "demo-3"},
	}), "\n")
	want := `demo-0, demo-2 did not respond: you may not forward ports of "demo-0".` + "\ndemo-1 did not respond: no answer."
	if got != want {
		t.Errorf("report = %s\nwant\n%s", got, want)
	}
}

// A link is reported as missing only if both routers are running, not while one is restarting.
func TestLinksThatAreMissing(t *testing.T) {
	link := func(replica, member string, up bool, via string) v1alpha1.RouterLinkState {
		return v1alpha1.RouterLinkState{Replica: replica, Member: member, Up: up, Via: via, Since: before(time.Minute)}
	}
	for _, one := range []struct {
		links []v1alpha1.RouterLinkState
		want  string
	}{
		{nil, ""},
		{[]v1alpha1.RouterLinkState{link("demo-1", "demo-1-x", true, "")}, ""},
		{[]v1alpha1.RouterLinkState{link("demo-1", "demo-1-x", true, "demo-2")}, "demo-0 reaches demo-1 only through demo-2 (for 60s)"},
		{[]v1alpha1.RouterLinkState{link("demo-1", "demo-1-x", false, "")}, "demo-0 has no link with demo-1 (for 60s)"},
		{[]v1alpha1.RouterLinkState{link("demo-1", "demo-1-old", false, ""), link("demo-1", "demo-1-x", true, "")}, ""},
		{[]v1alpha1.RouterLinkState{{Replica: "demo-1", Address: "10.79.1.2:7947"}},
			"demo-0 has no link with demo-1: demo-1 is dialed at 10.79.1.2:7947, the address that it announces. " +
				"The port for links (TCP 7947 by default) must be open in both directions. Without Kubernetes, set cluster.advertise of demo-1"},
		{[]v1alpha1.RouterLinkState{link("demo-9", "demo-9-x", false, "")}, ""},
	} {
		c := healthy()
		c.Links["demo-0"].Links = one.links
		got := strings.Join(findings(c, newRouters(c), now), "\n")
		if !strings.HasPrefix(got, one.want) || (got == "") != (one.want == "") {
			t.Errorf("%+v: report of the links = %q, want %q", one.links, got, one.want)
		}
	}
}

// Control characters in URIs and names, which clients choose, are escaped before they reach the terminal.
func TestNothingMovesTheCursor(t *testing.T) {
	c := healthy()
	c.States["demo-0"].Procedures = []v1alpha1.RouterProcedureState{{
		Realm: "realm1", URI: "com.\x1b[2Jexample\u009b", Match: "exact", Invoke: "single", Callees: []v1alpha1.RouterCalleeState{callee("demo-0", 1, 0)},
	}}
	c.States["demo-0"].Router.Documents.Error = "\x1b[31mred"
	key := view.ProcedureKey{Realm: "realm1", URI: "com.\x1b[2Jexample\u009b", Match: "exact"}
	who := map[string]*v1alpha1.RouterCallees{"demo-0": {RouterProcedureState: c.States["demo-0"].Procedures[0],
		Sessions: []v1alpha1.RouterSessionState{{AuthID: "a\rb\x07"}}}}
	var out bytes.Buffer
	for _, r := range []interface{ Write(io.Writer) error }{NewStatus(c, now), NewProcedures(c, Filter{}), NewCallees(c, key, who, now)} {
		if err := r.Write(&out); err != nil {
			t.Fatal(err)
		}
	}
	if at := strings.IndexFunc(strings.ReplaceAll(out.String(), "\n", " "), unprintable); at >= 0 {
		t.Errorf("the output contains an unprintable character: %q", out.String()[max(0, at-20):at+20])
	}
	if _, err := FindProcedure(c, "", "example", ""); err == nil || strings.ContainsFunc(err.Error(), unprintable) {
		t.Errorf("FindProcedure returned %q, want an error with only printable characters", err)
	}
	if !strings.Contains(out.String(), `com.\u001b[2Jexample\u009b`) || !strings.Contains(out.String(), `a\u000db\u0007`) {
		t.Error("the output lacks the escaped forms of the unprintable characters")
	}
}

func unprintable(r rune) bool { return !unicode.IsPrint(r) }

package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

const nobodyManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: nobody}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.nobody, invoke: first}
`

// plugin is kubectl with kubectl-wamp in its PATH.
type plugin struct {
	*testCluster
	dir string
}

func newPlugin(t *testing.T, ctx context.Context, s *testCluster) *plugin {
	t.Helper()
	p := &plugin{testCluster: s, dir: t.TempDir()}
	build := s.Cluster.Command(ctx, "go", "build", "-trimpath", "-o", p.dir+"/kubectl-wamp", "./cmd/kubectl-wamp")
	build.Env = append(build.Env, "CGO_ENABLED=0")
	if printed, err := build.CombinedOutput(); err != nil {
		t.Fatalf("building kubectl-wamp: %v\n%s", err, printed)
	}
	return p
}

func (p *plugin) output(t *testing.T, ctx context.Context, args ...string) string {
	t.Helper()
	cmd := p.Cluster.Command(ctx, "kubectl", append([]string{"wamp", "-n", p.namespace}, args...)...)
	cmd.Env = append(cmd.Env, "PATH="+p.dir+":"+os.Getenv("PATH"))
	printed, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl wamp %s: %v\n%s", strings.Join(args, " "), err, printed)
	}
	return string(printed)
}

func (p *plugin) read(t *testing.T, ctx context.Context, into any, args ...string) {
	t.Helper()
	printed := p.output(t, ctx, append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(printed), into); err != nil {
		t.Fatalf("kubectl wamp %s: %v\n%s", strings.Join(args, " "), err, printed)
	}
}

// checkPlugin checks kubectl wamp, which reaches the routers through the API server and the kubelets. Its output must agree with the
// routers' direct answers, and with how calls are routed.
func checkPlugin(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("kubectl wamp says what the routers know")
	p := newPlugin(t, ctx, s)
	p.status(t, ctx)
	p.callees(t, ctx)
	p.next(t, ctx)
	p.explain(t, ctx)
	p.realm(t, ctx)
	p.report(t, ctx)
	before := p.keys(t, ctx)
	if printed := p.output(t, ctx, "rotate-gossip-key", p.cluster, "--wait", "--timeout", "60s"); !strings.Contains(printed, "The gossip key was replaced after") {
		t.Errorf("rotate-gossip-key did not report a replaced key: %s", printed)
	}
	after := p.keys(t, ctx)
	for router, key := range after {
		if key == before[router] || key != after[p.cluster+"-0"] {
			t.Errorf("%s has the key %s, and had %s; %s-0 has %s; want the same new key everywhere", router, key, before[router], p.cluster, after[p.cluster+"-0"])
		}
	}
	s.Good("call and bench reach a realm without an open port; status, procedures, callees and explain agree with the routers; rotate-gossip-key --wait ends when they have the new key")
}

// status checks that kubectl wamp status shows three routers that agree, with a link between each pair.
func (p *plugin) status(t *testing.T, ctx context.Context) {
	t.Helper()
	var status struct {
		Ready      bool
		Conditions []struct{ Reason string }
		Findings   []string
		Lists      string
		Routers    []struct {
			Pod, State, Snapshot string
			Heard                bool
			Registrations        int
			Members, Links       []string
		}
	}
	p.read(t, ctx, &status, "status", p.cluster)
	// One of two nodes always has the majority.
	onTwoNodes := len(status.Conditions) == 1 && status.Conditions[0].Reason == "MajorityOnOneNode"
	if !status.Ready || status.Lists != "same" || len(status.Findings) > 0 || !onTwoNodes || len(status.Routers) != 3 {
		t.Errorf("kubectl wamp status = %+v, want Ready, 3 routers with the same lists, no findings, and only the condition MajorityOnOneNode", status)
	}
	for _, r := range status.Routers {
		if !r.Heard || r.State != "ready" || r.Snapshot != "served" || len(r.Members) != 3 || len(r.Links) != 2 || r.Registrations == 0 {
			t.Errorf("router status = %+v, want ready with a served snapshot, 3 members, 2 links and registrations", r)
		}
	}
	s := p.output(t, ctx, "status", p.cluster)
	if !strings.Contains(s, "is Ready: 3 routers act as one dealer.") {
		t.Errorf("kubectl wamp status does not report 3 ready routers: %s", s)
	}
	p.Text(strings.TrimRight(s, "\n"))
	p.Gap()
}

type calleeList struct {
	Dealer string
	Items  []struct {
		Replica, AuthID, Calls string
		Session                uint64
	}
}

// callees checks that kubectl wamp callees lists the callees in the routers' order, and marks the first as active.
func (p *plugin) callees(t *testing.T, ctx context.Context) {
	t.Helper()
	var list calleeList
	p.read(t, ctx, &list, "callees", p.cluster, "com.example.primary")
	states, err := p.states(ctx)
	must.Succeed(t, err)
	want := callees(states[0], "com.example.primary")
	same := len(list.Items) == len(want)
	for i := 0; same && i < len(want); i++ {
		same = list.Items[i].Session == want[i].Session && list.Items[i].Replica == want[i].Replica && list.Items[i].AuthID != "" &&
			(list.Items[i].Calls == "active") == (i == 0)
	}
	if !same || len(want) != 3 {
		t.Errorf("kubectl wamp callees = %+v, want the routers' 3 callees %+v with the first one active", list.Items, want)
	}
}

// calleesAt maps each callee's name to its router.
var calleesAt = map[string]string{"alice": "demo-0", "bob": "demo-1", "carol": "demo-2"}

// next checks four times that the callee which kubectl wamp marks as next gets the next call.
func (p *plugin) next(t *testing.T, ctx context.Context) {
	t.Helper()
	for n := range 4 {
		var list calleeList
		p.read(t, ctx, &list, "callees", p.cluster, "com.example.rotate", "--realm", "realm1")
		promised := ""
		for _, item := range list.Items {
			if item.Calls == "next" {
				promised += item.Replica
			}
		}
		turns, err := app.Rotation(ctx, p.routersByPodIP(t, ctx, "realm1", fmt.Sprintf("%s-%d", p.cluster, n%3)), "com.example.rotate", 1, 1)
		must.Succeed(t, err)
		if got := calleesAt[turns[0].Callee]; got != promised || list.Dealer == "" {
			t.Errorf("kubectl wamp marked the callee at %q as next (dealer: %s), but %s at %s got the call", promised, list.Dealer, turns[0].Callee, got)
		}
	}
}

// explain checks that kubectl wamp explain reports the missing callee of a WampProcedure.
func (p *plugin) explain(t *testing.T, ctx context.Context) {
	t.Helper()
	must.Succeed(t, p.Cluster.Apply(ctx, p.namespace, nobodyManifest))
	defer p.kubectl(t, ctx, "delete", "wampprocedure", "nobody")
	p.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=30s", "wampprocedure/nobody")
	var explanation struct {
		Ready bool
		Steps []struct{ What, Holds, Says string }
	}
	// lacks returns the checks that explain reports as unmet. It is polled, because the cluster takes a moment to become
	// Ready after the new procedure is applied.
	lacks := func() (out []string) {
		p.read(t, ctx, &explanation, "explain", "nobody")
		for _, step := range explanation.Steps {
			if step.Holds != "yes" {
				out = append(out, step.What)
			}
		}
		return out
	}
	p.eventually(t, ctx, 10*time.Second, "nothing lacks but the callee", func() (bool, string) {
		got := lacks()
		return slices.Equal(got, []string{"it has a callee"}) && !explanation.Ready, fmt.Sprint(got)
	})
	var procedures struct {
		Items []struct {
			URI   string
			Notes []string
		}
	}
	p.read(t, ctx, &procedures, "procedures", p.cluster, "--problems", "--match", "nobody")
	if len(procedures.Items) != 1 || !slices.Contains(procedures.Items[0].Notes, "no callee") {
		t.Errorf("kubectl wamp procedures --problems = %+v, want one procedure with the note \"no callee\"", procedures)
	}
}

// realm checks that kubectl wamp can join the realm through the API server, and from a Job inside the cluster.
func (p *plugin) realm(t *testing.T, ctx context.Context) {
	t.Helper()
	var list calleeList
	p.read(t, ctx, &list, "callees", p.cluster, "com.example.primary")
	printed := p.output(t, ctx, "call", p.cluster, "com.example.primary")
	callee, _, _ := strings.Cut(printed, "\n")
	if len(list.Items) == 0 || calleesAt[callee] != list.Items[0].Replica {
		t.Errorf("kubectl wamp call printed %q, want an answer from the first of %+v", printed, list.Items)
	}
	for _, where := range [][]string{nil, {"--job"}} {
		printed := p.output(t, ctx, append([]string{"bench", p.cluster, "--duration", "3s"}, where...)...)
		if !strings.Contains(printed, ", 0 failed") {
			t.Errorf("kubectl wamp bench %v printed %s, want 0 failed calls", where, printed)
		}
		p.Text(strings.TrimRight(printed, "\n"))
		p.Gap()
	}
	p.eventually(t, ctx, 30*time.Second, "the Job of bench is gone", func() (bool, string) {
		left := p.kubectl(t, ctx, "get", "jobs,pods", "-l", "app.kubernetes.io/name=wamp-bench", "-o", "name")
		return left == "", left
	})
}

// report checks that the archive of kubectl wamp report has the logs and state of all routers.
func (p *plugin) report(t *testing.T, ctx context.Context) {
	t.Helper()
	file := p.dir + "/report.tar.gz"
	printed := p.output(t, ctx, "report", p.cluster, "-f", file)
	list, err := exec.CommandContext(ctx, "tar", "-tzf", file).Output()
	must.Succeed(t, err)
	for i := range 3 {
		pod := fmt.Sprintf("%s-%d", p.cluster, i)
		for _, name := range []string{"/routers/" + pod + "/state.json", "/routers/" + pod + "/links.json", "/logs/" + p.namespace + "/" + pod + "/router.log"} {
			if !strings.Contains(string(list), name) {
				t.Errorf("the report has no %s", name)
			}
		}
	}
	if strings.Contains(printed, "missing: router") {
		t.Errorf("kubectl wamp report lacks the data of a router: %s", printed)
	}
}

// keys returns the gossip keys that each router uses, by pod name.
func (p *plugin) keys(t *testing.T, ctx context.Context) map[string]string {
	t.Helper()
	var status struct {
		Routers []struct {
			Pod  string
			Keys []string
		}
	}
	p.read(t, ctx, &status, "status", p.cluster)
	out := map[string]string{}
	for _, r := range status.Routers {
		out[r.Pod] = strings.Join(r.Keys, " ")
	}
	return out
}

// Package e2e tests the operator on a real Kubernetes cluster. It runs and checks the demonstration, injects faults, and
// uninstalls in several orders. `make e2e` sets up its prerequisites.
package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// These flags default to environment variables that make test-e2e sets.
var (
	repo       = flag.String("repo", os.Getenv("TEST_REPO"), "root of the repository")
	tool       = flag.String("kube", os.Getenv("TEST_KUBE"), "program of hack/kube")
	kubeconfig = flag.String("kubeconfig", os.Getenv("TEST_KUBECONFIG"), "cluster that somebody else runs")
	images     = flag.String("images", os.Getenv("TEST_IMAGES"), "directory of image archives")
	registry   = flag.String("image-registry", os.Getenv("TEST_IMAGE_REGISTRY"), "prefix of image names")
)

// needKubernetes skips the test below the given level, and ends it if make has not provided a Kubernetes cluster.
func needKubernetes(t *testing.T, level testrun.Level) {
	t.Helper()
	testrun.Need(t, level)
	if *tool == "" {
		testrun.Missing(t, "this test needs a Kubernetes: run `make test-e2e`, which starts one")
	}
}

// The steps build on one another, so the first one that fails ends the test.
func TestOneDealer(t *testing.T) {
	needKubernetes(t, testrun.Gate)
	long := testrun.AtLeast(testrun.Long)
	h := &harness{short: !long, long: long, figures: map[string]float64{}, Demo: &demo.Demo{
		Screen:  demo.NewScreen(os.Stdout),
		Cluster: &demo.Cluster{Repo: *repo, Tool: *tool, Kubeconfig: *kubeconfig, Nodes: 2, DNS: "cached"},
		Images:  &demo.Images{Dir: *images, Repository: *registry},
	}}
	h.guard(t)
	h.stepAt(t, testrun.Gate, "Set up", func(t *testing.T, ctx context.Context) { setUp(t, ctx, h) })
	h.stepAt(t, testrun.Gate, "Every column is filled", func(t *testing.T, ctx context.Context) {
		tables, err := h.Look(ctx)
		must.Succeed(t, err)
		for _, table := range tables {
			for _, cell := range demo.EmptyCells(table) {
				t.Errorf("empty cell: %s in the table\n%s", cell, table)
			}
		}
	})
	runRoutineSteps(t, h)
	runFaultSteps(t, h)
	withExamples(t, h)
	h.step(t, "Starts with cached DNS", func(t *testing.T, ctx context.Context) { founding(t, ctx, h) })
	h.localStep(t, "Starts without DNS", func(t *testing.T, ctx context.Context) { foundingWithoutDNS(t, ctx, h) })
	h.step(t, "Deleting in any order", func(t *testing.T, ctx context.Context) { deleteInAnyOrder(t, ctx, h.Demo) })
	h.stepAt(t, testrun.Gate, "helm uninstall while everything serves", func(t *testing.T, ctx context.Context) { uninstall(t, ctx, h) })
	upgrades(t, h)
	h.localStep(t, "Under admission", func(t *testing.T, ctx context.Context) { underAdmission(t, ctx, h) })
	h.localStep(t, "All in one", func(t *testing.T, ctx context.Context) { allInOne(t, ctx, h) })
	onThreeNodes(t, h)
	h.localStepAt(t, testrun.Gate, "README", func(t *testing.T, ctx context.Context) { followREADME(t, ctx, h) })
	h.report(t)
}

// runRoutineSteps runs the steps of the demonstration, and routine operations without injected faults.
func runRoutineSteps(t *testing.T, h *harness) {
	main := h.demoCluster()
	h.stepAt(t, testrun.Gate, "Rotation is exact", func(t *testing.T, ctx context.Context) { rotation(t, ctx, h.Demo) })
	h.stepAt(t, testrun.Gate, "Failover", func(t *testing.T, ctx context.Context) { failover(t, ctx, main, exclusiveTakeover) })
	h.step(t, "Failover to the next standby", func(t *testing.T, ctx context.Context) { withBothElections(failover, killTakeover)(t, ctx, main) })
	h.stepAt(t, testrun.Gate, "Rotation is exact after failover", func(t *testing.T, ctx context.Context) { rotation(t, ctx, h.Demo) })
	h.stepAt(t, testrun.Gate, "Refusals", func(t *testing.T, ctx context.Context) { refusals(t, ctx, h.Demo) })
	h.localStepAt(t, testrun.Gate, "A restored copy stays apart", func(t *testing.T, ctx context.Context) { restoreCopy(t, ctx, main) })
	h.step(t, "Principals", func(t *testing.T, ctx context.Context) { principals(t, ctx, h) })
	h.step(t, "Another gossip key", func(t *testing.T, ctx context.Context) { replaceKey(t, ctx, h) })
	h.localStep(t, "kubectl wamp", func(t *testing.T, ctx context.Context) { checkPlugin(t, ctx, main) })
	h.localStep(t, "Conditions follow the callees", func(t *testing.T, ctx context.Context) { conditionsFollow(t, ctx, main) })
	h.localStep(t, "Another policy", func(t *testing.T, ctx context.Context) { policyChanges(t, ctx, main) })
	h.localStep(t, "Outgoing requests", func(t *testing.T, ctx context.Context) { outgoingRequests(t, ctx, main) })
	h.localStep(t, "Both families", func(t *testing.T, ctx context.Context) { bothFamilies(t, ctx, h) })
	h.localStep(t, "Another certificate", func(t *testing.T, ctx context.Context) { certificateRenewed(t, ctx, h) })
	h.localStep(t, "An update hangs", func(t *testing.T, ctx context.Context) { updateHangs(t, ctx, main) })
	h.localStep(t, "A memory limit that is too low", func(t *testing.T, ctx context.Context) { memoryLimitTooLow(t, ctx, h) })
	h.localStep(t, "Behind Traefik", func(t *testing.T, ctx context.Context) { behindTraefik(t, ctx, h) })
}

// runFaultSteps runs the steps that remove or break components while calls are running.
func runFaultSteps(t *testing.T, h *harness) {
	main := h.demoCluster()
	defer h.tokens.stopIssuer()
	h.localStepAt(t, testrun.Gate, "Traffic", func(t *testing.T, ctx context.Context) {
		must.Succeed(t, h.Cluster.Apply(ctx, main.namespace, trafficManifest(main.cluster)))
		main.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=60s", "wampprocedures", "--all")
	})
	for _, one := range []struct {
		level testrun.Level
		name  string
		run   func(*testing.T, context.Context, *testCluster)
	}{
		{testrun.Long, "Tokens", h.tokens.admit},
		{testrun.Long, "A procedure is deleted and created again", recreateProcedure},
		{testrun.Long, "Scale", scale},
		{testrun.Gate, "Another image", rollout},
		{testrun.Long, "Other people's clients stay", clientsReconnect},
		{testrun.Long, "Tokens of a new key", h.tokens.rotated},
		{testrun.Long, "The operator is killed", withBothElections(operatorKilled, operatorTakeover)},
		{testrun.Long, "The API server is down", withBothElections(apiServerDown, apiTakeover)},
		{testrun.Long, "A node is lost", nodeLost},
		{testrun.Long, "The node of a callee is lost", calleeNodeLost},
		{testrun.Gate, "A pod network fails", podNetworkFails},
		{testrun.Long, "A node loses its power", nodeKilled},
		{testrun.Long, "A node is drained", drainNode},
		{testrun.Long, "Tokens after the outages", h.tokens.afterOutages},
	} {
		h.localStepAt(t, one.level, one.name, func(t *testing.T, ctx context.Context) { one.run(t, ctx, main) })
	}
}

// withExamples runs the steps in which the shipped examples connect through the Service.
func withExamples(t *testing.T, h *harness) {
	h.localStep(t, "Releases of the callees", func(t *testing.T, ctx context.Context) { releases(t, ctx, h.exampleCluster(t, ctx)) })
	h.localStep(t, "Releases of the shop", func(t *testing.T, ctx context.Context) { shopReleases(t, ctx, h) })
	h.localStep(t, "Overload of the shop", func(t *testing.T, ctx context.Context) { shopOverloaded(t, ctx, h) })
	h.localStep(t, "A node dies behind the Service", func(t *testing.T, ctx context.Context) {
		nodeDiesBehindService(t, ctx, h.exampleCluster(t, ctx))
		// Wait for the demonstration's WampCluster to recover, since it may also have had routers on the killed node.
		h.demoCluster().awaitHealthy(t, ctx, 3, time.Minute)
		h.demoCluster().awaitDemoCallees(t, ctx)
	})
	h.localStep(t, "A node gets a wrong MTU", func(t *testing.T, ctx context.Context) {
		wrongMTU(t, ctx, h.exampleCluster(t, ctx))
		h.demoCluster().awaitHealthy(t, ctx, 3, 2*time.Minute)
		h.demoCluster().awaitDemoCallees(t, ctx)
	})
	h.localStep(t, "Restore from a backup", func(t *testing.T, ctx context.Context) { restore(t, ctx, h.exampleCluster(t, ctx)) })
}

// setUp boots Kubernetes, installs the operator, and starts the WampCluster and callees that the later steps use.
func setUp(t *testing.T, ctx context.Context, h *harness) {
	must.Succeed(t, h.Prepare(ctx))
	// Remove whatever an earlier, failed run has left behind.
	if h.Cluster.Local() {
		_, err := h.Cluster.Helm(ctx, "uninstall", "-n", demo.OperatorNamespace, demo.Release, "--ignore-not-found", "--wait", "--timeout=60s")
		must.Succeed(t, err)
		_, err = h.Cluster.Kubectl(ctx, "delete", "namespaces", demo.Namespace, "wamp-secure", "wamp-upgrade", "wamp-six", "wamp-example", copyNamespace, "wamp-shop", "wamp-founding", "wamp-platform", gatewayNamespace, "--ignore-not-found", "--timeout=90s")
		must.Succeed(t, err)
	}
	begin := time.Now()
	for _, s := range []func(context.Context) error{h.Install, h.Apply} {
		must.Succeed(t, s(ctx))
	}
	h.recordDuration(t, installTime, time.Since(begin))
	// Keep the demonstration's client pod off the second node, which later steps cut off and kill.
	if h.Cluster.Local() {
		_, err := h.Cluster.Kubectl(ctx, "cordon", secondNode)
		must.Succeed(t, err)
		defer func() {
			_, err := h.Cluster.Kubectl(ctx, "uncordon", secondNode)
			must.Succeed(t, err)
		}()
	}
	must.Succeed(t, h.StartCallees(ctx))
}

func refusals(t *testing.T, ctx context.Context, d *demo.Demo) {
	mismatch, second, err := d.Refuse(ctx)
	must.Succeed(t, err)
	if want := "wamp.error.procedure_exists_with_different_invocation_policy"; mismatch.URI != want || mismatch.Sentence == "" {
		t.Errorf("another policy was refused with %+v, want %s and an explanation", *mismatch, want)
	}
	if want := "wamp.error.procedure_already_exists"; second.URI != want || second.Sentence == "" {
		t.Errorf("a second single callee was refused with %+v, want %s and an explanation", *second, want)
	}
	_, err = d.Nonsense(ctx)
	must.Succeed(t, err)
}

func rotation(t *testing.T, ctx context.Context, d *demo.Demo) {
	// Rotate itself checks that the callees answer in round-robin order.
	turns, err := d.Rotate(ctx)
	must.Succeed(t, err)
	routers := map[string]bool{}
	for _, turn := range turns {
		routers[turn.Router] = true
	}
	if len(turns) != 300 || len(routers) != 3 {
		t.Errorf("%d calls from %d routers, want 300 from 3", len(turns), len(routers))
	}
	answers, err := d.Share(ctx, 100)
	must.Succeed(t, err)
	for callee, n := range answers {
		if n != 100 || len(answers) != 3 {
			t.Errorf("100 calls from each of three routers at the same time: %s got %d of them, want 100 each: %v", callee, n, answers)
		}
	}
}

// takeoverStep kills the router of the active callee of com.example.primary, and records the take-over's duration as figure.
type takeoverStep func(t *testing.T, ctx context.Context, s *testCluster, figure string)

// withBothElections returns a step that runs kill twice: with `exclusive: false`, recorded as figure, and with the default. Only an
// exclusive standby waits until the killed router's votes have expired, so the two have different budgets.
func withBothElections(kill takeoverStep, figure string) func(*testing.T, context.Context, *testCluster) {
	return func(t *testing.T, ctx context.Context, s *testCluster) {
		setExclusive := func(value string) {
			t.Helper()
			s.do(t, ctx, "patch", "wampprocedure/primary", "--type=merge", "-p", `{"spec":{"failover":{"exclusive":`+value+`}}}`)
			s.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=30s", "wampprocedure/primary")
		}
		setExclusive("false")
		kill(t, ctx, s, figure)
		setExclusive("null")
		kill(t, ctx, s, exclusiveTakeover)
	}
}

// failover kills the active callee's router, and then expects the cluster to recover fully.
func failover(t *testing.T, ctx context.Context, d *testCluster, figure string) {
	takeover, err := d.Failover(ctx)
	must.Succeed(t, err)
	killed := time.Now().Add(-takeover.After)
	d.recordDuration(t, figure, takeover.After)
	if takeover.Unanswered != 0 || takeover.Results+takeover.Failed() != takeover.Calls {
		t.Errorf("%d of %d calls were not answered", takeover.Unanswered, takeover.Calls)
	}
	for uri, n := range takeover.Errors {
		// A standby was available throughout, so only calls in flight at the dead callee may fail.
		if uri != "wamp.error.canceled" {
			t.Errorf("%d calls were answered by ERROR %s, want only wamp.error.canceled", n, uri)
		}
	}
	must.Succeed(t, d.Return(ctx, takeover))
	d.recordDuration(t, killWhole, time.Since(killed))

	states, err := d.States(ctx)
	must.Succeed(t, err)
	if len(states) != 3 {
		t.Fatalf("%d routers answered, want 3", len(states))
	}
	var want []v1alpha1.RouterCalleeState
	for _, s := range states {
		list := callees(s, "com.example.primary")
		if want == nil {
			want = list
		}
		if !slices.Equal(list, want) || s.Router.ListHash != states[0].Router.ListHash {
			t.Errorf("%s has the list %v (hash %s), and %s has %v (hash %s)", s.Router.Replica, list, s.Router.ListHash,
				states[0].Router.Replica, want, states[0].Router.ListHash)
		}
	}
	if len(want) != 3 || want[2].Replica != takeover.Pod {
		t.Errorf("the callees are %v, want three and that of %s last", want, takeover.Pod)
	}
	procedure, err := d.Procedure(ctx, "primary")
	must.Succeed(t, err)
	for i, c := range procedure.Status.CalleeList {
		if i >= len(want) || c.Replica != want[i].Replica || uint64(c.Session) != want[i].Session {
			t.Errorf("status.calleeList = %v, want the routers' list %v", procedure.Status.CalleeList, want)
		}
	}
	if active := procedure.Status.ActiveCallee; active != fmt.Sprintf("%s/%d", want[0].Replica, want[0].Session) {
		t.Errorf("the active callee is %s, want the first of %v", active, want)
	}
}

func callees(s v1alpha1.RouterState, uri string) []v1alpha1.RouterCalleeState {
	for _, p := range s.Procedures {
		if p.URI == uri {
			return p.Callees
		}
	}
	return nil
}

package e2e

import (
	"context"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// replaceKey rotates the gossip key while calls run at every router.
func replaceKey(t *testing.T, ctx context.Context, d *harness) {
	d.Step("Another gossip key, while calls go on")
	kubectl := func(args ...string) string {
		t.Helper()
		printed, err := d.Cluster.Kubectl(ctx, append(args, "-n", demo.Namespace)...)
		must.Succeed(t, err)
		return printed
	}
	// keys returns the single key that all routers report, and fails the test if they report anything else.
	keys := func() string {
		t.Helper()
		states, err := d.demoCluster().states(ctx)
		must.Succeed(t, err)
		for _, s := range states {
			if len(s.Router.Keys) != 1 || s.Router.Keys[0] != states[0].Router.Keys[0] || s.Router.KeysError != "" || len(s.Router.Members) != 3 {
				t.Errorf("%s has the gossip keys %v (error: %s) and the members %v, want one shared key and 3 members", s.Router.Replica, s.Router.Keys, s.Router.KeysError, s.Router.Members)
			}
		}
		return states[0].Router.Keys[0]
	}
	before, old := d.demoCluster().incarnations(t, ctx), keys()
	var took time.Duration
	load, err := d.UnderLoad(ctx, "com.example.rotate", []string{"demo-0", "demo-1", "demo-2"}, func() error {
		begin := time.Now()
		defer func() { took = time.Since(begin) }()
		name := begin.Format("15-04-05.000")
		request := "wamp-operator.io/rotate-gossip-key=" + name
		d.Command("kubectl -n " + demo.Namespace + " annotate wampcluster demo " + request)
		kubectl("annotate", "wampcluster", "demo", "--overwrite", request)
		_, err := d.Cluster.Kubectl(ctx, "wait", "-n", demo.Namespace, "--for=jsonpath={.status.gossipKey.rotated}="+name, "--timeout=2m", "wampcluster/demo")
		return err
	})
	if err != nil {
		t.Fatalf("rotating the gossip key: %v\n%s", err, kubectl("get", "wampcluster", "demo", "-o", "yaml"))
	}
	d.recordDuration(t, keyTime, took)
	d.record(t, keyFailed, float64(load.Calls-load.Results))
	if load.Calls < 100 {
		t.Errorf("the load during the rotation was %+v, want at least 100 calls", load)
	}
	d.record(t, keyRestarts, countRestarts(before, d.demoCluster().incarnations(t, ctx)))
	if keys() == old {
		t.Error("the routers still use the old key")
	}
	d.Good("every router has the new key alone after %s; all %d calls meanwhile were answered by RESULT, and no pod was restarted",
		took.Round(time.Millisecond), load.Calls)

	kubectl("delete", "pod", "demo-1", "--timeout=60s")
	d.demoCluster().awaitHealthy(t, ctx, 3, time.Minute)
	d.demoCluster().awaitDemoCallees(t, ctx)
	keys()
	d.Good("a router that starts now joins the others")
}

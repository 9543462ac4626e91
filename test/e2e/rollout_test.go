package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

const foreignManifest = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: foreign}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.foreign, invoke: roundrobin, hold: 5s}
`

// nextImage is the tag of the image that routers are updated to: the same program under another name.
const nextImage = "next"

// rollout updates the routers to another image while the test's own load and third-party clients make calls.
func rollout(t *testing.T, ctx context.Context, s *testCluster) {
	s.Step("Another router image, under load")
	image, archive, err := s.Images.BuildRouter(ctx, s.Cluster, nextImage)
	must.Succeed(t, err)
	_, err = s.Cluster.Kube(ctx, "load", archive)
	must.Succeed(t, err)
	must.Succeed(t, s.Cluster.Apply(ctx, s.namespace, foreignManifest))
	s.kubectl(t, ctx, "wait", "--for=condition=Programmed", "--timeout=30s", "wampprocedure/foreign")

	before := s.incarnations(t, ctx)
	autobahn := s.autobahn(t, ctx, "realm1", "com.example.foreign")
	nexus := s.nexus(t, ctx, "realm1", "com.example.foreign")
	var staying []*reconnectingCallee
	// These callees also answer the calls of the nexus and Autobahn callers.
	for _, library := range javascript {
		staying = append(staying, s.startReconnectingCallee(t, ctx, library, "com.example.foreign", "roundrobin"))
	}
	calls := s.traffic(t, ctx, nil, busyServices)
	unready := s.unready(t, ctx, 3)
	begin := time.Now()
	s.do(t, ctx, "patch", "wampcluster", s.cluster, "--type=merge", "-p", `{"spec":{"image":"`+image+`"}}`)
	s.awaitRouterImage(t, ctx, image, 3*time.Minute)
	s.recordDuration(t, rolloutTime, time.Since(begin))
	s.record(t, rolloutUnready, float64(unready()))
	for _, c := range staying {
		s.awaitRegistrations(t, ctx, c, 2)
	}
	calls.end(t, ctx, rolloutFailed)
	s.record(t, rolloutForeign, float64(nexus()+autobahn()))
	if n := countRestarts(before, s.incarnations(t, ctx)); n != 3 {
		t.Errorf("changing the image replaced %v routers, want 3", n)
	}
	s.kubectl(t, ctx, "delete", "wampprocedure", "foreign", "--timeout=15s")
	s.awaitDemoCallees(t, ctx)
}

// awaitRouterImage waits until all routers run the given image, are ready, and agree.
func (s *testCluster) awaitRouterImage(t *testing.T, ctx context.Context, image string, within time.Duration) {
	t.Helper()
	s.eventually(t, ctx, within, "three ready routers with the image "+image, func() (bool, string) {
		n, seen := 0, ""
		for _, p := range s.pods(t, ctx) {
			seen += p.Name + " has " + p.Spec.Containers[0].Image + "; "
			if p.Spec.Containers[0].Image == image && ready(&p) {
				n++
			}
		}
		return n == 3, seen
	})
	s.awaitHealthy(t, ctx, 3, time.Minute)
}

// nexus starts a callee and callers with nexus's client, connected through the Service. The returned function stops the callers and
// returns how many calls failed. The callee keeps running for other callers.
func (s *testCluster) nexus(t *testing.T, ctx context.Context, realm, procedure string) (failed func() int) {
	t.Helper()
	routers := s.routersViaService(t, ctx, realm, "any", "other", "third")
	callee := app.Callee{Name: "nexus", Router: "any", Logger: slog.New(slog.DiscardHandler), Procedures: []app.Procedure{{URI: procedure, Invoke: "roundrobin"}}}
	s.runCallees(t, ctx, routers, []app.Callee{callee}, "of nexus's client")
	stop := make(chan struct{})
	type result struct {
		load app.Load
		err  error
	}
	sum := make(chan result, 1)
	go func() {
		load, err := app.Call(ctx, routers, procedure, 1, stop, func(string) {})
		sum <- result{load, err}
	}()
	return func() int {
		t.Helper()
		close(stop)
		r := <-sum
		must.Succeed(t, r.err)
		s.Say("nexus: %d calls, %d results, errors %v, unanswered %d, sent again after GOODBYE %d", r.load.Calls, r.load.Results, r.load.Errors, r.load.Unanswered, r.load.Resent)
		if r.load.Calls < 100 {
			t.Errorf("nexus's client made %d calls, want at least 100", r.load.Calls)
		}
		return r.load.Failed() - countEarlyRefusals(t, r.load.Errors) + r.load.Unanswered
	}
}

// countEarlyRefusals counts the calls that nexus's callee refused with invalid_argument. That client installs a handler only
// a moment after it has read REGISTERED, and refuses the calls that arrive in between.
func countEarlyRefusals(t *testing.T, errors map[string]int) int {
	t.Helper()
	n := errors["wamp.error.invalid_argument"]
	if n > 10 {
		t.Errorf("nexus's callee refused %d calls, want at most the 10 that can directly follow REGISTERED", n)
	}
	return n
}

// autobahn is like nexus, but uses Autobahn|JS. Its callee stops together with its caller.
func (s *testCluster) autobahn(t *testing.T, ctx context.Context, realm, procedure string) (failed func() int) {
	t.Helper()
	dir := s.interop(t, "autobahn")
	cmd := s.Cluster.Command(ctx, "node", filepath.Join(dir, "stay.js"), "ws://"+s.service(t, ctx)+"/ws", realm, procedure)
	cmd.Dir = dir
	var out bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, os.Stderr
	process := testproc.StartFor(t, cmd, testproc.Options{Input: true})
	return func() int {
		t.Helper()
		must.Succeed(t, process.Input.Close())
		if err := process.Wait(); err != nil {
			t.Fatalf("running the Autobahn|JS client: %v: %s", err, out.String())
		}
		var sum struct {
			Calls, Results, Unanswered, Resent, Connections int
			Errors                                          map[string]int
		}
		text, err := io.ReadAll(&out)
		must.Succeed(t, err)
		if err := json.Unmarshal(text, &sum); err != nil {
			t.Fatalf("Autobahn|JS printed %q: %v", text, err)
		}
		s.Say("Autobahn|JS: %d calls, %d results, errors %v, unanswered %d, sent again after GOODBYE %d; %d connections",
			sum.Calls, sum.Results, sum.Errors, sum.Unanswered, sum.Resent, sum.Connections)
		if sum.Calls < 100 {
			t.Errorf("Autobahn|JS made %d calls, want at least 100", sum.Calls)
		}
		return sum.Calls - sum.Results - countEarlyRefusals(t, sum.Errors)
	}
}

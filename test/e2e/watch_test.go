package e2e

import (
	"context"
	"encoding/json"
	"io"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// watch runs kubectl get --watch with args, and calls changed for each event until the returned function is called.
func watch[T any](t *testing.T, ctx context.Context, s *testCluster, changed func(event string, object *T), args ...string) (stop func()) {
	t.Helper()
	cmd := s.Cluster.Command(ctx, "kubectl", append([]string{"get", "-n", s.namespace, "--watch", "--output-watch-events", "-o", "json"}, args...)...)
	ended := make(chan error, 1)
	follow := func(out io.Reader) {
		changes := json.NewDecoder(out)
		for {
			var change struct {
				Type   string
				Object T
			}
			if err := changes.Decode(&change); err != nil {
				ended <- err
				return
			}
			changed(change.Type, &change.Object)
		}
	}
	process := testproc.StartFor(t, cmd, testproc.Options{Read: follow})
	return func() {
		t.Helper()
		var early error
		select {
		case early = <-ended:
		default:
		}
		_ = process.Terminate(5 * time.Second)
		if early != nil {
			t.Errorf("the watch of %v ended: %v", args, early)
		}
	}
}

// unready watches the router pods. worst returns the highest number of pods that were not ready at the same time.
func (s *testCluster) unready(t *testing.T, ctx context.Context, replicas int) (worst func() int) {
	t.Helper()
	type seen struct{ most, known int }
	reports := make(chan seen, 1)
	reports <- seen{}
	there := map[string]bool{}
	stop := watch(t, ctx, s, func(event string, p *corev1.Pod) {
		there[p.Name] = event != "DELETED" && ready(p)
		n := 0
		for _, ok := range there {
			if ok {
				n++
			}
		}
		now := <-reports
		now.known = max(now.known, n)
		// Count only after all pods have been seen ready, because the watch starts by listing them one at a time.
		if now.known >= replicas {
			now.most = max(now.most, replicas-n)
			if replicas-n > 1 {
				t.Logf("ready routers: %v, after %s of %s with the conditions %+v", there, event, p.Name, p.Status.Conditions)
			}
		}
		reports <- now
	}, "pods", "-l", "wamp-operator.io/cluster="+s.cluster)
	s.eventually(t, ctx, 10*time.Second, "all routers in the watch", func() (bool, string) {
		now := <-reports
		reports <- now
		return now.known >= replicas, ""
	})
	return func() int {
		t.Helper()
		stop()
		now := <-reports
		reports <- now
		return now.most
	}
}

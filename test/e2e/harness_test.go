package e2e

import (
	"context"
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/test/demo"
)

// harness holds the Kubernetes cluster that all steps run on, and the measurements taken so far.
type harness struct {
	*demo.Demo
	figures    map[string]float64
	overBudget []string // a message for each measurement that exceeded its budget
	tokens     tokenSteps
	// examplesApplied is set while the WampCluster of exampleCluster exists.
	examplesApplied bool
	// short is true below LEVEL=long, where time budgets are not enforced.
	short bool
	// long is true in the long run of TestOneDealer, which must measure every budget and does not extend timeouts.
	long bool
}

// stepPatience is the timeout of a step. It only ends a step that hangs, because measured times have their own budgets. It leaves time
// to compile programs with cold caches.
const stepPatience = 15 * time.Minute

// stepsSelected reports whether the -run flag selects individual subtests.
func stepsSelected() bool { return strings.Contains(flag.Lookup("test.run").Value.String(), "/") }

// step runs a subtest that needs LEVEL=long.
func (h *harness) step(t *testing.T, name string, run func(t *testing.T, ctx context.Context)) {
	t.Helper()
	h.stepAt(t, testrun.Long, name, run)
}

// stepAt runs a step at the given level or above, or if -run names the step. Later steps depend on the state of earlier ones, so a
// failed step prints diagnostics and ends the test.
func (h *harness) stepAt(t *testing.T, level testrun.Level, name string, run func(t *testing.T, ctx context.Context)) {
	t.Helper()
	ok := t.Run(name, func(t *testing.T) {
		if !stepsSelected() {
			testrun.Need(t, level)
		}
		ctx, cancel := context.WithTimeoutCause(t.Context(), stepPatience, fmt.Errorf("%q was not over after %s", name, stepPatience))
		defer cancel()
		before := len(h.overBudget)
		defer func() {
			if t.Failed() || len(h.overBudget) > before {
				h.diagnose(context.WithoutCancel(ctx))
			}
		}()
		run(t, ctx)
	})
	if !ok {
		t.FailNow()
	}
}

// localStep runs a step only on the local cluster of hack/kube, where the test can kill processes and cut networks.
func (h *harness) localStep(t *testing.T, name string, run func(t *testing.T, ctx context.Context)) {
	t.Helper()
	h.localStepAt(t, testrun.Long, name, run)
}

// localStepAt runs a step at the given level or above, and only on the local cluster of hack/kube.
func (h *harness) localStepAt(t *testing.T, level testrun.Level, name string, run func(t *testing.T, ctx context.Context)) {
	t.Helper()
	if h.Cluster.Local() {
		h.stepAt(t, level, name, run)
	}
}

// diagnose prints the state of the cluster's objects, its events, and the last lines of the relevant pod logs.
func (h *harness) diagnose(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	show := func(args ...string) string {
		out, err := h.Cluster.Kubectl(ctx, append(args, "--request-timeout=10s")...)
		if err != nil {
			out += err.Error()
		}
		fmt.Fprintf(os.Stdout, "\n$ kubectl %s\n%s\n", strings.Join(args, " "), out)
		return out
	}
	show("get", "nodes")
	show("get", "pods", "-A", "-o", "wide")
	show("get", "wampclusters,wamprealms", "-A", "-o", "wide")
	show("get", "wampclusters", "-A", "-o", "jsonpath={range .items[*]}{.metadata.name}: {range .status.conditions[*]}{.type}={.status} ({.reason}) {.message}{'\\n'}{end}{end}")
	show("get", "events", "-A", "--sort-by=.metadata.creationTimestamp")
	pods, err := h.Cluster.Kubectl(ctx, "get", "pods", "-A", "-o", "jsonpath={range .items[*]}{.metadata.namespace}/{.metadata.name}{'\\n'}{end}")
	if err != nil {
		return
	}
	for pod := range strings.FieldsSeq(pods) {
		namespace, name, _ := strings.Cut(pod, "/")
		for _, previous := range []string{"true", "false"} {
			if out, err := h.Cluster.Kubectl(ctx, "logs", "-n", namespace, name, "--tail=40", "--previous="+previous); err == nil && out != "" {
				fmt.Fprintf(os.Stdout, "\n$ kubectl logs -n %s %s --previous=%s\n%s\n", namespace, name, previous, out)
			}
		}
	}
}

// record records a measurement. A value over its budget fails the test only at the end, so that later steps still run and
// all measurements are reported. Time budgets are not enforced below LEVEL=long, because a busy machine can miss them.
func (h *harness) record(t *testing.T, name string, value float64) {
	t.Helper()
	bound, ok := budget(name)
	if !ok {
		t.Fatalf("there is no budget %q", name)
	}
	h.figures[name] = max(h.figures[name], value)
	if value > bound.Bound && bound.Unit == "s" && h.short {
		h.Say("%s: %s (`make e2e-long` allows %s): %s", name, bound.format(value), bound.formatBound(), bound.Sentence)
		return
	}
	if value > bound.Bound {
		h.overBudget = append(h.overBudget, fmt.Sprintf("%s is %s, and must be at most %s: %s", name, bound.format(value), bound.formatBound(), bound.Sentence))
		h.Say("✗ %s", h.overBudget[len(h.overBudget)-1])
		return
	}
	h.Good("%s: %s (at most %s): %s", name, bound.format(value), bound.formatBound(), bound.Sentence)
}

func (h *harness) recordDuration(t *testing.T, name string, d time.Duration) {
	t.Helper()
	h.record(t, name, d.Round(time.Millisecond).Seconds())
}

// report prints each measurement beside its budget, and fails the test for those that exceed it. A complete run must have
// measured every budget.
func (h *harness) report(t *testing.T) {
	h.Step("The figures")
	all := h.long && h.Cluster.Local() && !stepsSelected()
	for _, bound := range Budgets {
		value, ok := h.figures[bound.Name]
		if !ok {
			if all {
				t.Errorf("%s was not measured: %s", bound.Name, bound.Sentence)
			}
			continue
		}
		h.Say("%-22s %12s   at most %-10s %s", bound.Name, bound.format(value), bound.formatBound(), bound.Sentence)
	}
	for _, figure := range h.overBudget {
		t.Error(figure)
	}
}

// eventually polls check until it reports done. On a timeout it fails the test with the last state that check returned.
// Outside the long run the timeout is at least three minutes, because a busy machine can miss a shorter one.
func (h *harness) eventually(t *testing.T, ctx context.Context, within time.Duration, what string, check func() (done bool, seen string)) {
	t.Helper()
	if !h.long {
		within = max(within, 3*time.Minute)
	}
	began, before := time.Now(), ""
	for {
		done, seen := check()
		if took := time.Since(began); took > slow && seen != before {
			t.Logf("waiting for %s since %s; now: %s", what, took.Round(time.Millisecond), seen)
			before = seen
		}
		switch {
		case done:
			return
		case ctx.Err() != nil:
			t.Fatalf("waiting for %s: %v; last seen: %s", what, context.Cause(ctx), seen)
		case time.Since(began) > within:
			t.Fatalf("waited %s for: %s; last seen: %s", within, what, seen)
		}
		sleep(ctx, h.pollInterval())
	}
}

// pollInterval returns the polling interval of eventually. Each poll runs kubectl, which takes CPU time from the pods, so
// the interval is short only when time budgets are enforced.
func (h *harness) pollInterval() time.Duration {
	if h.long {
		return minPollInterval
	}
	return 5 * minPollInterval
}

const (
	// minPollInterval is the shortest polling interval of eventually, and so the resolution of measured times.
	minPollInterval = 100 * time.Millisecond
	// slow is the waiting time after which eventually logs each change of the observed state.
	slow = 10 * time.Second
)

// sleep sleeps for d, or until ctx ends.
func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

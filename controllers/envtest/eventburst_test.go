package envtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	. "github.com/onsi/gomega"
	eventsv1 "k8s.io/api/events/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/conditions"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// latencies records the duration of write requests, by resource.
type latencies struct {
	mu   sync.Mutex
	took map[string][]time.Duration
}

func (l *latencies) wrap(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(request *http.Request) (*http.Response, error) {
		if request.Method == http.MethodGet {
			return next.RoundTrip(request)
		}
		begin := time.Now()
		response, err := next.RoundTrip(request)
		l.mu.Lock()
		defer l.mu.Unlock()
		resource := resourceOf(request.URL.Path)
		l.took[resource] = append(l.took[resource], time.Since(begin))
		return response, err
	})
}

// since returns the number and the latency percentiles of the writes since the last call.
func (l *latencies) since() (out []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, resource := range []string{"wampprocedures/status", "events"} {
		if took := l.took[resource]; len(took) > 0 {
			slices.Sort(took)
			out = append(out, fmt.Sprintf("%d %s, p50 %s, p99 %s", len(took), resource,
				took[len(took)/2].Round(time.Millisecond), took[len(took)*99/100].Round(time.Millisecond)))
		}
	}
	l.took = map[string][]time.Duration{}
	return out
}

// When many procedures change status at once because their only router falls silent, the number of events is bounded. One event
// reports that the rest were dropped, and a metric counts them. A repeated event about the same object does not create a new
// Event. Durations are logged, not checked.
func TestManyTransitionsAtOnce(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	n := testrun.ByLevel(75, 75, 300)
	fx := newFixtureWithoutOperator(t)
	fx.SetDefaultEventuallyTimeout(time.Duration(n)*40*time.Millisecond + eventuallyTimeout)
	fx.SetDefaultEventuallyPollingInterval(100 * time.Millisecond)
	fx.resync = time.Minute
	written := &latencies{took: map[string][]time.Duration{}}
	fx.transport = written.wrap
	cluster := fx.cluster("demo", 1)
	fx.create(cluster, fx.realm("realm1", "realm1", "demo"))
	uri := func(i int) string { return fmt.Sprintf("com.example.many.number%05d", i) }
	router := fx.routers.of("demo-0")
	fx.inParallel(16, n, func(i int) error {
		router.register(callees(uri(i), v1alpha1.InvokeFirst, "demo-0"))
		return admin.Create(fx.ctx, fx.procedure(nameOf(i), uri(i), "demo", v1alpha1.InvokeFirst))
	})
	begin := time.Now()
	fx.startOperator()
	fx.startPods("demo", 1)
	ready := func() int {
		fx.deliverSnapshot("demo", 1)
		return int(fx.clusterMetrics("demo")()["wamp_operator_procedures True"])
	}
	fx.Eventually(ready).Should(Equal(n))
	t.Logf("%d procedures are ready after %s: %s", n, time.Since(begin).Round(time.Millisecond), strings.Join(written.since(), "; "))
	for _, silent := range []bool{true, false, true} {
		want := map[bool]int{true: 0, false: n}[silent]
		router.setSilent(silent)
		changed := time.Now()
		fx.Eventually(ready).Should(Equal(want))
		t.Logf("%d of them are ready after another %s: %s", want, time.Since(changed).Round(time.Millisecond), strings.Join(written.since(), "; "))
	}
	fx.Eventually(fx.eventsOf("WampCluster")).Should(HaveKey("Warning " + conditions.ReasonEventsLeftOut))
	bound := conditions.Burst + int(conditions.PerSecond*time.Since(begin).Seconds()) + 1
	count, warnings := 0, 0
	for event, c := range fx.eventsOf("WampProcedure")() {
		count += c
		if strings.HasPrefix(event, "Warning ") {
			warnings += c
		}
	}
	t.Logf("%d events about %d transitions: %v and %v", count, 4*n, fx.eventsOf("WampProcedure")(), fx.eventsOf("WampCluster")())
	fx.Expect(count).To(And(BeNumerically(">=", conditions.Burst-1), BeNumerically("<=", bound)))
	// The rate limit reserves half of its burst for warnings. Some of those are NoRouters, from procedures that are reconciled before the
	// pod starts.
	fx.Expect(warnings).To(BeNumerically(">=", conditions.Burst/2-1), "half of the burst must be reserved for warnings")
	fx.Expect(fx.eventsOf("WampProcedure")()).To(HaveKey("Warning RoutersSilent"))
	fx.Expect(fx.clusterMetrics("demo")()).To(HaveKeyWithValue("wamp_operator_events_left_out_total", BeNumerically(">=", 4*n-bound-1)))
	// Events about the WampCluster are not held back by the rate limit.
	fx.Expect(fx.eventsOf("WampCluster")()).To(And(HaveKeyWithValue("Normal Ready", 1), HaveKeyWithValue("Warning RouterUnreachable", 1)),
		"a repeated event must not create another Event")
}

// eventsOf counts the events about objects of a kind, by type and reason.
func (fx *fixture) eventsOf(kind string) func() map[string]int {
	return func() map[string]int {
		var list eventsv1.EventList
		fx.Expect(admin.List(fx.ctx, &list, client.InNamespace(fx.namespace))).To(Succeed())
		out := map[string]int{}
		for _, e := range list.Items {
			if e.Regarding.Kind == kind {
				out[e.Type+" "+e.Reason]++
			}
		}
		return out
	}
}

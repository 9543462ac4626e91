package conditions

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// fakeRecorder is a fake event recorder. It records the object, type, reason and note of each event.
type fakeRecorder struct {
	mu     sync.Mutex
	events []string
}

func (b *fakeRecorder) Eventf(regarding, related runtime.Object, kind, reason, _, note string, args ...any) {
	about := regarding.(*corev1.ObjectReference)
	line := fmt.Sprintf("%s/%s@%s", about.Kind, about.Name, about.ResourceVersion)
	if related != nil {
		line += " and " + related.(*corev1.ObjectReference).Kind
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.events = append(b.events, strings.Join([]string{line, kind, reason, fmt.Sprintf(note, args...)}, " "))
}

func (b *fakeRecorder) since() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	out := b.events
	b.events = nil
	return out
}

func newRecorder(t *testing.T) (*Recorder, *fakeRecorder) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	if err := corev1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	sink := &fakeRecorder{}
	demo := &v1alpha1.WampCluster{Namespace: "apps", Name: "demo"}
	return &Recorder{
		To: sink, Scheme: scheme, Now: time.Now,
		Clusters: fake.NewClientBuilder().WithScheme(scheme).WithObjects(demo).Build(),
	}, sink
}

func procedureOf(cluster string, i int) *v1alpha1.WampProcedure {
	p := &v1alpha1.WampProcedure{Namespace: "apps", Name: fmt.Sprintf("p%d", i), ResourceVersion: "7"}
	p.Spec.ClusterRef.Name = cluster
	return p
}

// Events about one cluster's procedures are rate-limited, and one summary event reports the dropped ones. Events about other
// clusters' procedures and about WampClusters are all written.
func TestTooManyEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, sink := newRecorder(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = r.Start(ctx) }()
		bad := Event{Type: corev1.EventTypeWarning, Reason: "NoRouters", Action: "Observe", Note: "100% bad"}
		for i := range 5000 {
			Emit(r, procedureOf("demo", i), nil, bad)
		}
		if written := sink.since(); len(written) != Burst || written[0] != "WampProcedure/p0@ Warning NoRouters 100% bad" {
			t.Errorf("wrote %d events, starting with %q; want %d, starting with the warning about p0", len(written), written[:1], Burst)
		}
		Emit(r, procedureOf("other", 1), nil, bad)
		Emit(r, &v1alpha1.WampCluster{Namespace: "apps", Name: "demo", ResourceVersion: "8"},
			&corev1.Pod{ResourceVersion: "9"}, bad)
		if written := sink.since(); len(written) != 2 || written[1] != "WampCluster/demo@ and Pod Warning NoRouters 100% bad" {
			t.Errorf("events outside the rate limit = %q, want 2, the second about the WampCluster and a Pod", written)
		}
		synctest.Wait()
		time.Sleep(2 * summaryDelay)
		synctest.Wait()
		const want = "WampCluster/demo@ Warning EventsLeftOut 4900 events about its realms and procedures were omitted because too many occurred at once (4900 NoRouters): "
		if written := sink.since(); len(written) != 1 || !strings.HasPrefix(written[0], want) {
			t.Errorf("summary events = %q, want one that starts with %q", written, want)
		}
		if n := r.LeftOut(types.NamespacedName{Namespace: "apps", Name: "demo"}); n != 4900 {
			t.Errorf("LeftOut = %d, want 4900", n)
		}
		// Normal events leave part of the burst for warnings. A low rate is written in full, and any excess is summarized once a minute.
		good := Event{Type: corev1.EventTypeNormal, Reason: "Ready", Action: "Observe", Note: "good"}
		time.Sleep(time.Hour)
		for i := range 1000 {
			Emit(r, procedureOf("demo", i), nil, good)
			time.Sleep(100 * time.Millisecond)
		}
		synctest.Wait()
		single, summaries := 0, []string(nil)
		for _, e := range sink.since() {
			if strings.Contains(e, ReasonEventsLeftOut) {
				summaries = append(summaries, e)
			} else {
				single++
			}
		}
		if single < Burst/2+90*PerSecond || single > Burst/2+100*PerSecond {
			t.Errorf("wrote %d events within 100 s, want %v to %v", single, Burst/2+90*PerSecond, Burst/2+100*PerSecond)
		}
		Emit(r, procedureOf("demo", 1), nil, bad)
		if written := sink.since(); len(written) != 1 || !strings.Contains(written[0], " Warning NoRouters ") {
			t.Errorf("events for a warning after many normal events = %q, want the warning NoRouters", written)
		}
		if len(summaries) != 1 || !strings.Contains(summaries[0], " Normal EventsLeftOut ") {
			t.Errorf("summaries = %q, want one normal event with the reason EventsLeftOut", summaries)
		}
	})
}

// The recorder drops its state for idle clusters, and writes no summary for a WampCluster that does not exist.
func TestRecorderForgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, sink := newRecorder(t)
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = r.Start(ctx) }()
		e := Event{Type: corev1.EventTypeWarning, Reason: "ClusterNotFound", Action: "Stall", Note: "bad"}
		for i := range 2 * Burst {
			Emit(r, procedureOf("nobody", i), nil, e)
			Emit(r, procedureOf(fmt.Sprintf("cluster%d", i), i), nil, e)
		}
		if written := sink.since(); len(written) != 3*Burst {
			t.Errorf("wrote %d events, want %d", len(written), 3*Burst)
		}
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if written := sink.since(); len(written) != 0 {
			t.Errorf("summaries for missing clusters = %q, want none", written)
		}
		if len(r.clusters) != 0 {
			t.Errorf("the recorder keeps state for %d clusters, want 0", len(r.clusters))
		}
	})
}

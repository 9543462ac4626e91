package conditions

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/client-go/tools/reference"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

const (
	// Burst is the size of the token bucket for events about the realms, procedures and services of one WampCluster. Half of
	// it is reserved for Warnings.
	Burst = 100
	// PerSecond is the number of events per second that are written once Burst is used up.
	PerSecond = 1
	// A summary of dropped events is emitted once no event has been dropped for summaryDelay, and at the latest
	// maxSummaryDelay after the first one was dropped.
	summaryDelay, maxSummaryDelay = 5 * time.Second, time.Minute
)

// ReasonEventsLeftOut is the reason of the event that summarizes the events dropped by the rate limit.
//
// Uses:
//   - Event: the operator has skipped events because there were too many.
const ReasonEventsLeftOut = "EventsLeftOut"

// Recorder rate-limits Kubernetes events. client-go's recorder sends one request per event, all concurrently. If thousands
// of procedures lost their routers at once, their events would load the API server as much as their status updates.
//
// Events about the realms, procedures and services of one WampCluster share a token bucket. Excess events are dropped and
// counted, and one event on the WampCluster summarizes them. Events about a WampCluster itself are few, and are never
// dropped.
//
// Recorder also removes the resourceVersion from object references. client-go compares these references, and can then merge
// an event that recurs within minutes into one event with a count.
//
// A Recorder is safe for concurrent use.
type Recorder struct {
	// To is the underlying recorder, which receives the events that pass the rate limit.
	To events.EventRecorder
	// Scheme is used to build references to the events' objects.
	Scheme *runtime.Scheme
	// Clusters reads WampClusters.
	Clusters client.Reader
	// Now returns the current time.
	Now func() time.Time

	mu       sync.Mutex
	clusters map[types.NamespacedName]*eventBucket
}

// eventBucket is the token bucket for the events of one WampCluster, with counts of the dropped events.
type eventBucket struct {
	tokens     float64
	refilledAt time.Time

	dropped int
	// unreported maps each reason to the number of events dropped since the last summary. hasWarning is true if one of them
	// was a Warning. since and last are the times of the first and the latest of them.
	unreported  map[string]int
	hasWarning  bool
	since, last time.Time
}

// Eventf implements events.EventRecorder.
func (r *Recorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) {
	if cluster, attached := attachedTo(regarding); attached && !r.admit(cluster, kind, reason) {
		return
	}
	r.To.Eventf(r.reference(regarding), r.reference(related), kind, reason, action, note, args...)
}

// attachedTo returns the cluster that a realm, a procedure or a service refers to.
func attachedTo(object runtime.Object) (types.NamespacedName, bool) {
	switch o := object.(type) {
	case *v1alpha1.WampRealm:
		return o.Spec.ClusterRef.Key(o.Namespace), true
	case *v1alpha1.WampService:
		return o.Spec.ClusterRef.Key(o.Namespace), true
	case *v1alpha1.WampProcedure:
		return o.Spec.ClusterRef.Key(o.Namespace), true
	}
	return types.NamespacedName{}, false
}

// reference returns an ObjectReference to object without its resourceVersion.
func (r *Recorder) reference(object runtime.Object) runtime.Object {
	if object == nil {
		return nil
	}
	to, err := reference.GetReference(r.Scheme, object)
	if err != nil {
		return object // the underlying recorder logs the error
	}
	to = to.DeepCopy()
	to.ResourceVersion = ""
	return to
}

// admit reports whether the cluster's rate limit allows another event. If not, it counts the event as dropped.
func (r *Recorder) admit(cluster types.NamespacedName, kind, reason string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := r.Now()
	a := r.clusters[cluster]
	if a == nil {
		if r.clusters == nil {
			r.clusters = map[types.NamespacedName]*eventBucket{}
		}
		a = &eventBucket{tokens: Burst, refilledAt: now}
		r.clusters[cluster] = a
	}
	a.refill(now)
	bad := kind == corev1.EventTypeWarning
	if a.tokens >= 1 && (bad || a.tokens > Burst/2) {
		a.tokens--
		return true
	}
	if len(a.unreported) == 0 {
		a.unreported, a.since, a.hasWarning = map[string]int{}, now, false
	}
	a.dropped++
	a.unreported[reason]++
	a.last, a.hasWarning = now, a.hasWarning || bad
	return false
}

func (b *eventBucket) refill(now time.Time) {
	b.tokens = min(Burst, b.tokens+PerSecond*now.Sub(b.refilledAt).Seconds())
	b.refilledAt = now
}

// LeftOut returns how many events about the realms, procedures and services of a WampCluster the rate limit has dropped.
func (r *Recorder) LeftOut(cluster types.NamespacedName) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a := r.clusters[cluster]; a != nil {
		return a.dropped
	}
	return 0
}

// Start periodically emits the summaries of dropped events, until ctx is done.
func (r *Recorder) Start(ctx context.Context) error {
	ticker := time.NewTicker(summaryDelay)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
			for cluster, e := range r.dueSummaries() {
				r.emitSummary(ctx, cluster, e)
			}
		}
	}
}

// dueSummaries returns the summary of dropped events for each WampCluster whose summary is due, and resets its counts.
func (r *Recorder) dueSummaries() map[types.NamespacedName]Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	now, out := r.Now(), map[types.NamespacedName]Event{}
	for cluster, a := range r.clusters {
		if a.refill(now); a.tokens == Burst && a.dropped == 0 {
			delete(r.clusters, cluster) // a full bucket without drops is the same as a new one
		}
		if len(a.unreported) > 0 && (now.Sub(a.last) >= summaryDelay || now.Sub(a.since) >= maxSummaryDelay) {
			out[cluster] = a.summary()
			a.unreported = nil
		}
	}
	return out
}

func (b *eventBucket) summary() Event {
	e := Event{Type: corev1.EventTypeNormal, Reason: ReasonEventsLeftOut, Action: "Summarize"}
	if b.hasWarning {
		e.Type = corev1.EventTypeWarning
	}
	total, parts := 0, []string(nil)
	for _, reason := range slices.Sorted(maps.Keys(b.unreported)) {
		total += b.unreported[reason]
		parts = append(parts, fmt.Sprintf("%d %s", b.unreported[reason], reason))
	}
	subject := fmt.Sprintf("%d events about its realms and procedures were", total)
	if total == 1 {
		subject = "1 event about its realms and procedures was"
	}
	e.Note = fmt.Sprintf("%s omitted because too many occurred at once (%s): "+
		"see kubectl get wamprealms,wampprocedures,wampservices -A, and their conditions.", subject, strings.Join(parts, ", "))
	return e
}

// emitSummary records e on the named WampCluster. If the WampCluster no longer exists, it deletes its token bucket instead.
func (r *Recorder) emitSummary(ctx context.Context, name types.NamespacedName, e Event) {
	cluster := &v1alpha1.WampCluster{}
	switch err := r.Clusters.Get(ctx, name, cluster); {
	case err == nil:
		Emit(r.To, r.reference(cluster), nil, e)
	case client.IgnoreNotFound(err) == nil:
		r.mu.Lock()
		delete(r.clusters, name)
		r.mu.Unlock()
	}
}

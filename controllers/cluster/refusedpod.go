package cluster

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// eventPollInterval is how often the events of a StatefulSet with missing pods are listed. Only these events show why
	// pods cannot be created.
	eventPollInterval = 10 * time.Second
	// maxEventAge is the age after which a FailedCreate event is ignored. The StatefulSet controller retries with a back-off
	// of at most 17 minutes, so a persisting failure has a newer event.
	maxEventAge = 20 * time.Minute
)

// missingPods tracks, across reconciles, since when and why the StatefulSet has too few pods.
type missingPods struct {
	// since is when a pod was first missing, or zero if none is. eventsReadAt is when the StatefulSet's events were last
	// listed.
	since, eventsReadAt time.Time
	// createError is the message of the StatefulSet's latest FailedCreate event, or "" if there is none.
	createError string
}

// checkMissingPods sets s.createError to the reason why the StatefulSet controller cannot create a pod, such as a quota, an
// admission webhook or a missing PriorityClass. Only the StatefulSet's events show that reason. They are listed once pods
// have been missing for gracePeriod.
func (r *Reconciler) checkMissingPods(ctx context.Context, s *scope) error {
	m := &s.memory.missingPods
	set, err := r.statefulSet(ctx, s)
	if err != nil {
		return err
	}
	if set == nil || isGenerationUnobserved(set) || int32(len(s.pods)) >= sizeOf(set) {
		*m = missingPods{}
		return nil
	}
	if m.since.IsZero() {
		m.since = s.now
	}
	if wait := gracePeriod - s.now.Sub(m.since); wait > 0 {
		s.requeueAfter(wait)
		return nil
	}
	if s.now.Sub(m.eventsReadAt) >= eventPollInterval {
		var events corev1.EventList
		err := r.Live.List(ctx, &events, client.InNamespace(s.name.Namespace), client.MatchingFields{
			"involvedObject.uid": string(set.UID), "type": corev1.EventTypeWarning, "reason": "FailedCreate",
		})
		if err != nil {
			return fmt.Errorf("reading the events of StatefulSet %s: %w", set.Name, err)
		}
		m.eventsReadAt, m.createError = s.now, newestMessage(events.Items, s.now.Add(-maxEventAge))
	}
	s.createError = m.createError
	s.requeueAfter(eventPollInterval)
	return nil
}

// newestMessage returns the message of the newest event, or "" if no event is later than the given time.
func newestMessage(events []corev1.Event, after time.Time) (message string) {
	for i := range events {
		e := &events[i]
		at := e.LastTimestamp.Time
		for _, other := range []time.Time{e.CreationTimestamp.Time, e.EventTime.Time, seriesTime(e.Series).Time} {
			if other.After(at) {
				at = other
			}
		}
		if at.After(after) {
			after, message = at, e.Message
		}
	}
	return message
}

func seriesTime(series *corev1.EventSeries) metav1.MicroTime {
	if series == nil {
		return metav1.MicroTime{}
	}
	return series.LastObservedTime
}

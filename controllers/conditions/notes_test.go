package conditions

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// fakeSink is a fake event sink that records the events written to it.
type fakeSink struct {
	mu     sync.Mutex
	events []*eventsv1.Event
	counts []string
}

func (s *fakeSink) Create(_ context.Context, e *eventsv1.Event) (*eventsv1.Event, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.events = append(s.events, e)
	return e, nil
}

func (s *fakeSink) Update(_ context.Context, e *eventsv1.Event) (*eventsv1.Event, error) {
	return e, nil
}

func (s *fakeSink) Patch(_ context.Context, e *eventsv1.Event, _ []byte) (*eventsv1.Event, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts = append(s.counts, e.Note)
	return e, nil
}

// An event with a different note becomes a new Event. A repeat of the same event only raises its count.
func TestAnotherNoteIsAnotherEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorder, _ := newRecorder(t)
		ctx, cancel := context.WithCancel(t.Context())
		server := &fakeSink{}
		to, err := newWriter(ctx, server, recorder.Scheme, "wamp-operator")
		if err != nil {
			t.Fatal(err)
		}
		recorder.To = to
		demo := &v1alpha1.WampCluster{Namespace: "apps", Name: "demo", UID: "1", ResourceVersion: "7"}
		for _, note := range []string{"100% of a", "100% of a", "b"} {
			Emit(recorder, demo, nil, Event{Type: corev1.EventTypeWarning, Reason: "Refused", Action: "Stall", Note: note})
			synctest.Wait()
		}
		var notes []string
		for _, e := range server.events {
			notes = append(notes, e.Note)
			if e.Regarding.FieldPath != "" || e.Regarding.Name != "demo" || e.ReportingController != "wamp-operator" {
				t.Errorf("event = %+v, want it reported by wamp-operator about demo, without a field path", e)
			}
		}
		if !slices.Equal(notes, []string{"100% of a", "b"}) || !slices.Equal(server.counts, []string{"100% of a"}) {
			t.Errorf("created events = %q, repeated events = %q; want both notes created and only the first repeated", notes, server.counts)
		}
		cancel()
		time.Sleep(flushTimeout)
		synctest.Wait()
	})
}

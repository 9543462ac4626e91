package conditions

import (
	"context"
	"fmt"
	"hash/fnv"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/runtime"
	typedeventsv1 "k8s.io/client-go/kubernetes/typed/events/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/events"
)

// flushTimeout is how long pending events may take to be written when the operator shuts down.
const flushTimeout = 5 * time.Second

// NewWriter returns a recorder that writes events to the API server until ctx is done. client-go merges events with the same
// object, type, reason and action into one series, and drops their notes. This recorder merges events only if their notes
// are equal too.
func NewWriter(ctx context.Context, config *rest.Config, c *http.Client, scheme *runtime.Scheme, reporter string) (events.EventRecorder, error) {
	api, err := typedeventsv1.NewForConfigAndClient(config, c)
	if err != nil {
		return nil, err
	}
	return newWriter(ctx, &events.EventSinkImpl{Interface: api}, scheme, reporter)
}

func newWriter(ctx context.Context, to events.EventSink, scheme *runtime.Scheme, reporter string) (events.EventRecorder, error) {
	broadcaster := events.NewBroadcaster(noteHashRemover{to})
	recording, cancel := context.WithCancel(context.WithoutCancel(ctx))
	if err := broadcaster.StartRecordingToSinkWithContext(recording); err != nil {
		cancel()
		return nil, err
	}
	context.AfterFunc(ctx, func() {
		broadcaster.Shutdown() // flushes the queued events
		time.AfterFunc(flushTimeout, cancel)
	})
	return noteHashRecorder{broadcaster.NewRecorder(scheme, reporter)}, nil
}

// noteHashRecorder stores a hash of an event's note in the FieldPath of its object reference. client-go compares these
// references, so it does not merge events with different notes.
type noteHashRecorder struct{ events.EventRecorder }

func (r noteHashRecorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) {
	if to, ok := regarding.(*corev1.ObjectReference); ok {
		sum := fnv.New64a()
		fmt.Fprintf(sum, note, args...)
		to = to.DeepCopy()
		to.FieldPath = fmt.Sprintf("%x", sum.Sum64())
		regarding = to
	}
	r.EventRecorder.Eventf(regarding, related, kind, reason, action, note, args...)
}

// noteHashRemover removes the hash that noteHashRecorder has added, before an event is created. Patches need no such step,
// because they only update the count of a series.
type noteHashRemover struct{ events.EventSink }

func (r noteHashRemover) Create(ctx context.Context, event *eventsv1.Event) (*eventsv1.Event, error) {
	plain := *event
	plain.Regarding.FieldPath = ""
	return r.EventSink.Create(ctx, &plain)
}

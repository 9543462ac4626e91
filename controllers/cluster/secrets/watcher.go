package secrets

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"
	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	// retry is the first pause before a broken watch begins again; it doubles up to retryMax.
	retry    = 100 * time.Millisecond
	retryMax = 30 * time.Second
)

// Watcher watches the Secrets that clusters need. It is safe for concurrent use.
type Watcher struct {
	client client.WithWatch
	log    logr.Logger

	ctx     context.Context
	stop    context.CancelFunc
	streams sync.WaitGroup

	mu          sync.Mutex
	watched     map[types.NamespacedName]*stream
	subscribers []func(cluster types.NamespacedName, change Change)
}

// Change is a notification that a Secret may have changed.
type Change struct {
	Secret types.NamespacedName
	// Version is the Secret's current resourceVersion. It is empty if the Secret was deleted or its version is unknown.
	Version string
}

// stream is the watch of one Secret, with the set of WampClusters that use the Secret.
type stream struct {
	cancel   context.CancelFunc
	clusters map[types.NamespacedName]struct{}
	// last is the latest notification. It is replayed to a cluster that starts to use the Secret, which needs the current
	// version to recognize the next one as a change.
	last Change
}

// New returns a Watcher; Start runs it. The client must not read from a cache.
func New(c client.WithWatch, log logr.Logger) *Watcher {
	ctx, stop := context.WithCancel(context.Background())
	return &Watcher{client: c, log: log, ctx: ctx, stop: stop, watched: map[types.NamespacedName]*stream{}}
}

// Start blocks until ctx is done. It then cancels all watches and waits for their goroutines.
func (w *Watcher) Start(ctx context.Context) error {
	<-ctx.Done()
	w.mu.Lock()
	w.stop()
	w.mu.Unlock()
	w.streams.Wait()
	return nil
}

// Subscribe calls f with every change from now on. f must not block and must not call the Watcher.
func (w *Watcher) Subscribe(f func(cluster types.NamespacedName, change Change)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.subscribers = append(w.subscribers, f)
}

// Watch sets the Secrets that are watched for cluster, replacing the previous set. Subscribers are notified once when a new
// watch has started, so that a change between the caller's read and the start of the watch is not lost.
func (w *Watcher) Watch(cluster types.NamespacedName, secrets map[types.NamespacedName][]string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.ctx.Err() != nil {
		return
	}
	for name, s := range w.watched {
		if _, wanted := secrets[name]; wanted {
			continue
		}
		delete(s.clusters, cluster)
		if len(s.clusters) == 0 {
			s.cancel()
			delete(w.watched, name)
		}
	}
	for name := range secrets {
		s := w.watched[name]
		if s == nil {
			s = w.startStream(name)
		}
		if _, joined := s.clusters[cluster]; !joined && s.last.Version != "" {
			w.notify(cluster, s.last)
		}
		s.clusters[cluster] = struct{}{}
	}
}

// Forget stops watching Secrets on behalf of cluster.
func (w *Watcher) Forget(cluster types.NamespacedName) { w.Watch(cluster, nil) }

func (w *Watcher) startStream(name types.NamespacedName) *stream {
	ctx, cancel := context.WithCancel(w.ctx)
	s := &stream{cancel: cancel, clusters: map[types.NamespacedName]struct{}{}}
	w.watched[name] = s
	w.streams.Go(func() {
		defer cancel()
		w.run(ctx, name)
	})
	return s
}

// run watches the named Secret until ctx is done, and reopens a broken watch with back-off.
func (w *Watcher) run(ctx context.Context, name types.NamespacedName) {
	pauses := backoff.ExponentialBackOff{InitialInterval: retry, Multiplier: 2, MaxInterval: retryMax, RandomizationFactor: 0.5}
	for ctx.Err() == nil {
		began := time.Now()
		err := w.watchOnce(ctx, name)
		if ctx.Err() != nil {
			return
		}
		if time.Since(began) > retryMax {
			pauses.Reset()
		}
		if err != nil {
			w.log.Info("watch of a secret ended", "secret", name.String(), "reason", err.Error())
		}
		select {
		case <-ctx.Done():
		case <-time.After(pauses.NextBackOff()):
		}
	}
}

// watchOnce watches the named Secret until the API server closes the watch. It notifies the subscribers at the start of
// every attempt, even a failed one, so that a Secret that cannot be watched is at least read again.
func (w *Watcher) watchOnce(ctx context.Context, name types.NamespacedName) error {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("SecretList"))
	changes, err := w.client.Watch(ctx, list, client.InNamespace(name.Namespace),
		client.MatchingFieldsSelector{Selector: fields.OneTermEqualSelector(metav1.ObjectNameField, name.Name)})
	w.broadcast(ctx, Change{Secret: name})
	if err != nil {
		return err
	}
	defer changes.Stop()
	for change := range changes.ResultChan() {
		object, ok := change.Object.(metav1.Object)
		switch {
		case change.Type == watch.Error:
			return fmt.Errorf("the API server returned: %v", change.Object)
		case change.Type == watch.Deleted:
			w.broadcast(ctx, Change{Secret: name})
		case ok && object.GetName() == name.Name:
			w.broadcast(ctx, Change{Secret: name, Version: object.GetResourceVersion()})
		}
	}
	return nil
}

func (w *Watcher) broadcast(ctx context.Context, change Change) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.watched[change.Secret]
	if s == nil || ctx.Err() != nil {
		return
	}
	s.last = change
	for cluster := range s.clusters {
		w.notify(cluster, change)
	}
}

// notify passes change to all subscribers. w.mu must be held.
func (w *Watcher) notify(cluster types.NamespacedName, change Change) {
	for _, f := range w.subscribers {
		f(cluster, change)
	}
}

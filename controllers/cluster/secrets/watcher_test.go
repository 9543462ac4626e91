package secrets

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// server is a fake API server that returns a new watch for each request.
type server struct {
	client.WithWatch
	mu      sync.Mutex
	watches map[string]*watch.FakeWatcher // keyed by namespace and field selector
	opened  map[string]int
	refuse  bool
}

func (s *server) Watch(ctx context.Context, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, metadataOnly := list.(*metav1.PartialObjectMetadataList); !metadataOnly || list.GetObjectKind().GroupVersionKind().Kind != "SecretList" {
		return nil, fmt.Errorf("a watch of %T", list)
	}
	var o client.ListOptions
	o.ApplyOptions(options)
	key := o.Namespace + " " + o.FieldSelector.String()
	s.opened[key]++
	if s.refuse {
		return nil, errors.New("forbidden")
	}
	w := watch.NewFake()
	s.watches[key] = w
	context.AfterFunc(ctx, w.Stop)
	return w, nil
}

func (s *server) of(name string) *watch.FakeWatcher {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watches["apps metadata.name="+name]
}

func secret(name string) types.NamespacedName {
	return types.NamespacedName{Namespace: "apps", Name: name}
}

func wanted(names ...string) map[types.NamespacedName][]string {
	out := map[types.NamespacedName][]string{}
	for _, n := range names {
		out[secret(n)] = nil
	}
	return out
}

func object(name, version string) *metav1.PartialObjectMetadata {
	return &metav1.PartialObjectMetadata{
		APIVersion: corev1.SchemeGroupVersion.String(), Kind: "Secret",
		Namespace: "apps", Name: name, ResourceVersion: version,
	}
}

// harness runs a Watcher and collects its notifications.
type harness struct {
	*Watcher
	server        *server
	mu            sync.Mutex
	notifications []string
}

func start(t *testing.T) *harness {
	s := &server{watches: map[string]*watch.FakeWatcher{}, opened: map[string]int{}}
	h := &harness{Watcher: New(s, logr.Discard()), server: s}
	h.Subscribe(func(cluster types.NamespacedName, change Change) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.notifications = append(h.notifications, strings.TrimSpace(cluster.Name+" "+change.Secret.Name+" "+change.Version))
	})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- h.Start(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return h
}

// expect checks the notifications since the last call, ignoring their order.
func (h *harness) expect(t *testing.T, want ...string) {
	t.Helper()
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	slices.Sort(h.notifications)
	slices.Sort(want)
	if !slices.Equal(h.notifications, want) {
		t.Errorf("notifications = %q, want %q", h.notifications, want)
	}
	h.notifications = nil
}

var one, two = types.NamespacedName{Name: "one"}, types.NamespacedName{Name: "two"}

// Each Secret has one watch by name. All clusters that need the Secret share it, and it ends when none does.
func TestEachSecretIsWatchedByName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t)
		h.Watch(one, wanted("a", "b"))
		h.expect(t, "one a", "one b")
		h.Watch(two, wanted("b"))
		h.Watch(one, wanted("a", "b"))
		h.expect(t)
		h.server.of("b").Modify(object("b", "7"))
		h.expect(t, "one b 7", "two b 7")
		h.server.of("b").Delete(object("b", "8"))
		h.expect(t, "one b", "two b")

		b := h.server.of("b")
		h.Watch(one, wanted("a"))
		b.Add(object("b", "9"))
		h.expect(t, "two b 9")
		h.Forget(two)
		synctest.Wait()
		if !b.IsStopped() || h.server.of("a").IsStopped() {
			t.Error("want the watch of b stopped, and the watch of a still open")
		}
		if h.server.opened["apps metadata.name=a"] != 1 || h.server.opened["apps metadata.name=b"] != 1 || len(h.server.opened) != 2 {
			t.Errorf("opened watches = %v, want one for a and one for b", h.server.opened)
		}
	})
}

// A watch that ends is reopened, and the Secret is reported as changed, because events may have been missed. A Secret that
// cannot be watched is reported at growing intervals.
func TestBrokenWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t)
		h.Watch(one, wanted("a"))
		h.expect(t, "one a")
		h.server.of("a").Stop()
		time.Sleep(retry * 2)
		h.expect(t, "one a")
		h.server.of("a").Error(&metav1.Status{Message: "too old"})
		time.Sleep(retry * 4)
		h.expect(t, "one a")
		h.server.of("a").Modify(object("a", "3"))
		h.expect(t, "one a 3")

		h.server.mu.Lock()
		h.server.refuse = true
		h.server.mu.Unlock()
		h.server.of("a").Stop()
		time.Sleep(10 * time.Minute)
		synctest.Wait()
		if n := len(h.notifications); n < 10 || n > 60 {
			t.Errorf("got %d notifications in ten minutes without a watch, want 10 to 60", n)
		}
	})
}

func TestClusterThatJoinsAWatchGetsTheVersionOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := start(t)
		h.Watch(one, wanted("a"))
		h.expect(t, "one a")
		h.server.of("a").Add(object("a", "7"))
		h.expect(t, "one a 7")
		h.Watch(two, wanted("a"))
		h.Watch(two, wanted("a"))
		h.expect(t, "two a 7")
	})
}

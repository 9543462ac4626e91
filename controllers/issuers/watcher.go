package issuers

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

const (
	// readEvery is the default of Watcher.Every.
	readEvery = time.Minute
	// retry is the first pause after a failure. It doubles up to Watcher.Every.
	retry = time.Second
	// refreshPause is the least time between a read and one that Refresh asks for. Any client can cause those.
	refreshPause = 5 * time.Second
)

// Source is where keys are read.
type Source struct {
	// Issuer is the URL of an OpenID Connect issuer. It is empty for the API server, which signs the
	// tokens of ServiceAccounts.
	Issuer string
	// CertificateAuthority has further certificates to trust, in PEM.
	CertificateAuthority string
	// DiscoveryURL is that of the discovery document, if it is not below Issuer.
	DiscoveryURL string
}

// Watcher reads the keys of the issuers that clusters need. It is safe for concurrent use.
type Watcher struct {
	// API is the API server.
	API rest.Interface
	Log logr.Logger
	// AllowLocal permits issuers with loopback and link-local addresses, as in tests.
	AllowLocal bool
	// Every is how often keys are read. Default one minute.
	Every time.Duration

	mu          sync.Mutex
	ctx         context.Context // of Start, while it runs
	readers     sync.WaitGroup
	watched     map[Source]*reader
	subscribers []func(cluster types.NamespacedName)
}

// reader reads the keys of one issuer.
type reader struct {
	cancel   context.CancelFunc
	clusters map[types.NamespacedName]struct{}
	refresh  chan struct{} // holds one request
	keys     *Keys
	err      error // of the last attempt
}

// Start reads keys until ctx ends.
func (w *Watcher) Start(ctx context.Context) error {
	w.mu.Lock()
	w.ctx = ctx
	for s, r := range w.watched {
		w.begin(s, r)
	}
	w.mu.Unlock()
	<-ctx.Done()
	w.mu.Lock()
	w.ctx = nil // no reader begins while the others are awaited
	w.mu.Unlock()
	w.readers.Wait()
	return nil
}

// Subscribe calls f for each cluster that needs other keys from now on, and when reading them begins or
// ceases to fail. f must not block and must not call the Watcher.
func (w *Watcher) Subscribe(f func(cluster types.NamespacedName)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.subscribers = append(w.subscribers, f)
}

// Watch reads the keys of exactly these sources for a cluster.
func (w *Watcher) Watch(cluster types.NamespacedName, sources map[Source]bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for s, r := range w.watched {
		if sources[s] {
			continue
		}
		delete(r.clusters, cluster)
		if len(r.clusters) == 0 {
			r.cancel()
			delete(w.watched, s)
		}
	}
	for s := range sources {
		r := w.watched[s]
		if r == nil {
			r = &reader{cancel: func() {}, refresh: make(chan struct{}, 1), clusters: map[types.NamespacedName]struct{}{}}
			if w.watched == nil {
				w.watched = map[Source]*reader{}
			}
			w.watched[s] = r
			w.begin(s, r)
		}
		r.clusters[cluster] = struct{}{}
	}
}

// Keys returns the last keys of a source, or nil, and why the last attempt to read them failed.
func (w *Watcher) Keys(s Source) (*Keys, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r := w.watched[s]; r != nil {
		return r.keys, r.err
	}
	return nil, nil
}

// Refresh reads the keys of an issuer of a cluster again, within five seconds. It does not block.
func (w *Watcher) Refresh(cluster types.NamespacedName, issuer string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for s, r := range w.watched {
		// The name of the API server as an issuer is known only from its keys.
		if _, needed := r.clusters[cluster]; needed && (s.Issuer == issuer || r.keys != nil && r.keys.Issuer == issuer) {
			select {
			case r.refresh <- struct{}{}:
			default:
			}
		}
	}
}

// begin starts to read. mu must be held.
func (w *Watcher) begin(s Source, r *reader) {
	if w.ctx == nil {
		return
	}
	var ctx context.Context
	ctx, r.cancel = context.WithCancel(w.ctx)
	w.readers.Go(func() { w.run(ctx, s, r) })
}

func (w *Watcher) run(ctx context.Context, s Source, r *reader) {
	every := cmp.Or(w.Every, readEvery)
	pause := min(retry, every)
	for {
		keys, err := w.read(ctx, s)
		if ctx.Err() != nil {
			return
		}
		w.store(s, r, keys, err)
		wait := every
		if err != nil {
			wait, pause = pause, min(2*pause, every)
		} else {
			pause = min(retry, every)
		}
		if !r.wait(ctx, wait*9/10+rand.N(wait/5)) {
			return
		}
	}
}

// wait waits for d, or for a refresh once refreshPause is over. It reports false when ctx ends.
func (r *reader) wait(ctx context.Context, d time.Duration) bool {
	due, paused := time.After(d), time.After(refreshPause)
	var refresh <-chan struct{}
	for {
		select {
		case <-ctx.Done():
			return false
		case <-paused:
			refresh = r.refresh
		case <-refresh:
			return true
		case <-due:
			return true
		}
	}
}

func (w *Watcher) read(ctx context.Context, s Source) (*Keys, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*readTimeout)
	defer cancel()
	if s.Issuer == "" {
		return readKubernetes(ctx, w.API)
	}
	return w.readIssuer(ctx, s)
}

// store records the result of an attempt, and notifies the clusters when something has changed for them.
func (w *Watcher) store(s Source, r *reader, keys *Keys, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	failing := r.err != nil
	r.err = err
	changed := err == nil && !keys.same(r.keys)
	if changed {
		r.keys = keys
		w.Log.Info("read the keys of an issuer", "issuer", s.name(), "keys", len(keys.Set))
	}
	if err != nil && !failing {
		w.Log.Error(err, "cannot read the keys of an issuer, the last ones stay in use", "issuer", s.name())
	}
	if !changed && failing == (err != nil) {
		return
	}
	for cluster := range r.clusters {
		for _, f := range w.subscribers {
			f(cluster)
		}
	}
}

func (s Source) name() string {
	if s.Issuer == "" {
		return "the API server"
	}
	return s.Issuer
}

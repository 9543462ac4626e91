package issuers

import (
	"cmp"
	"context"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cenkalti/backoff/v7"
	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
)

const (
	// readEvery is the default interval at which an issuer's keys are fetched.
	readEvery = time.Minute
	// retry is the first back-off after a failed fetch of an issuer's keys. It doubles up to Watcher.Every.
	retry = time.Second
	// refreshPause is the minimum time between a fetch of an issuer's keys and a further fetch that Refresh requests. It is
	// needed because any client can trigger a Refresh.
	refreshPause = 5 * time.Second
)

// Source identifies a token issuer, and says how to fetch its public keys.
type Source struct {
	// Issuer is the URL of an OpenID Connect issuer. It is empty for the API server, which signs the
	// tokens of ServiceAccounts.
	Issuer string
	// CertificateAuthority holds additional CA certificates to trust, in PEM.
	CertificateAuthority string
	// DiscoveryURL is the URL of the OpenID Connect discovery document. If it is empty, the well-known path under Issuer is
	// used.
	DiscoveryURL string
}

// Watcher periodically fetches the public keys of the token issuers that WampClusters use. It is safe for concurrent use.
type Watcher struct {
	// API is the client with which the API server's keys for ServiceAccount tokens are read.
	API rest.Interface
	Log logr.Logger
	// AllowLocal permits issuers with loopback and link-local addresses, as in tests.
	AllowLocal bool
	// Every is how often keys are read. Default one minute.
	Every time.Duration

	mu          sync.Mutex
	ctx         context.Context // the context of Start, or nil while Start is not running
	readers     sync.WaitGroup
	watched     map[Source]*reader
	subscribers []func(cluster types.NamespacedName)
}

// reader is the state of the goroutine that fetches one issuer's keys: its last result, and the WampClusters that use the
// issuer.
type reader struct {
	cancel   context.CancelFunc
	clusters map[types.NamespacedName]struct{}
	refresh  chan struct{} // buffers one pending request from Refresh
	keys     *Keys
	err      error // the error of the last fetch, or nil
}

// Start fetches the keys of the watched issuers periodically, until ctx is done.
func (w *Watcher) Start(ctx context.Context) error {
	w.mu.Lock()
	w.ctx = ctx
	for s, r := range w.watched {
		w.startReader(s, r)
	}
	w.mu.Unlock()
	<-ctx.Done()
	w.mu.Lock()
	w.ctx = nil // keeps new readers from starting during readers.Wait
	w.mu.Unlock()
	w.readers.Wait()
	return nil
}

// Subscribe registers f to be called for each cluster that uses an issuer when the issuer's keys change, and when fetching
// them starts or stops failing. f must not block and must not call the Watcher.
func (w *Watcher) Subscribe(f func(cluster types.NamespacedName)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.subscribers = append(w.subscribers, f)
}

// Watch sets the issuers whose keys are fetched for cluster, replacing the previous set.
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
			w.startReader(s, r)
		}
		r.clusters[cluster] = struct{}{}
	}
}

// Keys returns the last fetched keys of an issuer, or nil, and the error of the last fetch. Both can be non-nil.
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
		// For the API server, Source.Issuer is empty, so compare the issuer name that came with its keys.
		if _, needed := r.clusters[cluster]; needed && (s.Issuer == issuer || r.keys != nil && r.keys.Issuer == issuer) {
			select {
			case r.refresh <- struct{}{}:
			default:
			}
		}
	}
}

// startReader starts the goroutine that fetches the keys of s. It does nothing unless Start is running. w.mu must be held.
func (w *Watcher) startReader(s Source, r *reader) {
	if w.ctx == nil {
		return
	}
	var ctx context.Context
	ctx, r.cancel = context.WithCancel(w.ctx)
	w.readers.Go(func() { w.run(ctx, s, r) })
}

func (w *Watcher) run(ctx context.Context, s Source, r *reader) {
	every := cmp.Or(w.Every, readEvery)
	pauses := backoff.ExponentialBackOff{InitialInterval: min(retry, every), Multiplier: 2, MaxInterval: every}
	for {
		keys, err := w.read(ctx, s)
		if ctx.Err() != nil {
			return
		}
		w.store(s, r, keys, err)
		wait := every
		if err != nil {
			wait = pauses.NextBackOff()
		} else {
			pauses.Reset()
		}
		if !r.wait(ctx, wait*9/10+rand.N(wait/5)) {
			return
		}
	}
}

// wait blocks for d. A request from Refresh ends the wait early, but not before refreshPause. wait reports false if ctx is
// done.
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

// store records the result of a fetch. It notifies the subscribers if the keys have changed, or if fetching has started or
// stopped failing.
func (w *Watcher) store(s Source, r *reader, keys *Keys, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	failing := r.err != nil
	r.err = err
	changed := err == nil && !keys.equal(r.keys)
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

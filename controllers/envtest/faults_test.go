package envtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// faults injects errors between the operator and the API server. A request's outcome depends on the seed, the request and the
// number of times it was made before, so a seed is largely reproducible under any goroutine scheduling.
type faults struct {
	seed uint64
	// share is the fraction of requests into which a fault is injected.
	share float64
	on    atomic.Bool
	// hard, if set, injects faults into a larger fraction of requests.
	hard atomic.Bool
	// down makes all requests fail.
	down atomic.Bool
	// narrow, if not 0, limits faults to requests for a single named object. Each value selects different requests. No request
	// fails more than mostInARow times in a row.
	narrow atomic.Uint64
	// lag is the delay of watch events, in milliseconds.
	lag atomic.Int64
	// last is the time of the latest request other than a watch, in Unix nanoseconds.
	last atomic.Int64
	// lasting, if set, answers all requests of one kind with an error.
	lasting atomic.Pointer[lastingFault]
	// checkRequest, if set, is called for every request, including those that get a fault.
	checkRequest func(*http.Request)

	mu    sync.Mutex
	made  map[string]uint64
	row   map[string]int
	count map[string]int
}

const mostInARow = 3

// lastingFault is an error that the API server gives to each matching request.
type lastingFault struct {
	err     *apierrors.StatusError
	matches func(*http.Request) bool
	// met is set once a request has received the error.
	met atomic.Bool
}

func statusError(code int32, reason metav1.StatusReason, message string) *apierrors.StatusError {
	return &apierrors.StatusError{ErrStatus: metav1.Status{Status: metav1.StatusFailure, Code: code, Reason: reason, Message: message}}
}

const webhookDenial = `admission webhook "policy.example.com" denied the request: made up`

var (
	errForbidden = statusError(http.StatusForbidden, metav1.StatusReasonForbidden, "forbidden: made up")
	// writeErrors has one error of each kind that admission control can return persistently.
	writeErrors = []*apierrors.StatusError{
		errForbidden,
		statusError(http.StatusUnprocessableEntity, metav1.StatusReasonInvalid, "ValidatingAdmissionPolicy denied request: made up"),
		statusError(http.StatusBadRequest, "", webhookDenial),
		statusError(http.StatusConflict, "", webhookDenial),
		statusError(http.StatusInternalServerError, "", webhookDenial),
		apierrors.NewInternalError(errors.New(`failed calling webhook "policy.example.com": made up`)),
	}
)

// bodyOf returns the body of a request without consuming it.
func bodyOf(request *http.Request) string {
	if request.GetBody == nil {
		return ""
	}
	body, _ := request.GetBody() // GetBody cannot fail, because client-go keeps the body in memory
	data, _ := io.ReadAll(body)
	return string(data)
}

// wrap returns a transport that injects the faults. Use it as rest.Config.WrapTransport.
func (f *faults) wrap(next http.RoundTripper) http.RoundTripper {
	return roundTrip(func(request *http.Request) (*http.Response, error) { return f.pass(next, request) })
}

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(request *http.Request) (*http.Response, error) { return f(request) }

var errNetwork = errors.New("read tcp: connection reset by peer (made up)")

// faultKind is the fault that is injected into one request.
type faultKind string

const (
	refused   faultKind = "refused"         // the request is not executed and returns an error
	cut       faultKind = "cut"             // the request is not executed and gets no response
	doneError faultKind = "done, error"     // the request is executed but returns an error
	doneCut   faultKind = "done, no answer" // the request is executed but gets no response
	doneLate  faultKind = "done, late"      // the request is executed and the response is delayed
	late      faultKind = "late"            // the request is delayed
	broken    faultKind = "watch broken"    // the watch ends after a while
	behind    faultKind = "watch behind"    // watch events are delayed, so the cache is stale
	expired   faultKind = "watch expired"   // the watch's resource version is too old
)

func (f *faults) pass(next http.RoundTripper, request *http.Request) (*http.Response, error) {
	watch := request.URL.Query().Get("watch") != ""
	if !watch && resourceOf(request.URL.Path) != "events" {
		f.last.Store(time.Now().UnixNano())
	}
	if f.checkRequest != nil {
		f.checkRequest(request)
	}
	lasting := f.lasting.Load()
	switch {
	case lasting != nil && lasting.matches(request):
		lasting.met.Store(true)
		closeBody(request)
		return answer(request, lasting.err), nil
	case f.down.Load():
		f.note("down")
		closeBody(request)
		return nil, errNetwork
	case watch:
		return f.watch(next, request)
	case !f.on.Load():
		return next.RoundTrip(request)
	}
	write := request.Method != http.MethodGet
	rng, met := f.shouldInject(request)
	if !met {
		return next.RoundTrip(request)
	}
	fates := []faultKind{refused, refused, cut, late}
	if write {
		fates = append(fates, doneError, doneCut, doneCut, doneLate)
	}
	what := fates[rng.IntN(len(fates))]
	f.note(string(what))
	switch what {
	case refused:
		closeBody(request)
		return answer(request, refusal(rng, write)), nil
	case cut:
		closeBody(request)
		return nil, errNetwork
	case late:
		return f.after(next, request, time.Duration(rng.IntN(150))*time.Millisecond)
	}
	response, err := next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	if what == doneLate {
		select {
		case <-request.Context().Done():
		case <-time.After(time.Duration(50+rng.IntN(200)) * time.Millisecond):
		}
		return response, nil
	}
	_, _ = io.Copy(io.Discard, response.Body)
	_ = response.Body.Close()
	if what == doneCut {
		return nil, errNetwork
	}
	return answer(request, refusal(rng, false)), nil
}

// shouldInject reports whether a request gets a fault, and returns the random source for choosing that fault.
func (f *faults) shouldInject(request *http.Request) (*rand.Rand, bool) {
	round := f.narrow.Load()
	if round == 0 {
		rng, _ := f.randomFor(request, "")
		share := f.share
		if f.hard.Load() {
			share = 0.6
		}
		return rng, rng.Float64() < share
	}
	if !named(request.URL.Path) {
		return nil, false
	}
	key := fmt.Sprint(round, request.Method, request.URL.Path)
	rng, _ := f.randomFor(request, fmt.Sprint(round))
	f.mu.Lock()
	defer f.mu.Unlock()
	if rng.Float64() >= 0.5 || f.row[key] >= mostInARow {
		f.row[key] = 0
		return nil, false
	}
	f.row[key]++
	return rng, true
}

// named reports whether path refers to a single namespaced object or to one of its subresources.
func named(path string) bool {
	parts := strings.Split(strings.Trim(path, "/"), "/")
	place := slices.Index(parts, "namespaces")
	return place >= 0 && place+3 < len(parts)
}

// awaitIdle waits until the operator has made no request for the given duration. The fake Kubernetes must also have run a matching
// number of steps in that time, because on a busy machine a pause does not mean that the work is done.
func (f *faults) awaitIdle(fx *fixture, during time.Duration) {
	fx.t.Helper()
	const limit = 3 * eventuallyTimeout
	begin, steps := time.Now(), fx.steps.Load()
	for last := f.last.Load(); time.Since(begin) < limit; <-time.After(20 * time.Millisecond) {
		if now := f.last.Load(); now != last {
			last, steps = now, fx.steps.Load()
		}
		quiet := min(time.Since(begin), time.Since(time.Unix(0, last)))
		if quiet >= during && fx.steps.Load()-steps >= int64(during/(2*stepInterval)) {
			return
		}
	}
	fx.t.Fatalf("the operator is still sending requests after %s", limit)
}

func (f *faults) after(next http.RoundTripper, request *http.Request, wait time.Duration) (*http.Response, error) {
	select {
	case <-request.Context().Done():
		closeBody(request)
		return nil, request.Context().Err()
	case <-time.After(wait):
		return next.RoundTrip(request)
	}
}

// maxWatchFaults limits the faults for the watches of one kind. The client's backoff grows with each fault, which would slow
// down the test.
const maxWatchFaults = 4

// watch forwards a watch request, and injects a fault into about half of them.
func (f *faults) watch(next http.RoundTripper, request *http.Request) (*http.Response, error) {
	rng, n := f.randomFor(request, "")
	what := faultKind("")
	if f.on.Load() && f.narrow.Load() == 0 && n <= maxWatchFaults {
		fates := []faultKind{"", "", "", behind, broken, pick(rng, broken, expired)}
		if what = fates[rng.IntN(len(fates))]; what != "" {
			f.note(string(what))
		}
	}
	if what == expired {
		return answer(request, apierrors.NewResourceExpired("too old resource version (made up)")), nil
	}
	response, err := next.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	late := &lateBody{ReadCloser: response.Body, faults: f, rng: rng}
	if what == behind {
		late.delay = 1 + rng.Int64N(400)
	}
	if what == broken {
		time.AfterFunc(time.Duration(100+rng.IntN(1500))*time.Millisecond, func() { _ = late.Close() })
	}
	response.Body = late
	return response, nil
}

// lateBody is the response body of a watch. It delays events at random.
type lateBody struct {
	io.ReadCloser
	faults *faults
	rng    *rand.Rand // needs no lock, because only one goroutine calls Read
	delay  int64      // maximum delay in milliseconds while faults are on
	until  time.Time  // end of the latest delay
}

// delayCooldown is the time after a delay in which events are not delayed again, because they have already waited as long.
const delayCooldown = 50 * time.Millisecond

func (b *lateBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	delay := b.faults.lag.Load()
	if b.delay > 0 && b.faults.on.Load() {
		delay += b.rng.Int64N(b.delay)
	}
	if delay > 0 && time.Since(b.until) > delayCooldown {
		time.Sleep(time.Duration(delay) * time.Millisecond)
		b.until = time.Now()
	}
	return n, err
}

// randomFor returns the random source for a request, and n, the number of times that the request has been made in the round.
func (f *faults) randomFor(request *http.Request, round string) (rng *rand.Rand, n uint64) {
	key := round + request.Method + " " + request.URL.Path + " " + request.URL.Query().Get("watch")
	f.mu.Lock()
	f.made[key]++
	n = f.made[key]
	f.mu.Unlock()
	which := fnv.New64a()
	fmt.Fprintf(which, "%s %d", key, n)
	return rand.New(rand.NewPCG(f.seed, which.Sum64())), n
}

func (f *faults) note(what string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.count[what]++
}

// String lists the injected faults with their counts.
func (f *faults) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []string
	for _, what := range slices.Sorted(maps.Keys(f.count)) {
		out = append(out, fmt.Sprintf("%s: %d", what, f.count[what]))
	}
	return strings.Join(out, ", ")
}

func newFaults(seed uint64) *faults {
	share := 0.1 + 0.4*rand.New(rand.NewPCG(seed, 0)).Float64()
	return &faults{seed: seed, share: share, made: map[string]uint64{}, row: map[string]int{}, count: map[string]int{}}
}

// refusal returns a random transient API error.
func refusal(rng *rand.Rand, write bool) *apierrors.StatusError {
	things := schema.GroupResource{Resource: "things"}
	errs := []*apierrors.StatusError{
		apierrors.NewInternalError(errors.New("made up")),
		apierrors.NewTooManyRequestsError("made up"),
		apierrors.NewServerTimeout(things, "get", 0),
		apierrors.NewTimeoutError("made up", 0),
		apierrors.NewServiceUnavailable("made up"),
	}
	if write {
		errs = append(errs, apierrors.NewConflict(things, "made-up", errors.New("made up")))
	}
	return errs[rng.IntN(len(errs))]
}

// answer returns the HTTP response that an API server sends for err.
func answer(request *http.Request, err *apierrors.StatusError) *http.Response {
	status := err.Status()
	status.TypeMeta = metav1.TypeMeta{APIVersion: corev1.SchemeGroupVersion.String(), Kind: "Status"}
	data, _ := json.Marshal(status) // encoding strings and numbers cannot fail
	return &http.Response{
		StatusCode: int(status.Code), Status: http.StatusText(int(status.Code)), Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(bytes.NewReader(data)),
		ContentLength: int64(len(data)), Request: request,
	}
}

// closeBody closes the body of a request, as a RoundTripper must even if it does not send the request.
func closeBody(request *http.Request) {
	if request.Body != nil {
		_ = request.Body.Close()
	}
}

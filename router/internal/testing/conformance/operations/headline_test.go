package operations_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/view/ui"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// readFault is a fault between the page's server and a router's admin port.
type readFault struct {
	name string
	// path is the prefix of the affected requests.
	path   string
	delay  time.Duration
	status int
	err    error
}

var readFaults = []readFault{
	{name: "none"},
	{name: "all answers take 200 ms", delay: 200 * time.Millisecond},
	{name: "all answers take 2 s", delay: 2 * time.Second},
	{name: "the problems take 8 s", path: "/v1/problems", delay: 8 * time.Second},
	{name: "the problems get 503", path: "/v1/problems", status: http.StatusServiceUnavailable},
	{name: "new connections are refused", err: errors.New("connection refused")},
}

// watchedCluster is a cluster with the procedure orders.get, a probe that calls it, and an open page. It implements ui.Source.
type watchedCluster struct {
	*routertest.Cluster
	t *testing.T
	// declared holds the WampProcedures, which the page gets from its source.
	declared []ui.Declaration
	faults   [3]atomic.Pointer[readFault]
	// handle is the behavior of both instances.
	handle    atomic.Pointer[client.Handler]
	instances []*client.Client

	mu       sync.Mutex
	headline string
	// failingSince is when the probe's calls began to fail at all routers, or zero after an answer.
	failingSince time.Time
}

func (*watchedCluster) CommandLine(string) []string { return nil }

func (w *watchedCluster) Look(context.Context) (*ui.Cluster, error) {
	out := &ui.Cluster{Replicas: w.Size(), Declared: w.declared, Known: true}
	for i := range w.Size() {
		get := func(ctx context.Context, path string) (*http.Response, error) { return w.get(ctx, i, path) }
		out.Routers = append(out.Routers, ui.Router{Name: w.Router(i).State().Replica, Get: get})
	}
	return out, nil
}

func (w *watchedCluster) get(ctx context.Context, router int, path string) (*http.Response, error) {
	fault := w.faults[router].Load()
	if fault == nil || !strings.HasPrefix(path, fault.path) {
		fault = &readFault{}
	}
	switch {
	case fault.err != nil:
		return nil, fault.err
	case fault.status != 0:
		return &http.Response{StatusCode: fault.status, Body: http.NoBody}, nil
	}
	response, err := w.HTTP().Do(w.AdminRequest(router, path).WithContext(ctx))
	// The delay follows the request, so that the answer is old when it arrives.
	select {
	case <-time.After(fault.delay):
	case <-ctx.Done():
	}
	return response, err
}

// eventStream is the http.ResponseWriter of the page's event stream.
type eventStream struct{ io.Writer }

func (eventStream) Header() http.Header              { return http.Header{} }
func (eventStream) WriteHeader(int)                  {}
func (eventStream) Flush()                           {}
func (eventStream) SetWriteDeadline(time.Time) error { return nil }

// openPage follows the headline of a new page, until the returned function is called.
func (w *watchedCluster) openPage() (closePage func()) {
	server := ui.New(w)
	from, to := io.Pipe()
	var running sync.WaitGroup
	running.Go(func() {
		server.ServeHTTP(eventStream{to}, httptest.NewRequest(http.MethodGet, "http://localhost/events", nil))
		_ = to.Close()
	})
	running.Go(func() {
		for lines := bufio.NewReader(from); ; {
			line, err := lines.ReadBytes('\n')
			if err != nil {
				return
			}
			var message struct {
				Cluster *struct{ Headline struct{ Title, Text string } }
			}
			if json.Unmarshal(bytes.TrimPrefix(line, []byte("data: ")), &message) == nil && message.Cluster != nil {
				w.mu.Lock()
				w.headline = message.Cluster.Headline.Title + " " + message.Cluster.Headline.Text
				w.mu.Unlock()
			}
		}
	})
	return func() {
		server.Close()
		running.Wait()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.headline = ""
	}
}

func (w *watchedCluster) dial(routers ...int) *client.Client {
	config := client.Config{Realm: routertest.Realm, NetDial: w.NetDial}
	for _, router := range routers {
		config.Addresses = append(config.Addresses, "ws://"+w.Address(router)+"/ws")
	}
	c, err := client.Dial(w.t.Context(), config)
	must.Succeed(w.t, err)
	return c
}

func (w *watchedCluster) startInstances() {
	handle := func(ctx context.Context, call *client.Invocation) (any, error) { return (*w.handle.Load())(ctx, call) }
	for range 2 {
		instance := w.dial(0, 1, 2)
		_, err := instance.Register(w.t.Context(), "orders.get", handle, client.Options{"invoke": "first"})
		must.Succeed(w.t, err)
		w.instances = append(w.instances, instance)
	}
}

func (w *watchedCluster) stopInstances() {
	for _, instance := range w.instances {
		instance.Close()
	}
	w.instances = nil
}

// probe calls orders.get through each router once a second, until the returned function is called.
func (w *watchedCluster) probe() (stop func()) {
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	for router := range w.Size() {
		caller := w.dial(router)
		running.Go(func() {
			defer caller.Close()
			for ctx.Err() == nil {
				next := time.After(time.Second)
				_, err := caller.Call(ctx, "orders.get", client.CallOptions{Timeout: 500 * time.Millisecond})
				w.mu.Lock()
				if err == nil {
					w.failingSince = time.Time{}
				} else if w.failingSince.IsZero() {
					w.failingSince = time.Now()
				}
				w.mu.Unlock()
				<-next
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

var claimsServed = regexp.MustCompile(`Nothing needs attention|orders\S* is served`)

// look returns the headline, whether it claims that all is served, and how long the probe's calls have failed.
func (w *watchedCluster) look() (headline string, served bool, failing time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	served = claimsServed.MatchString(w.headline)
	if !w.failingSince.IsZero() {
		failing = time.Since(w.failingSince)
	}
	return w.headline, served, failing
}

// watch judges the headline for the duration d, and returns the longest time for which the probe's calls have failed.
func (w *watchedCluster) watch(d time.Duration) (longest time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
		headline, served, failing := w.look()
		longest = max(longest, failing)
		if served && failing >= 5*time.Second && !w.t.Failed() {
			w.t.Errorf("the probe's calls have failed for %v, and the headline is %q", failing, headline)
		}
	}
	return longest
}

var (
	answering client.Handler = func(context.Context, *client.Invocation) (any, error) { return nil, nil }
	raising   client.Handler = func(context.Context, *client.Invocation) (any, error) {
		return nil, &client.Error{URI: wamp.ErrRuntime}
	}
	hanging client.Handler = func(ctx context.Context, _ *client.Invocation) (any, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}
)

// outages are faults that fail every call. Each begins with the routers in a random order, and returns the function that ends it.
var outages = []struct {
	name  string
	begin func(w *watchedCluster, routers []int) (end func())
}{
	{"two routers are killed", func(w *watchedCluster, routers []int) func() {
		w.Kill(routers[0])
		w.Kill(routers[1])
		return func() { w.Start(routers[:2]...) }
	}},
	{"two routers lose power", func(w *watchedCluster, routers []int) func() {
		w.PowerOff(routers[0])
		w.PowerOff(routers[1])
		return func() { w.Start(routers[:2]...) }
	}},
	{"two routers freeze", func(w *watchedCluster, routers []int) func() { return w.freeze(routers[:2]) }},
	{"all routers freeze", (*watchedCluster).freeze},
	{"one router is killed, and the others are split", func(w *watchedCluster, routers []int) func() {
		w.Kill(routers[0])
		w.Split(routers[1])
		return func() {
			w.Heal()
			w.Start(routers[0])
		}
	}},
	{"the handlers raise", func(w *watchedCluster, _ []int) func() { return w.behave(&raising) }},
	{"the handlers hang", func(w *watchedCluster, _ []int) func() { return w.behave(&hanging) }},
	{"the instances stop", func(w *watchedCluster, _ []int) func() {
		w.stopInstances()
		return w.startInstances
	}},
}

func (w *watchedCluster) freeze(routers []int) (end func()) {
	for _, router := range routers {
		w.Pause(router)
	}
	return func() {
		for _, router := range routers {
			w.Resume(router)
		}
	}
}

func (w *watchedCluster) behave(handler *client.Handler) (end func()) {
	w.handle.Store(handler)
	return func() { w.handle.Store(&answering) }
}

// The seeds play outages, beside slow and failing reads of the routers. Even seeds have a WampService, and odd ones a plain
// WampProcedure.
func TestHeadlineNeverCallsAnOutageServed(t *testing.T) {
	const outagesPerSeed = 4
	for _, seed := range testrun.Seeds(t, 0, 2, 200) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			testrun.ReplayOnFailure(t, seed)
			documents := routertest.Service("orders", "")
			var declared []ui.Declaration
			if seed%2 == 1 {
				documents = routertest.Procedure("orders.get", "invoke: first")
				declared = []ui.Declaration{{Realm: routertest.Realm, Match: "exact", URI: "orders.get", Invoke: "first", Name: "orders"}}
			}
			routertest.Run(t, routertest.Config{Replicas: 3, Documents: routertest.OpenRealm + documents, Seed: seed}, func(t *testing.T, c *routertest.Cluster) {
				random := rand.New(rand.NewPCG(seed, 0))
				w := &watchedCluster{Cluster: c, t: t, declared: declared}
				w.handle.Store(&answering)
				w.startInstances()
				defer w.stopInstances()
				defer w.probe()()
				closePage := w.openPage()
				defer func() { closePage() }()
				for _, choice := range random.Perm(len(outages))[:outagesPerSeed] {
					w.awaitServed()
					for router := range w.faults {
						if random.IntN(2) == 0 {
							fault := &readFaults[random.IntN(len(readFaults))]
							t.Logf("reading router %d: %s", router, fault.name)
							w.faults[router].Store(fault)
						}
					}
					w.watch(time.Duration(random.IntN(3000)) * time.Millisecond)
					t.Log(outages[choice].name)
					end := outages[choice].begin(w, random.Perm(c.Size()))
					w.watch(10 * time.Second)
					if random.IntN(2) == 0 {
						t.Log("the page is opened anew")
						closePage()
						closePage = w.openPage()
					}
					if failing := w.watch(5 * time.Second); failing < 5*time.Second {
						t.Errorf("the probe's calls have failed for only %v, so the fault was no outage", failing)
					}
					end()
					for router := range w.faults {
						w.faults[router].Store(nil)
					}
				}
				w.awaitServed()
			})
		})
	}
}

// The probe's URI fails, while a hundred times as many calls of another URI under the same prefix succeed.
func TestHeadlineShowsOneFailingURIOfAService(t *testing.T) {
	t.Parallel()
	documents := routertest.OpenRealm + routertest.Service("orders", "")
	routertest.Run(t, routertest.Config{Replicas: 3, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		w := &watchedCluster{Cluster: c, t: t}
		w.handle.Store(&answering)
		w.startInstances()
		defer w.stopInstances()
		for _, instance := range w.instances {
			_, err := instance.Register(t.Context(), "orders.list", answering, client.Options{"invoke": "first"})
			must.Succeed(t, err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer cancel()
		for router := range w.Size() {
			caller := w.dial(router)
			running.Go(func() {
				defer caller.Close()
				for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
					_, _ = caller.Call(ctx, "orders.list") // only the probe's calls are judged
				}
			})
		}
		defer w.probe()()
		defer w.openPage()()
		w.awaitServed()
		end := w.behave(&raising)
		if failing := w.watch(8 * time.Second); failing < 5*time.Second {
			t.Errorf("the probe's calls have failed for only %v", failing)
		}
		end()
		w.watch(3 * time.Second)
		if headline, served, _ := w.look(); !served {
			t.Errorf("the URI is answered again, and the headline is %q", headline)
		}
	})
}

// awaitServed waits until the probe gets answers, and the headline says so.
func (w *watchedCluster) awaitServed() {
	const limit = 2 * time.Minute
	for began := time.Now(); ; w.watch(time.Second) {
		headline, served, failing := w.look()
		if served && failing == 0 {
			return
		}
		if time.Since(began) > limit {
			w.t.Fatalf("%v after the last fault, the probe's calls have failed for %v, and the headline is %q", limit, failing, headline)
		}
	}
}

package goclient_test

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const rolloutRouters = 3

// rolloutPlan describes a pool and its callers during a rollout of all three routers.
type rolloutPlan struct {
	// service holds the fields of the WampService, in addition to a limit of one call for each worker.
	service string
	workers int
	// quick is the duration of most calls. One in fifty takes a hundred times as long.
	quick time.Duration
	// windows has, for each caller, the number of calls that it keeps open.
	windows   []int
	roundTrip time.Duration
}

func oneOf[T any](random *rand.Rand, values ...T) T { return values[random.IntN(len(values))] }

// generateRollout returns the plan for a seed. It omits the policy random, which redirects calls in each burst. The order
// guarantee P7 does not cover redirected calls.
func generateRollout(seed uint64) rolloutPlan {
	random := rand.New(rand.NewPCG(seed, 0))
	queues := []string{"", ", queue: {timeout: 15s}", ", queue: {timeout: 2m}", ", queue: {timeout: 2m, fairness: {by: Session}}"}
	p := rolloutPlan{
		service:   "invoke: " + oneOf(random, "roundrobin", "roundrobin", "first") + queues[seed%uint64(len(queues))],
		workers:   1 + random.IntN(3),
		quick:     oneOf(random, 5*time.Millisecond, 20*time.Millisecond),
		roundTrip: oneOf(random, 200*time.Microsecond, 2*time.Millisecond),
	}
	for range 1 + random.IntN(4) {
		p.windows = append(p.windows, oneOf(random, 2, 8, 30))
	}
	return p
}

// During a rollout, each call is executed once and answered, and each worker gets a caller's calls in order (guarantees P5 and
// P7).
func TestRolloutKeepsTheOrderOfEachCaller(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	t.Parallel()
	for _, seed := range testrun.Seeds(t, 4, 4, 50) {
		p := generateRollout(seed)
		t.Run(fmt.Sprint(seed), func(t *testing.T) { p.run(t, seed) })
		if p.redirects() > 0 {
			t.Run(fmt.Sprint(seed, " by key"), func(t *testing.T) { p.byKey().run(t, seed) })
		}
	}
}

// byKey returns the plan with each caller's number as the key of its calls. No call may then be overtaken.
func (p rolloutPlan) byKey() rolloutPlan {
	p.service += ", selection: {by: Key, key: {argument: 0}, whenBusy: Wait}"
	return p
}

func (p rolloutPlan) run(t *testing.T, seed uint64) {
	t.Parallel()
	t.Logf("%s\n%+v", testrun.Replay(t, seed), p)
	documents := routertest.OpenRealm + "  http: {}\n" + routertest.Service("jobs", "concurrency: 1, "+p.service)
	routertest.Run(t, routertest.Config{Replicas: rolloutRouters, Seed: seed, Documents: documents}, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(p.roundTrip/4, p.roundTrip/2)
		r := &rollout{rolloutPlan: p, t: t, cluster: c}
		r.execute()
	})
}

// rollout runs a rolloutPlan. The arguments of a call are the number of its caller and its sequence number.
type rollout struct {
	rolloutPlan
	t       *testing.T
	cluster *routertest.Cluster

	over           atomic.Bool
	calling        sync.WaitGroup
	made, executed atomic.Int64
	// stopping is the router that a load balancer would avoid.
	stopping atomic.Int64
}

func (r *rollout) execute() {
	const httpCallers = 3
	r.stopping.Store(-1)
	for worker := range r.workers {
		r.startWorker(worker)
	}
	for caller, window := range r.windows {
		c := dial(r.t, virtual(r.cluster, caller, caller+1, caller+2))
		r.calling.Go(func() { r.call(c, caller, window) })
	}
	for i := range httpCallers {
		r.calling.Go(func() { r.post(len(r.windows) + i) })
	}
	for router := range r.cluster.Size() {
		time.Sleep(time.Second)
		r.stopping.Store(int64(router))
		r.cluster.Restart(router)
	}
	r.over.Store(true)
	r.calling.Wait()
	if r.executed.Load() != r.made.Load() {
		r.t.Errorf("%d calls were executed %d times, want once each", r.made.Load(), r.executed.Load())
	}
}

// redirects returns how often a worker may get a caller's calls out of order. Each session of a caller begins with a burst, in
// which a pool redirects the calls that find their worker busy. The order guarantee P7 does not cover those calls.
func (p rolloutPlan) redirects() int {
	if p.workers == 1 || strings.Contains(p.service, "invoke: first") || strings.Contains(p.service, "by: Key") {
		return 0
	}
	return 1 + rolloutRouters
}

func (r *rollout) startWorker(worker int) {
	var mu sync.Mutex
	latest := map[int]int{}
	overtaken := map[int]int{}
	callee := dial(r.t, virtual(r.cluster, worker+2, worker+1, worker))
	register(r.t, callee, "jobs.work", func(_ context.Context, call *client.Invocation) (any, error) {
		var caller, n int
		if err := call.Decode(&caller, &n); err != nil {
			return nil, err
		}
		mu.Lock()
		if n <= latest[caller] {
			overtaken[caller]++
			if overtaken[caller] > r.redirects() {
				r.t.Errorf("worker %d got call %d of caller %d after call %d", worker, n, caller, latest[caller])
			}
		}
		latest[caller] = n
		mu.Unlock()
		time.Sleep(r.quick)
		if r.executed.Add(1)%50 == 0 {
			time.Sleep(99 * r.quick)
		}
		return nil, nil
	})
}

// call keeps the number of calls given by window open until the rollout is over. It never repeats a call.
func (r *rollout) call(c *client.Client, caller, window int) {
	open := make(chan struct{}, window)
	for n := 1; !r.over.Load(); n++ {
		open <- struct{}{}
		r.made.Add(1)
		r.calling.Add(1)
		c.Go(r.t.Context(), func(_ *client.Result, err error) {
			defer r.calling.Done()
			<-open
			if err != nil {
				r.t.Errorf("call %d of caller %d: unexpected error: %v", n, caller, err)
				r.over.Store(true)
			}
		}, "jobs.work", caller, n)
	}
}

// post makes one call after another over HTTP, and keeps its connection for as long as the router allows.
func (r *rollout) post(caller int) {
	web := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, network, _ string) (net.Conn, error) {
		router := caller % r.cluster.Size()
		if int64(router) == r.stopping.Load() {
			router++
		}
		return r.cluster.NetDial(ctx, network, r.cluster.Address(router))
	}}}
	defer web.CloseIdleConnections()
	for n := 1; !r.over.Load(); n++ {
		r.made.Add(1)
		if err := postWork(web, "routers", fmt.Sprintf("%d, %d", caller, n)); err != nil {
			r.t.Errorf("HTTP call %d of caller %d: unexpected error: %v", n, caller, err)
			return
		}
		time.Sleep(time.Duration(caller) * r.quick)
	}
}

// postWork calls jobs.work over HTTP.
func postWork(web *http.Client, address, args string) error {
	answer, err := web.Post("http://"+address+"/realm1/call/jobs.work", "application/json", strings.NewReader(`{"args": [`+args+`]}`))
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	body, err := io.ReadAll(answer.Body)
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("status %d: %s", answer.StatusCode, body)
	}
	return err
}

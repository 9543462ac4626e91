package oracle

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// batchWork is the duration of every call in a batchPlan. So places become free only at its multiples, and a call that is
// delivered in between was delivered because of the caller's loss.
const batchWork = time.Second

// callerLoss is a way in which a caller's session ends without its GOODBYE.
type callerLoss string

const (
	connectionCloses callerLoss = "its connection closes"
	sessionIsKilled  callerLoss = "its session is killed"
	protocolViolated callerLoss = "it violates the protocol"
)

// batchPlan describes a batch program at router 0 that is lost while most of its calls wait for a pool. The calls of a
// bystander wait behind them.
type batchPlan struct {
	// fields are those of the pool's WampService.
	fields      string
	procedures  []string
	workers     []batchWorker
	calls       int
	bystanderAt int
	loss        callerLoss
	lostAt      time.Duration
}

// batchWorker is a worker that ignores INTERRUPT, as a handler does that cannot be canceled.
type batchWorker struct {
	replica        int
	getsInterrupts bool
}

func generateBatch(seed uint64) batchPlan {
	g := &generator{rng: rand.New(rand.NewPCG(seed, 12))}
	p := batchPlan{
		fields: fmt.Sprintf("invoke: %s, %s: %d%s",
			pick(g, "roundrobin", "random", "random, selection: {by: LeastBusy}", "random, selection: {by: LocalFirst}"),
			pick(g, "concurrency", "concurrency", "instanceConcurrency"), pick(g, 1, 1, 3),
			pick(g, "", "", "", ", queue: {}", ", idempotent: true")),
		procedures:  []string{"batch.render", "batch.store"}[:pick(g, 1, 1, 2)],
		calls:       pick(g, 80, 200),
		bystanderAt: g.rng.IntN(3),
		loss:        pick(g, connectionCloses, connectionCloses, connectionCloses, sessionIsKilled, protocolViolated),
		lostAt:      pick(g, 0, batchWork, 2*batchWork) + g.between(batchWork/3, batchWork*2/3),
	}
	for range pick(g, 1, 2, 3) {
		p.workers = append(p.workers, batchWorker{replica: pick(g, 0, 0, 1, 2), getsInterrupts: !g.oneIn(4)})
	}
	return p
}

func TestLostCallerStartsNoWaitingCall(t *testing.T) {
	for _, seed := range testrun.Seeds(t, 8, 16, 100) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			p := generateBatch(seed)
			cfg := routertest.Config{Replicas: 3, Seed: seed, Documents: routertest.OpenRealm + routertest.Service("batch", p.fields)}
			routertest.Run(t, cfg, func(t *testing.T, c *routertest.Cluster) {
				p.run(t, c)
				if t.Failed() {
					t.Logf("%s\n%+v", testrun.Replay(t, seed), p)
				}
			})
		})
	}
}

func (p batchPlan) run(t *testing.T, c *routertest.Cluster) {
	var started atomic.Int32
	for _, w := range p.workers {
		w.start(c, p.procedures, &started)
	}
	batch := c.Join(0)
	bystander := c.Join(p.bystanderAt)
	for i := range p.calls {
		batch.StartCall(p.procedures[i%len(p.procedures)], "batch")
	}
	time.Sleep(p.lostAt / 2)
	var answers []<-chan *wamptest.Message
	for _, uri := range p.procedures {
		answers = append(answers, bystander.StartCall(uri, "bystander"))
	}
	time.Sleep(p.lostAt / 2)

	before := started.Load()
	if before == 0 || int(before) == p.calls {
		t.Fatalf("%d of %d calls have started before the loss, want some running and some waiting", before, p.calls)
	}
	switch p.loss {
	case connectionCloses:
		batch.Kill()
	case sessionIsKilled:
		must.Value(bystander.Call("wamp.session.kill", uint64(batch.ID)))
	case protocolViolated:
		if err := batch.Send(wamptest.Hello(routertest.Realm, wamp.MessagePack)); err != nil {
			t.Fatal(err)
		}
	}
	for _, answer := range answers {
		if _, err := bystander.Await(answer); err != nil {
			t.Errorf("the call of another caller ended with %v, want a result", err)
		}
	}
	time.Sleep(2 * batchWork)
	if late := started.Load() - before; late > 0 {
		t.Errorf("%d waiting calls were delivered after their caller was lost, want 0", late)
	}
}

// start registers the worker's procedures. It counts the calls of the batch program in started.
func (w batchWorker) start(c *routertest.Cluster, procedures []string, started *atomic.Int32) {
	roles := wamptest.Roles()
	if !w.getsInterrupts {
		roles = wamptest.Roles("callee.call_canceling")
	}
	worker := c.JoinWith(w.replica, map[string]any{"roles": roles})
	for _, uri := range procedures {
		must.Value(worker.Register(uri, nil, func(m *wamptest.Message) {
			if m.Args[0] == "batch" {
				started.Add(1)
			}
			time.AfterFunc(batchWork, func() { worker.Yield(m) })
		}))
	}
}

package calls_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// mostGrowth is the largest allowed ratio of the routers' CPU time for 1,000 workers to that for 100 workers.
const mostGrowth = 15

// BenchmarkCallAll measures the CPU time of three router processes for one call to all workers of a pool with a concurrency of 1:
//
//	go test ./router/internal/testing/conformance/calls -run '^$' -bench CallAll -benchtime 50x
//
// In a busy pool, each worker already has an unaddressed call, and as many calls are waiting, when the addressed calls arrive.
// The measured time then includes the answers to those earlier calls.
func BenchmarkCallAll(b *testing.B) {
	for _, state := range []string{"idle", "busy"} {
		var small time.Duration
		for _, workers := range []int{100, 1000} {
			b.Run(fmt.Sprint(state, "/", workers), func(b *testing.B) {
				p := newMeasuredPool(b, workers)
				p.callAll(state == "busy") // The first round warms up the connections and tables.
				var used time.Duration
				for b.Loop() {
					used += p.callAll(state == "busy")
				}
				used /= time.Duration(b.N)
				b.ReportMetric(used.Seconds()*1000, "router-ms/op")
				if workers == 100 || small == 0 {
					small = used
					return
				}
				growth := float64(used) / float64(small)
				b.ReportMetric(growth, "times-100")
				if growth > mostGrowth {
					b.Errorf("1,000 workers need %.1f times the CPU time of 100, want at most %d", growth, mostGrowth)
				}
			})
		}
	}
}

type measuredPool struct {
	b       *testing.B
	routers []suite.Process
	// callers has a session at each router. The first one calls all workers.
	callers []*wamptest.Client
	workers int
	// kept receives, for each call with the argument "keep", a function that answers the call.
	kept chan func()
}

func newMeasuredPool(b *testing.B, workers int) *measuredPool {
	p := &measuredPool{b: b, workers: workers, kept: make(chan func(), workers)}
	p.routers = suite.Processes(b, 3, suite.Declaration("invoke: roundrobin", "concurrency: 1"))
	for _, r := range p.routers {
		p.callers = append(p.callers, wamptest.Join(b, r.Address, "realm1", wamp.MessagePack))
	}
	for i := range workers {
		hello := wamptest.Hello("realm1", wamp.MessagePack)
		details, err := hello.Dict.Decode()
		must.Succeed(p.b, err)
		details["authextra"] = map[string]any{"instance": fmt.Sprint("worker-", i)}
		hello.Dict = wamp.MustDict(wamp.MessagePack, details)
		worker, err := wamptest.Enter(b, wamptest.Dial(b, p.routers[i%3].Address, wamp.MessagePack), hello, nil)
		must.Succeed(p.b, err)
		_, err = worker.Register(suite.URI, nil, func(m *wamptest.Message) {
			if m.Args[0] == "keep" {
				p.kept <- func() { worker.Yield(m) }
			} else {
				worker.Yield(m)
			}
		})
		must.Succeed(p.b, err)
	}
	return p
}

// callAll lists the workers and calls each of them. It returns the CPU time that the routers used until the last answer.
func (p *measuredPool) callAll(busy bool) time.Duration {
	var answers []<-chan *wamptest.Message
	var release []func()
	if busy {
		answers = p.callOrdinarily("keep")
		for range p.workers {
			release = append(release, <-p.kept)
		}
		answers = append(answers, p.callOrdinarily("answer")...)
		p.awaitRouting()
	}
	began := suite.CPUTime(p.b, p.routers)
	list, err := p.callers[0].Call(wampext.FindCalleesProcedure, suite.URI)
	must.Succeed(p.b, err)
	callees := list.Args[0].([]any)
	if len(callees) != p.workers {
		p.b.Fatalf("%d of %d workers are listed", len(callees), p.workers)
	}
	for _, callee := range callees {
		options := map[string]any{wampext.CalleeOption: callee.(map[string]any)["session"], "timeout": 60_000}
		_, answer := p.callers[0].StartOptions(suite.URI, options, nil, "answer")
		answers = append(answers, answer)
	}
	p.awaitRouting()
	for _, answer := range release {
		answer()
	}
	for _, answer := range answers {
		_, err := p.callers[0].Await(answer)
		must.Succeed(p.b, err)
	}
	return suite.CPUTime(p.b, p.routers) - began
}

// callOrdinarily starts as many unaddressed calls as there are workers, spread over all routers.
func (p *measuredPool) callOrdinarily(order string) (answers []<-chan *wamptest.Message) {
	for i := range p.workers {
		answers = append(answers, p.callers[i%3].StartCall(suite.URI, order))
	}
	return answers
}

// awaitRouting returns when the routers have read all calls so far.
func (p *measuredPool) awaitRouting() {
	for _, caller := range p.callers {
		_ = caller.Unsubscribe(wamp.MaxID) // The router refuses this request only after it has read the earlier calls.
	}
}

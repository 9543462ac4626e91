package calls_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
)

// Ten callees each handle one call at a time. A call takes 5 ms, or ten times as long at one slow callee. Calls come in bursts, and
// use three fifths of the callees' capacity on average.
const (
	selectionCallees = 10
	selectionTime    = 5 * time.Millisecond
	selectionSlow    = 10 * selectionTime
	selectionBurst   = 110
	selectionEvery   = 100 * time.Millisecond
)

func selectionWork(callee int) time.Duration {
	if callee == 0 {
		return selectionSlow
	}
	return selectionTime
}

// BenchmarkSelection compares the latency of calls with each way to choose a callee, on three replicas. The baseline is one
// shared queue for all callees, which is the best possible result:
//
//	go test ./router/internal/testing/conformance/calls -run '^$' -bench Selection -benchtime 5000x
func BenchmarkSelection(b *testing.B) {
	for name, spec := range map[string][]string{
		"random":     {"invoke: random"},
		"roundrobin": {"invoke: roundrobin"},
		"LeastBusy":  {"invoke: roundrobin", "selection: {by: LeastBusy}"},
	} {
		b.Run(name, func(b *testing.B) {
			docs := filepath.Join(b.TempDir(), "docs.yaml")
			content := suite.RealmYAML("realm1", suite.Everything) + suite.Declaration(append(spec, "concurrency: 1")...)
			if err := os.WriteFile(docs, []byte(content), 0o600); err != nil {
				b.Fatal(err)
			}
			dev := suite.Start(b, 3, func(c *router.DevConfig) { c.Documents = []string{docs} })
			for i := range selectionCallees {
				c := suite.Join(b, dev, i)
				if _, err := c.Register(suite.URI, map[string]any{"invoke": spec[0][len("invoke: "):]}, func(m *wamptest.Message) {
					time.AfterFunc(selectionWork(i), func() { c.Yield(m) })
				}); err != nil {
					b.Fatal(err)
				}
			}
			var callers []*wamptest.Client
			for i := range 30 {
				callers = append(callers, suite.Join(b, dev, i))
			}
			inBursts(b, func(i int) {
				c := callers[i%len(callers)]
				if _, err := c.Await(c.StartCall(suite.URI)); err != nil {
					b.Error(err)
				}
			})
		})
	}
	b.Run("queue", func(b *testing.B) {
		calls := make(chan chan struct{}, b.N)
		defer close(calls)
		for i := range selectionCallees {
			go func() {
				for done := range calls {
					time.Sleep(selectionWork(i))
					close(done)
				}
			}()
		}
		inBursts(b, func(int) {
			done := make(chan struct{})
			calls <- done
			<-done
		})
	})
}

// inBursts makes b.N calls in bursts, and reports the 50th and 99th percentiles of their durations.
func inBursts(b *testing.B, call func(i int)) {
	took := make([]time.Duration, b.N)
	var all sync.WaitGroup
	begun := time.Now()
	b.ResetTimer()
	for i := range b.N {
		if i%selectionBurst == 0 {
			time.Sleep(time.Until(begun.Add(time.Duration(i/selectionBurst) * selectionEvery)))
		}
		all.Go(func() {
			sent := time.Now()
			call(i)
			took[i] = time.Since(sent)
		})
	}
	all.Wait()
	b.StopTimer()
	slices.Sort(took)
	for _, p := range []int{50, 99} {
		b.ReportMetric(float64(took[len(took)*p/100].Microseconds())/1000, fmt.Sprintf("p%d-ms", p))
	}
}

package programs

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
	"github.com/wamp-operator/wamp-operator/router/client"
)

const majorityOfThree = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: 3, partitionPolicy: Majority}
`

// compareThree is like compare for a scenario of release 0.7.0 that has three routers and needs LEVEL=long.
func compareThree(t *testing.T, s scenario) {
	s.release = "0.7.0"
	s.long = true
	s.peers = 2
	compare(t, s)
}

func (w *world) signal(s syscall.Signal, routers ...*routerproc.Process) {
	for _, router := range routers {
		must(w.t, router.Signal(s))
	}
}

// A router logs one of these messages if a busy machine has delayed it for too long, which invalidates the scenario's attempt.
const (
	linkBroke = "link to router broke"
	sentAway  = "sending clients away because this router is in the minority"
)

// repeatWhileLogged calls attempt up to five times, and returns the result of the first call during which no router logs message.
func (w *world) repeatWhileLogged(message string, attempt func() string) string {
	count := func() (n int) {
		for i := range w.routers() {
			n += strings.Count(w.read(filepath.Join(w.dir, fmt.Sprintf("r%d.log", i))), message)
		}
		return n
	}
	for range 5 {
		before := count()
		result := attempt()
		if count() == before {
			return result
		}
		// Give the routers time to restore their links before the next attempt.
		time.Sleep(10 * time.Second)
	}
	return "in each attempt: " + message
}

// shortage returns n intervals of the given length, preceded by five shorter ones. The shorter ones let a router notice and announce
// that it is short of CPU.
func shortage(interval time.Duration, n int) []time.Duration {
	return slices.Concat(slices.Repeat([]time.Duration{interval * 2 / 5}, 5), slices.Repeat([]time.Duration{interval}, n))
}

// awaitJob waits until the job of lease.js runs.
func (p *program) awaitJob() {
	if !p.w.await(func() bool { return strings.HasSuffix(p.output(), "started") }) {
		p.w.t.Fatal("the job does not run")
	}
}

func TestJobRunsOnAtASlowRouter(t *testing.T) {
	play := func(w *world) string {
		ledger := w.start("lease.js", "ledger")
		return w.repeatWhileLogged(linkBroke, func() string {
			ledger.awaitJob()
			before := ledger.output()
			for _, pause := range shortage(900*time.Millisecond, 10) {
				w.signal(syscall.SIGSTOP, w.process)
				time.Sleep(pause)
				w.signal(syscall.SIGCONT, w.process)
				time.Sleep(200 * time.Millisecond)
			}
			return fmt.Sprint("interrupted: ", ledger.output() != before)
		})
	}
	// Use a lease that outlasts the CPU shortage, so that only a change of term can interrupt the job.
	compareThree(t, scenario{
		documents: majorityOfThree + service("ledger", "first, failover: {leaseDuration: 30s}"),
		play:      play, outcome: "interrupted: false", wrongOutcome: "interrupted: true",
	})
}

func TestJobThatIsCutOffStopsSoon(t *testing.T) {
	play := func(w *world) string {
		ledger := w.start("lease.js", "ledger")
		ledger.awaitJob()
		w.signal(syscall.SIGSTOP, w.peers...)
		time.Sleep(3 * time.Second)
		return fmt.Sprint("stopped: ", strings.HasSuffix(ledger.output(), "stopped"))
	}
	compareThree(t, scenario{
		documents: majorityOfThree + service("ledger", "first"), play: play, outcome: "stopped: true",
		remedyDocuments: majorityOfThree + service("ledger", "first, failover: {leaseDuration: 2s}"),
	})
}

// callSlowRouters returns a scenario function that makes roundrobin calls while the routers take turns on a processor. Its
// outcome states whether isBad was true for any call.
func callSlowRouters(timeout time.Duration, isBad func(took time.Duration, err error) bool) func(*world) string {
	return func(w *world) string {
		handler := answers(func(*client.Invocation) (any, error) { return nil, nil })
		_, err := w.joinPatiently("worker").Register(w.ctx, "com.work", handler, client.Options{"invoke": "roundrobin"})
		must(w.t, err)
		caller := w.joinPatiently("caller")
		return w.repeatWhileLogged(linkBroke, func() string {
			var calls sync.WaitGroup
			var bad atomic.Bool
			w.signal(syscall.SIGSTOP, w.routers()...)
			for _, turn := range shortage(350*time.Millisecond, 19) {
				calls.Go(func() {
					began := time.Now()
					_, err := caller.Call(w.ctx, "com.work", client.Options{"timeout": timeout.Milliseconds()})
					if isBad(time.Since(began), err) {
						bad.Store(true)
					}
				})
				for _, router := range w.routers() {
					w.signal(syscall.SIGCONT, router)
					time.Sleep(turn)
					w.signal(syscall.SIGSTOP, router)
				}
			}
			w.signal(syscall.SIGCONT, w.routers()...)
			calls.Wait()
			return fmt.Sprint("bad calls: ", bad.Load())
		})
	}
}

func TestSlowRoutersKeepDealingCalls(t *testing.T) {
	fails := func(_ time.Duration, err error) bool { return err != nil }
	compareThree(t, scenario{play: callSlowRouters(10*time.Second, fails), outcome: "bad calls: false", wrongOutcome: "bad calls: true"})
}

func TestSlowRoutersKeepNoImpatientCallerWaiting(t *testing.T) {
	isLate := func(took time.Duration, _ error) bool { return took > 4*time.Second }
	compareThree(t, scenario{play: callSlowRouters(500*time.Millisecond, isLate), outcome: "bad calls: false"})
}

func takeOver(w *world) string { return w.repeatWhileLogged(sentAway, w.takeOverBesideStream) }

// takeOverBesideStream pauses the router of a stream until the standby is active.
func (w *world) takeOverBesideStream() string {
	standby := w.joinSecond("standby")
	defer standby.Close()
	e := w.startExport(standby)
	defer e.active.Close()
	w.signal(syscall.SIGSTOP, w.process)
	tookOver := w.await(func() bool {
		result, err := standby.Call(w.ctx, "wamp.registration.get_active", "com.report.export")
		return err == nil && result.Args()[0].(map[string]any)["instance"] == "standby"
	})
	if !tookOver {
		return "no take-over"
	}
	w.signal(syscall.SIGCONT, w.process)
	return e.endAfter(10 * time.Second)
}

var endingReports = majorityOfThree + service("report", "first, duringHandover: End")

func TestTakeOverEndsAnEndlessStream(t *testing.T) {
	compareThree(t, scenario{documents: endingReports, play: takeOver, outcome: "cut off", wrongOutcome: "finished"})
}

func TestTakeOverSparesAnExport(t *testing.T) {
	compareThree(t, scenario{
		documents: endingReports, play: takeOver, outcome: "finished",
		remedyDocuments: majorityOfThree + service("report", "first, duringHandover: Overlap"),
	})
}

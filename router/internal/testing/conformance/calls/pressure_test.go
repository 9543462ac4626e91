package calls_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const smallMemory = 4 << 20

// withSmallLimits runs a test on three replicas whose buffers fill quickly.
func withSmallLimits(t *testing.T, memory int64, fields string, test func(*testing.T, *routertest.Cluster)) {
	t.Parallel()
	routertest.Run(t, routertest.Config{
		Replicas: 3, Documents: routertest.OpenRealm + routertest.Procedure(suite.URI, "enforcement: Override, "+fields),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) {
			c.Limits.OutboundSoft, c.Limits.OutboundHard = new(resource.MustParse("64Ki")), new(resource.MustParse("5Mi"))
			c.Limits.MessageSize, c.Limits.Memory = new(resource.MustParse("1Mi")), resource.NewQuantity(memory, resource.BinarySI)
		},
	}, test)
}

// promptly fails the test if f takes more than 50 ms of virtual time, which allows only for network delays.
func promptly(t *testing.T, what string, f func()) {
	t.Helper()
	began := time.Now()
	if f(); time.Since(began) > 50*time.Millisecond {
		t.Fatalf("%s took %v, want at most 50 ms", what, time.Since(began))
	}
}

func TestStalledStreamDelaysNoRequestOfItsCallee(t *testing.T) {
	withSmallLimits(t, 1<<30, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
		for at, uri := range []string{"a.near", "a.far"} {
			feed, streams, reads := c.Join(0), make(chan *wamptest.Message, 1), make(chan struct{})
			defer close(reads)
			if _, err := feed.Register(uri, nil, func(m *wamptest.Message) { streams <- m }); err != nil {
				t.Fatal(err)
			}
			c.Join(at).StartOptions(uri, map[string]any{"receive_progress": true}, func(*wamptest.Message) { <-reads })
			stream := <-streams
			for range 70 {
				promptly(t, "a result and a publication", func() {
					feed.YieldOptions(stream, map[string]any{"progress": true}, strings.Repeat("x", 100_000))
					if _, err := feed.Publish("a.topic", map[string]any{"acknowledge": true}); err != nil {
						t.Fatal(err)
					}
				})
			}
			if n := c.Metrics(at).Sum("connections_dropped_total", "overflow"); n != 1 {
				t.Errorf("replica %d dropped %v callers beyond limits.outboundHard, want 1", at, n)
			}
		}
	})
}

func TestSessionIsReadWhileOthersUseUpTheMemory(t *testing.T) {
	withSmallLimits(t, smallMemory, "invoke: first, hold: 1m", func(t *testing.T, c *routertest.Cluster) {
		newRecordingWorker(t, c, 0, 0, "a.echo")
		flooder, caller, flood := c.Join(0), c.Join(0), make(chan []<-chan *wamptest.Message, 1)
		go func() { flood <- numberedCalls(flooder, 200, 25_000, suite.URI) }()
		time.Sleep(time.Second)
		promptly(t, "a call and a CANCEL behind a waiting call", func() {
			request, canceled := caller.StartOptions(suite.URI, nil, nil, 0, strings.Repeat("x", 30_000))
			allEndIn(t, "", caller.StartCall("a.echo", 0))
			caller.Cancel(request, nil)
			allEndIn(t, wamp.ErrCanceled, canceled)
		})
		promptly(t, "a progressive call from another replica", func() {
			far := c.Join(1)
			request, answer := far.StartOptions("a.echo", map[string]any{"progress": true}, nil, 0)
			far.More(request, "a.echo", true, 1)
			allEndIn(t, "", answer)
		})
		if used := int(c.Metrics(0).Sum("client_memory_bytes")); used < smallMemory*3/4 || used > smallMemory*9/8 {
			t.Errorf("client_memory_bytes = %d, want close to the limit of %d", used, smallMemory)
		}
		w := newRecordingWorker(t, c, 1, 0, suite.URI)
		allEndIn(t, "", <-flood...)
		w.gotInOrder(t, 200)
	})
}

func TestFullConnectionOfOneCalleeKeepsTheOrderAtAll(t *testing.T) {
	withSmallLimits(t, 1<<30, "invoke: roundrobin", func(t *testing.T, c *routertest.Cluster) {
		slow, other := newRecordingWorker(t, c, 1, 0, suite.URI), newRecordingWorker(t, c, 0, 0, suite.URI)
		slow.stallFor(500 * time.Millisecond)
		allEndIn(t, "", numberedCalls(c.Join(0), 200, 10_000, suite.URI)...)
		for _, w := range []*recordingWorker{slow, other} {
			if got, _ := w.seen(); !slices.IsSorted(got) {
				t.Errorf("calls arrived as %v, want ascending order", got)
			}
		}

		slow.stallFor(5 * time.Second)
		answers := numberedCalls(c.Join(0), 200, 10_000, suite.URI)
		time.Sleep(1500 * time.Millisecond)
		if n := c.Metrics().Sum("calls_queued"); n != 0 {
			t.Errorf("%v calls still wait for a callee that does not read", n)
		}
		allEndIn(t, "", answers...)
	})
}

func TestHeldBacklogDoesNotTravelToItsFirstCallee(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, concurrency: 1, hold: 5s", []string{suite.URI}, func(t *testing.T, c *routertest.Cluster) {
		numberedCalls(c.Join(1), 100, 10_000, suite.URI)
		time.Sleep(time.Second)
		before := c.LinkBytes()
		w := newRecordingWorker(t, c, 2, neverAnswers, suite.URI)
		time.Sleep(100 * time.Millisecond)
		w.gotInOrder(t, 1)
		if sent := c.LinkBytes() - before; sent > 100_000 {
			t.Errorf("the replicas exchanged %d bytes for one call of 10 kB, want at most 100 kB", sent)
		}
	})
}

func TestHeldCallIsNotLostWithItsOwner(t *testing.T) {
	withProcedures(t, "hold: 2s", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
		answers := numberedCalls(c.Join(0), len(spreadURIs), 0, spreadURIs...)
		time.Sleep(1900 * time.Millisecond)
		c.Pause(1)
		defer c.Resume(1)
		allEndIn(t, wamp.ErrNoSuchProcedure, answers...)
	})
}

func TestCallOfAFullCalleeDelaysNoneOfItsAnswers(t *testing.T) {
	withSmallLimits(t, 1<<30, "invoke: first", func(t *testing.T, c *routertest.Cluster) {
		w, caller := newRecordingWorker(t, c, 0, 200*time.Millisecond, suite.URI), c.Join(0)
		first := caller.StartCall(suite.URI, 0)
		time.Sleep(10 * time.Millisecond)
		w.stallFor(time.Second)
		others := numberedCalls(caller, 100, 10_000, suite.URI)
		time.Sleep(170 * time.Millisecond)
		own := w.StartCall(suite.URI, 0)
		promptly(t, "an answer behind a call", func() { allEndIn(t, "", first) })
		allEndIn(t, "", append(others, own)...)
	})
}

func TestWaitForMemoryUsesNoHoldWhileThereIsACallee(t *testing.T) {
	withSmallLimits(t, smallMemory, "match: prefix, invoke: first, concurrency: 1, hold: 1s", func(t *testing.T, c *routertest.Cluster) {
		register := func(takes time.Duration) *recordingWorker {
			w := &recordingWorker{Client: c.Join(0)}
			if _, err := w.Register(suite.URI, map[string]any{"match": "prefix"}, func(m *wamptest.Message) { w.invoked(m, takes) }); err != nil {
				t.Fatal(err)
			}
			return w
		}
		uris := make([]string, 200) // The URIs are distinct, so that held calls do not queue behind each other.
		for i := range uris {
			uris[i] = fmt.Sprint(suite.URI, ".", i)
		}
		busy, caller, flood := register(neverAnswers), c.Join(0), make(chan []<-chan *wamptest.Message, 1)
		go func() { flood <- numberedCalls(caller, len(uris), 25_000, uris...) }()
		time.Sleep(3 * time.Second)
		busy.Kill()
		time.Sleep(500 * time.Millisecond)
		register(0)
		allEndIn(t, "", (<-flood)[1:]...) // Skip the first call, which was lost with its callee.
	})
}

func TestWaitForAnOwnerUsesNoHold(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, hold: 1s", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
		w, caller := newRecordingWorker(t, c, 0, 0, spreadURIs...), c.Join(0)
		c.Split(0)
		for n := 0; c.Metrics(0).Sum("calls_held") == 0; n++ { // Wait until the router detects that the procedures' owners are unreachable.
			if n == 100 {
				t.Fatal("calls_held is still 0, want calls that wait for an owner")
			}
			numberedCalls(caller, len(spreadURIs), 0, spreadURIs...)
			time.Sleep(20 * time.Millisecond)
		}
		time.Sleep(100 * time.Millisecond)
		w.Kill()
		time.Sleep(20 * time.Millisecond)
		waiting := c.Metrics(0).Sum("calls_held")
		time.Sleep(950 * time.Millisecond)
		if n := c.Metrics(0).Sum("calls_held"); n < waiting || n == 0 {
			t.Errorf("%v of %v calls are still held, want all, and at least one", n, waiting)
		}
	})
}

// A declined call is rerouted even if other calls have used up the memory of the callee's router. That router needs a copy of the
// call in order to return it.
func TestDeclinedCallIsReroutedWhileOthersUseUpTheMemory(t *testing.T) {
	withSmallLimits(t, smallMemory, "invoke: first, hold: 1m", func(t *testing.T, c *routertest.Cluster) {
		first := map[string]any{"invoke": "first"}
		declines := c.Join(0)
		if _, err := declines.Register("a.echo", first, func(m *wamptest.Message) { declines.Fail(m, wamp.ErrUnavailable) }); err != nil {
			t.Fatal(err)
		}
		accepts := c.Join(2)
		if _, err := accepts.Register("a.echo", first, func(m *wamptest.Message) { accepts.Yield(m) }); err != nil {
			t.Fatal(err)
		}
		flooder := c.Join(0)
		flood := make(chan []<-chan *wamptest.Message, 1)
		go func() { flood <- numberedCalls(flooder, 200, 25_000, suite.URI) }()
		time.Sleep(time.Second)

		allEndIn(t, "", c.Join(1).StartCall("a.echo", strings.Repeat("x", 30_000)))
		newRecordingWorker(t, c, 1, 0, suite.URI)
		allEndIn(t, "", <-flood...)
	})
}

// A held call can reach the owner of its rotation before the registration of its callee does, and is then sent back.
func TestLongHeldCallReachesANewCalleePromptly(t *testing.T) {
	withProcedures(t, "invoke: roundrobin, hold: 10s", spreadURIs, func(t *testing.T, c *routertest.Cluster) {
		c.Net.SetDelay(100*time.Microsecond, 2*time.Millisecond)
		for range 5 {
			answers := numberedCalls(c.Join(0), len(spreadURIs), 0, spreadURIs...)
			time.Sleep(2 * time.Second)
			worker := newRecordingWorker(t, c, 0, 0, spreadURIs...)
			registered := time.Now()
			allEndIn(t, "", answers...)
			if took := time.Since(registered); took > 100*time.Millisecond {
				t.Fatalf("the held calls were answered %v after the last registration, want at most 100 ms", took)
			}
			worker.Kill()
			time.Sleep(time.Second)
		}
	})
}

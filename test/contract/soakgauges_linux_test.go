package contract

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/cdproto/memory"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/router/client"
)

var (
	heapGauge = gauge{name: "live heap in KiB", amount: 512}
	// This gauge allows more growth, because the bounded incident histories of routers and web UI take over an hour to fill.
	heapWithHistoryGauge = gauge{name: "live heap in KiB", amount: 1536}
	residentGauge        = gauge{name: "resident memory in KiB", share: 0.2}
	taskGauge            = gauge{name: "goroutines or tasks", amount: 10}
	descriptorGauge      = gauge{name: "descriptors", amount: 6}
	seriesGauge          = gauge{name: "series", amount: 20}
	nodeGauge            = gauge{name: "DOM nodes and listeners", amount: 200}
	costGauge            = gauge{name: "CPU time in % of a new router's", share: 0.15}
)

// adminClient disables keep-alives and compression, so that its requests leave no memory behind in the measured router.
var adminClient = http.Client{Transport: &http.Transport{DisableKeepAlives: true, DisableCompression: true}, Timeout: patience}

func (s *soak) measureRouter(subject string, i int) {
	admin := "http://" + s.replicas[i].Admin
	metrics := s.body(adminClient.Get(admin + "/metrics"))
	s.trends.add(subject, seriesGauge, float64(strings.Count(metrics, "\nwamp_")))
	s.trends.add(subject, taskGauge, s.numberAfter(metrics, "\ngo_goroutines "))
	s.measureDescriptors(subject, s.routers[i].Pid)
	// Force an extra collection, because a sync.Pool is emptied only by the second one.
	s.body(adminClient.Get(admin + "/debug/pprof/heap?gc=1"))
	profile := s.body(adminClient.Get(admin + "/debug/pprof/heap?gc=1&debug=1"))
	s.trends.add(subject, heapWithHistoryGauge, s.numberAfter(profile, "# HeapAlloc = ")/1024)
}

// saveHeapProfile keeps the profile of router 0, so that go tool pprof -base can show what has grown between two rounds.
func (s *soak) saveHeapProfile(round string) {
	profile := s.body(adminClient.Get("http://" + s.replicas[0].Admin + "/debug/pprof/heap"))
	must.Succeed(s.t, os.WriteFile(filepath.Join(s.t.ArtifactDir(), round+".heap"), []byte(profile), 0o600))
}

func (s *soak) measureClients() {
	for language, p := range s.clients {
		var figures map[string]float64
		must.Succeed(s.t, s.callClient(language, "measure").Decode(&figures))
		s.trends.add(language, heapGauge, figures["heap"]/1024)
		s.trends.add(language, taskGauge, figures["tasks"])
		s.measureDescriptors(language, p.Pid)
	}
}

func (s *soak) measurePage() {
	_, err := chromedp.Call(s.page.ctx, heapprofiler.CollectGarbage, cdp.Empty{})
	must.Succeed(s.t, err)
	heap, err := chromedp.Call(s.page.ctx, runtime.GetHeapUsage, cdp.Empty{})
	must.Succeed(s.t, err)
	s.trends.add("page", heapWithHistoryGauge, heap.UsedSize/1024)
	dom, err := chromedp.Call(s.page.ctx, memory.GetDOMCounters, cdp.Empty{})
	must.Succeed(s.t, err)
	s.trends.add("page", nodeGauge, float64(dom.Nodes+dom.JsEventListeners))

	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.ui.Pid))
	must.Succeed(s.t, err)
	s.trends.add(s.ui.name, residentGauge, s.numberAfter(string(status), "VmRSS:"))
	s.measureDescriptors(s.ui.name, s.ui.Pid)
}

func (s *soak) measureDescriptors(subject string, pid int) {
	open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
	must.Succeed(s.t, err)
	s.trends.add(subject, descriptorGauge, float64(len(open)))
}

func (s *soak) numberAfter(text, label string) (number float64) {
	_, rest, _ := strings.Cut(text, label)
	if _, err := fmt.Sscan(rest, &number); err != nil {
		s.t.Fatalf("no number follows %q: %v", label, err)
	}
	return number
}

// measureCosts compares the CPU time of the long-running router 0 with that of the freshly started control router. To cancel
// out the machine's load, it alternates short batches between them and records the median ratio.
func (s *soak) measureCosts() {
	const batches = 11
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	aged := newCostProbe(ctx, s.fixture)
	defer aged.client.Close()
	young := newCostProbe(ctx, s.control)
	defer young.client.Close()
	for subject, operation := range map[string]func(*costProbe){"a call": (*costProbe).call, "a resumable event": (*costProbe).publish} {
		var ratios []float64
		for range batches {
			ratios = append(ratios, aged.batch(operation)/young.batch(operation))
		}
		slices.Sort(ratios)
		s.trends.add(subject, costGauge, 100*medianOf(ratios))
	}
}

// costProbe is a client of a cluster's first router. It calls its own procedure and receives its own events.
type costProbe struct {
	*fixture
	ctx    context.Context
	client *client.Client
	events chan struct{}
}

func newCostProbe(ctx context.Context, f *fixture) *costProbe {
	p := &costProbe{fixture: f, ctx: ctx, client: f.securePeer(0, "realm1", "probe"), events: make(chan struct{}, 1)}
	_, err := p.client.Register(ctx, "com.probe", answerNothing, client.Options{"invoke": "last"})
	must.Succeed(f.t, err)
	_, err = p.client.Follow(ctx, "com.news", func(*client.Event) { p.events <- struct{}{} }, func() {})
	must.Succeed(f.t, err)
	return p
}

func (p *costProbe) call() {
	_, err := p.client.Call(p.ctx, "com.probe")
	must.Succeed(p.t, err)
}

func (p *costProbe) publish() {
	must.Succeed(p.t, p.client.Publish(p.ctx, "com.news", client.Options{"exclude_me": false, "eligible": []uint64{p.client.Session().ID}}))
	select {
	case <-p.events:
	case <-p.ctx.Done():
		p.t.Fatal("the probe's event has not arrived")
	}
}

// batch returns the router's CPU time for some operations, in nanoseconds.
func (p *costProbe) batch(operation func(*costProbe)) float64 {
	const operations = 30
	// Compute the id of the router process's CPU-time clock, as clock_getcpuclockid(3) does.
	clock := int32(^p.routers[0].Pid<<3 | 2)
	var before, after unix.Timespec
	must.Succeed(p.t, unix.ClockGettime(clock, &before))
	for range operations {
		operation(p)
	}
	must.Succeed(p.t, unix.ClockGettime(clock, &after))
	return float64(after.Nano() - before.Nano())
}

package contest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	// joinDevicesPerSession devices share a session, which so has joinRegistrationsPerSession registrations.
	joinDevicesPerSession       = 100
	joinRegistrationsPerSession = 1000
	// joinPoll is the pause between two calls, two requests for readiness, and two samples of memory.
	joinPoll = 2 * time.Millisecond
	// afterJoin is how long calls and memory are still watched once the router is ready.
	afterJoin = 300 * time.Millisecond
)

// joinReport holds the measurements of one join. Index 0 is the router with the registrations, and 1 the one that joins.
type joinReport struct {
	ready, cpu  time.Duration
	peak        [2]int64
	slowestCall [2]time.Duration
	// pushed is the number of lists that the joining router has received by push/pull.
	pushed int
}

var joinColumns = []struct {
	title, format string
	value         func(*joinReport) float64
}{
	{"ready after", "%.0f ms", func(r *joinReport) float64 { return 1000 * r.ready.Seconds() }},
	{"CPU time of both", "%.0f ms", func(r *joinReport) float64 { return 1000 * r.cpu.Seconds() }},
	{"peak memory, joining", "%.0f MiB", func(r *joinReport) float64 { return mebi(r.peak[1]) }},
	{"peak memory, serving", "%.0f MiB", func(r *joinReport) float64 { return mebi(r.peak[0]) }},
	{"slowest call, joining", "%.1f ms", func(r *joinReport) float64 { return 1000 * r.slowestCall[1].Seconds() }},
	{"slowest call, serving", "%.1f ms", func(r *joinReport) float64 { return 1000 * r.slowestCall[0].Seconds() }},
}

// joins measures how a router joins another that has many registrations. It runs only if it is selected explicitly, because
// the largest size needs 4 GiB of memory.
func (cfg Config) joins(ctx context.Context) error {
	for _, registrations := range []int{1000, 100_000, 1_000_000} {
		name := fmt.Sprintf("join of %d registrations", registrations)
		if cfg.Only.String() == "" || !cfg.Only.MatchString(name) {
			continue
		}
		reports, err := cfg.joinRounds(ctx, registrations)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		cfg.printJoins(name, reports)
	}
	return nil
}

// joinRounds fills one router of each build with registrations, and lets a second router join each of them once per round.
func (cfg Config) joinRounds(ctx context.Context, registrations int) (reports map[string][]*joinReport, err error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cfg.Policy = "roundrobin"
	builds := []string{Ours}
	if cfg.Baseline != "" {
		builds = append(builds, Baseline)
	}
	sets := map[string]*serverSet{}
	for _, build := range builds {
		s, err := cfg.start(ctx, build, dir, 2)
		if err != nil {
			return nil, err
		}
		sets[build] = s
		devices := load.NewSharedSessions(registrations/joinRegistrationsPerSession, joinDevicesPerSession)
		defer devices.Close()
		defer s.kill()
		s.servers[1].Stop()
		if err := devices.Connect(0, 1, s.address[wire.RawJSON][:1]); err != nil {
			return nil, err
		}
	}
	reports = map[string][]*joinReport{}
	for range cfg.Rounds {
		for _, build := range builds {
			r, err := sets[build].join(ctx)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", build, err)
			}
			reports[build] = append(reports[build], r)
		}
	}
	return reports, nil
}

// join starts the second router, measures its join, and stops it. A callee at the first router gets roundrobin calls from
// that router all the time, and from the second one as soon as it is ready.
func (s *serverSet) join(ctx context.Context) (*joinReport, error) {
	ctx, cancel := context.WithTimeout(ctx, millionPatience)
	defer cancel()
	callee, err := s.dial(ctx, 0)
	if err != nil {
		return nil, err
	}
	defer callee.Close()
	answer := func(context.Context, *client.Invocation) (any, error) { return true, nil }
	if _, err := callee.Register(ctx, wire.Procedure, answer, client.Options{"invoke": "roundrobin"}); err != nil {
		return nil, err
	}

	r := &joinReport{}
	cpu := process.CPU(s.pids[0])
	began := time.Now()
	joining, err := s.servers[1].StartAgain(ctx)
	if err != nil {
		return nil, err
	}
	defer joining.Stop()
	s.servers[1] = joining
	s.pids[1] = joining.PID

	watching, stop := context.WithCancel(ctx)
	defer stop()
	var watchers errgroup.Group
	watchers.Go(func() error { return s.watchCalls(ctx, watching, 0, r) })
	watchers.Go(func() error {
		// The serving router's all-time peak may stem from before this join, so sample its memory.
		return repeat(watching, func() error {
			memory, err := process.Memory(s.pids[0])
			r.peak[0] = max(r.peak[0], memory)
			return err
		})
	})
	for get("http://"+s.admin[1]+"/readyz", nil) != nil {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("the router does not become ready; it logged:\n%s", joining.Log())
		}
		time.Sleep(joinPoll)
	}
	r.ready = time.Since(began)
	r.cpu = process.CPU(s.pids...) - cpu
	watchers.Go(func() error { return s.watchCalls(ctx, watching, 1, r) })
	time.Sleep(afterJoin)
	stop()
	if err := watchers.Wait(); err != nil {
		return nil, err
	}
	if r.peak[1], err = process.Peak(joining.PID); err != nil {
		return nil, err
	}
	r.pushed, err = s.pushedLists(1)
	return r, err
}

func (s *serverSet) dial(ctx context.Context, router int) (*client.Client, error) {
	return client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + s.address[wire.Raw][router]}, Realm: wire.Realm})
}

// watchCalls makes calls at a router until watching ends, and records the slowest one in r.
func (s *serverSet) watchCalls(ctx, watching context.Context, router int, r *joinReport) error {
	caller, err := s.dial(ctx, router)
	if err != nil {
		return err
	}
	defer caller.Close()
	return repeat(watching, func() error {
		began := time.Now()
		_, err := caller.Call(ctx, wire.Procedure)
		r.slowestCall[router] = max(r.slowestCall[router], time.Since(began))
		return err
	})
}

// repeat calls f at least once, and then until it fails or ctx ends.
func repeat(ctx context.Context, f func() error) error {
	for {
		if err := f(); err != nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(joinPoll)
	}
}

var pushedListsSeries = regexp.MustCompile(`(?m)^wamp_router_whole_lists_total\{direction="received",via="push_pull"\} (\d+)$`)

// pushedLists returns how many lists a router has received by push/pull. It is 0 for a build without that metric.
func (s *serverSet) pushedLists(router int) (int, error) {
	var metrics strings.Builder
	if err := get("http://"+s.admin[router]+"/metrics", &metrics); err != nil {
		return 0, err
	}
	series := pushedListsSeries.FindStringSubmatch(metrics.String())
	if series == nil {
		return 0, nil
	}
	return strconv.Atoi(series[1])
}

// printJoins prints the medians of each build, and their ratio if there is a baseline.
func (cfg Config) printJoins(name string, reports map[string][]*joinReport) {
	fmt.Fprintf(cfg.Out, "\n%s\n\n| | %s | %s | ratio |\n|---|---|---|---|\n", name, Ours, Baseline)
	for _, column := range joinColumns {
		medianOf := func(build string) float64 {
			var values []float64
			for _, r := range reports[build] {
				values = append(values, column.value(r))
			}
			return median(values)
		}
		ours := medianOf(Ours)
		compared := "- | -"
		if cfg.Baseline != "" {
			baseline := medianOf(Baseline)
			compared = fmt.Sprintf(column.format+" | %.2f", baseline, ours/baseline)
		}
		fmt.Fprintf(cfg.Out, "| %s | "+column.format+" | %s |\n", column.title, ours, compared)
	}
	pushed := 0
	for _, r := range reports[Ours] {
		pushed += min(r.pushed, 1)
	}
	fmt.Fprintf(cfg.Out, "\nPush/pull carried the list in %d of %d joins of %s.\n", pushed, len(reports[Ours]), Ours)
}

package contest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	// millionDevices is the number of devices that make a million registrations. Devices share sessions, so that a
	// round needs only 17,000 file descriptors.
	millionDevices    = 100_000
	devicesPerSession = 8
	// millionRest is the time in which routers collect garbage and return free memory.
	millionRest = 12 * time.Second
	// millionPatience is the timeout for a takeover or a restart.
	millionPatience = 5 * time.Minute
	scrapes         = 10
)

// millionReport holds the measurements of one round. The memory figures are the maximum over the routers.
type millionReport struct {
	memory, peak            int64
	scrape, takeOver, ready time.Duration
	// brokenLinks counts the breaks of links between running routers, at both ends.
	brokenLinks int
}

// million runs the fleet workload with a million registrations. It prints one row for each round, and fails if a router
// exits.
func (cfg Config) million(ctx context.Context) error {
	fmt.Fprintf(cfg.Out, "\nmillion: %d devices with 10 procedures and 3 topics each, %d in a session; linkTimeout: %v\n\n",
		millionDevices, devicesPerSession, cfg.LinkTimeout)
	fmt.Fprintln(cfg.Out, "| | memory of a router | peak | CPU time of a scrape | take-over | ready after a restart | broken links |")
	fmt.Fprintln(cfg.Out, "|---|---|---|---|---|---|---|")
	for range cfg.Rounds {
		for _, server := range []string{Ours, Baseline} {
			if !cfg.Entries.MatchString(server) || server == Baseline && cfg.Baseline == "" {
				continue
			}
			r, err := cfg.millionRound(ctx, server)
			if err != nil {
				return fmt.Errorf("%s: %w", server, err)
			}
			fmt.Fprintf(cfg.Out, "| %s | %.0f MiB | %.0f MiB | %.2f s | %.2f s | %.0f s | %d |\n",
				server, mebi(r.memory), mebi(r.peak), r.scrape.Seconds(), r.takeOver.Seconds(), r.ready.Seconds(), r.brokenLinks)
		}
	}
	return nil
}

// millionRound connects the devices, kills the last router, connects its devices to the others, and restarts that router.
func (cfg Config) millionRound(ctx context.Context, server string) (r millionReport, err error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return r, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cfg.Policy = "first"
	s, err := cfg.start(ctx, server, dir, 3)
	if err != nil {
		return r, err
	}
	addresses := s.address[wire.RawJSON]
	devices := load.NewSharedSessions(millionDevices/devicesPerSession, devicesPerSession)
	defer devices.Close()
	defer s.kill() // Kill the routers, because draining so many devices would only prolong the run.
	if err := devices.Connect(0, 1, addresses); err != nil {
		return r, err
	}
	time.Sleep(millionRest)
	if r.memory, err = largest(s.pids, process.Memory); err != nil {
		return r, err
	}
	if r.scrape, err = s.scrapeCost(); err != nil {
		return r, err
	}
	if r.takeOver, err = s.killActiveRouter(ctx); err != nil {
		return r, fmt.Errorf("take-over: %w", err)
	}
	if err := devices.Connect(2, 3, addresses[:2]); err != nil {
		return r, err
	}
	if r.ready, err = s.restartLast(ctx); err != nil {
		return r, err
	}
	for i := range s.servers {
		if err := s.awaitReady(ctx, i); err != nil {
			return r, err
		}
		breaks, err := s.linkBreaks(i)
		if err != nil {
			return r, err
		}
		r.brokenLinks += breaks
	}
	r.peak, err = largest(s.pids, process.Peak)
	return r, err
}

func largest(pids []int, memory func(pid int) (int64, error)) (int64, error) {
	var all []int64
	for _, pid := range pids {
		bytes, err := memory(pid)
		if err != nil {
			return 0, err
		}
		all = append(all, bytes)
	}
	return slices.Max(all), nil
}

// scrapeCost returns the first router's CPU time for one request of its metrics.
func (s *serverSet) scrapeCost() (time.Duration, error) {
	before := process.CPU(s.pids[0])
	for range scrapes {
		if err := get("http://"+s.admin[0]+"/metrics", io.Discard); err != nil {
			return 0, err
		}
	}
	return (process.CPU(s.pids[0]) - before) / scrapes, nil
}

var linkBreaksSeries = regexp.MustCompile(`(?m)^wamp_router_link_breaks_total\{.*\} (\d+)$`)

func (s *serverSet) linkBreaks(router int) (int, error) {
	var metrics strings.Builder
	if err := get("http://"+s.admin[router]+"/metrics", &metrics); err != nil {
		return 0, err
	}
	sum := 0
	for _, series := range linkBreaksSeries.FindAllStringSubmatch(metrics.String(), -1) {
		breaks, err := strconv.Atoi(series[1])
		if err != nil {
			return 0, err
		}
		sum += breaks
	}
	return sum, nil
}

// killActiveRouter kills the last router, which has the active callee. It returns the time until a caller at the first
// router gets an answer from the standby at the second.
func (s *serverSet) killActiveRouter(ctx context.Context) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, millionPatience)
	defer cancel()
	var clients []*client.Client
	for _, address := range s.address[wire.Raw] {
		c, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + address}, Realm: wire.Realm})
		if err != nil {
			return 0, err
		}
		defer c.Close()
		clients = append(clients, c)
	}
	answer := func(context.Context, *client.Invocation) (any, error) { return true, nil }
	for _, callee := range []*client.Client{clients[2], clients[1]} {
		if _, err := callee.Register(ctx, wire.Procedure, answer, client.Options{"invoke": "first"}); err != nil {
			return 0, err
		}
	}
	began := time.Now()
	s.servers[2].Kill()
	for {
		_, err := clients[0].Call(ctx, wire.Procedure)
		if err == nil || ctx.Err() != nil {
			return time.Since(began), err
		}
		time.Sleep(time.Millisecond)
	}
}

// restartLast starts the killed router again, and returns the time until it is ready.
func (s *serverSet) restartLast(ctx context.Context) (time.Duration, error) {
	began := time.Now()
	restarted, err := s.servers[2].StartAgain(ctx)
	if err != nil {
		return 0, err
	}
	s.servers[2] = restarted
	s.pids[2] = restarted.PID
	err = s.awaitReady(ctx, 2)
	return time.Since(began), err
}

func (s *serverSet) awaitReady(ctx context.Context, router int) error {
	ready := func() bool { return get("http://"+s.admin[router]+"/readyz", nil) == nil }
	return s.servers[router].AwaitWithin(ctx, millionPatience, "become ready", ready)
}

func (s *serverSet) kill() {
	for _, server := range s.servers {
		server.Kill()
	}
}

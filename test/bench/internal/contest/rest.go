package contest

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
)

const (
	// settleTime is how long new servers get to finish starting before their idle cost is measured.
	settleTime = 8 * time.Second
	// restRound is the length of a round with idle servers. It spans several periods of their periodic work.
	restRound = 4 * time.Second
)

// restAims maps a number of idle routers to the target for their CPU time, as a multiple of that of as many nats-servers with
// JetStream.
var restAims = map[int]float64{1: 5, 3: 3}

// restResults has the rounds of servers without clients.
type restResults map[Entry][]*load.Report

func milliPerSecond(r *load.Report) float64 { return 1000 * r.ServerCPU.Seconds() / r.Seconds }
func wakeUps(r *load.Report) float64        { return float64(r.ServerWakeUps) / r.Seconds }

// rest measures clusters without clients, all at the same time, and prints their table.
func (cfg Config) rest(ctx context.Context) (restResults, error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	servers := []string{Ours, WithJetStream, NATS}
	if cfg.Baseline != "" {
		servers = append(servers, Baseline)
	}
	sets := map[Entry]*serverSet{}
	for replicas := range restAims {
		for _, server := range servers {
			s, err := cfg.start(ctx, server, dir, replicas)
			if err != nil {
				return nil, err
			}
			defer s.stop()
			sets[Entry{Server: server, Replicas: replicas}] = s
		}
	}
	if _, err := measureRest(ctx, sets, settleTime); err != nil {
		return nil, err
	}
	results := restResults{}
	for range cfg.Rounds {
		round, err := measureRest(ctx, sets, restRound)
		if err != nil {
			return nil, err
		}
		for e, r := range round {
			results[e] = append(results[e], r)
		}
	}
	fmt.Fprint(cfg.Out, "\n| without clients | CPU time a second | wake-ups a second | CPU relative to nats-server with JetStream |\n|---|---|---|---|\n")
	for _, replicas := range []int{1, 3} {
		for _, server := range servers {
			r := results[Entry{Server: server, Replicas: replicas}]
			share, _ := results.share(server, replicas)
			fmt.Fprintf(cfg.Out, "| %d × %s | %.2f ms | %.0f | %.1f |\n", replicas, server, median(of(r, milliPerSecond)), median(of(r, wakeUps)), share)
		}
	}
	return results, nil
}

// measureRest returns what each set of servers uses during the time d.
func measureRest(ctx context.Context, sets map[Entry]*serverSet, d time.Duration) (map[Entry]*load.Report, error) {
	reports := map[Entry]*load.Report{}
	for e, s := range sets {
		reports[e] = &load.Report{ServerCPU: process.CPU(s.pids...), ServerWakeUps: process.WakeUps(s.pids...)}
	}
	began := time.Now()
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(d):
	}
	for e, s := range sets {
		r := reports[e]
		r.Seconds = time.Since(began).Seconds()
		r.ServerCPU = process.CPU(s.pids...) - r.ServerCPU
		r.ServerWakeUps = process.WakeUps(s.pids...) - r.ServerWakeUps
	}
	return reports, nil
}

// share returns the CPU time of idle servers as a multiple of that of as many nats-servers with JetStream.
func (r restResults) share(server string, replicas int) (float64, bool) {
	return ratio(r[Entry{Server: server, Replicas: replicas}], r[Entry{Server: WithJetStream, Replicas: replicas}], milliPerSecond)
}

func (r restResults) aims(aim func(met bool, format string, args ...any)) {
	for _, replicas := range []int{1, 3} {
		if v, ok := r.share(Ours, replicas); ok {
			aim(v <= restAims[replicas], "CPU of that of %s, %d idle: %.1f, at most %.0f", WithJetStream, replicas, v, restAims[replicas])
		}
	}
}

package contest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"text/tabwriter"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// bareClient is the name of the load generator in the table of client libraries.
const bareClient = "the generator"

// clientLimit is the highest allowed ratio of a call's CPU time with router/client to that with the load generator.
const clientLimit = 1.2

// clients makes the same calls with each client library in turn, and measures the CPU time of the process that holds callers and
// callees. The WAMP libraries connect to wamp-router over RawSocket with MessagePack.
func (cfg Config) clients(ctx context.Context) (results map[Work]map[string][]*load.Report, err error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	sets := map[string]*serverSet{}
	for _, server := range []string{Ours, NATS} {
		if sets[server], err = cfg.start(ctx, server, dir, 1); err != nil {
			return nil, err
		}
		defer sets[server].stop()
	}
	results = map[Work]map[string][]*load.Report{}
	for _, w := range []Work{one, many} {
		results[w] = map[string][]*load.Report{}
		for range cfg.Rounds {
			for _, library := range append([]string{bareClient}, load.Libraries...) {
				r, err := cfg.client(ctx, w, library, sets)
				if err != nil {
					return nil, fmt.Errorf("%v, %s: %w", w, library, err)
				}
				results[w][library] = append(results[w][library], r)
			}
		}
		cfg.printClients(w, results[w])
	}
	return results, nil
}

func (cfg Config) client(ctx context.Context, w Work, library string, sets map[string]*serverSet) (*load.Report, error) {
	protocol, s := wire.Raw, sets[Ours]
	if library == load.NATS {
		protocol, s = wire.NATS, sets[NATS]
	}
	address := s.address[protocol][0]
	spec := load.Spec{
		Protocol: protocol, Policy: cfg.Policy, CallerAddress: address, CalleeAddress: address,
		Callers: w.Callers, InFlight: w.InFlight, Callees: w.Callees, Size: w.Size,
		Warmup: cfg.Warmup, Duration: cfg.Duration, Servers: s.pids,
	}
	report := &load.Report{}
	if library == bareClient {
		return report, generate(ctx, spec, report, "generate")
	}
	return report, generate(ctx, load.LibrarySpec{Spec: spec, Library: library}, report, "library")
}

func (cfg Config) printClients(w Work, reports map[string][]*load.Report) {
	fmt.Fprintf(cfg.Out, "\nclients, %v: %d callers with %d calls in flight each, %d callees, all in one process\n\n", w, w.Callers, w.InFlight, w.Callees)
	t := tabwriter.NewWriter(cfg.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "\tcalls/s\tp50\tp99\tp99.9\tclient CPU/call\tof the generator's\tof nats.go's\terrors\t")
	for _, library := range append([]string{bareClient}, load.Libraries...) {
		r := reports[library]
		fmt.Fprintf(t, "%s\t%.0f\t%s\t%s\t%s\t%.2f µs\t%s\t%s\t%s\t\n", library, median(of(r, rate)),
			span(median(of(r, p50))), span(median(of(r, p99))), span(median(of(r, p999))), median(of(r, generator)),
			share(r, reports[bareClient]), share(r, reports[load.NATS]), failures(r))
	}
	_ = t.Flush()
}

func share(a, b []*load.Report) string {
	if v, ok := ratio(a, b, generator); ok {
		return fmt.Sprintf("%.2f", v)
	}
	return "-"
}

func clientAims(results map[Work]map[string][]*load.Report, aim func(met bool, format string, args ...any)) {
	for _, w := range []Work{one, many} {
		r := results[w]
		if v, ok := ratio(r[load.Go], r[bareClient], generator); ok {
			aim(v <= clientLimit, "client CPU per call of router/client of that of the generator, %v: %.2f, at most %.1f", w, v, clientLimit)
		}
		if v, ok := ratio(r[load.Call], r[load.NATS], generator); ok {
			aim(v < 1, "client CPU per call of router/client of that of nats.go, %v: %.2f, below 1", w, v)
		}
	}
}

package contest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"text/tabwriter"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// fleetResults are the reports of each round, by server.
type fleetResults map[string][]*load.FleetReport

// fleetFigure is a column of the table, with the most that it may be of that of nats-server.
type fleetFigure struct {
	name, unit string
	of         func(*load.FleetReport) float64
	aim        float64
}

var fleetFigures = []fleetFigure{
	{"CPU to connect", "µs", func(r *load.FleetReport) float64 { return micros(r.Connect) }, 1.5},
	{"memory", "KiB", func(r *load.FleetReport) float64 { return float64(r.Memory) / 1024 }, 0.45},
	{"CPU after a lost server", "µs", func(r *load.FleetReport) float64 { return micros(r.Lost) }, 1.3},
}

// medians returns a figure of a server, and the median of its ratios to nats-server, which is 0 if that took no part.
func (all fleetResults) medians(server string, f fleetFigure) (value, ofNATS float64) {
	var values, ratios []float64
	for i, r := range all[server] {
		values = append(values, f.of(r))
		if i < len(all[NATS]) {
			ratios = append(ratios, f.of(r)/f.of(all[NATS][i]))
		}
	}
	if len(ratios) > 0 {
		ofNATS = median(ratios)
	}
	return median(values), ofNATS
}

func (all fleetResults) aims(aim func(met bool, format string, args ...any)) {
	if len(all[Ours]) == 0 || len(all[NATS]) == 0 {
		return
	}
	for _, f := range fleetFigures {
		_, share := all.medians(Ours, f)
		aim(share <= f.aim, "fleet, %s of that of nats-server: %.2f, at most %.2f", f.name, share, f.aim)
	}
}

// fleet connects devices to three servers, kills one, and prints what a device costs.
func (cfg Config) fleet(ctx context.Context) (fleetResults, error) {
	servers := []string{Ours, Baseline, NATS}
	results := fleetResults{}
	for round := range cfg.Rounds {
		for _, server := range servers {
			if !cfg.Entries.MatchString(server) || server == Baseline && cfg.Baseline == "" {
				continue
			}
			report, err := cfg.fleetRound(ctx, server, cfg.Profile != "" && server == Ours && round == 0)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", server, err)
			}
			results[server] = append(results[server], report)
		}
	}
	fmt.Fprintf(cfg.Out, "\nfleet: %d devices with 10 procedures and 3 topics each; for each device, summed over three servers\n\n", cfg.Devices)
	t := tabwriter.NewWriter(cfg.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	for _, f := range fleetFigures {
		fmt.Fprintf(t, "\t%s\tof NATS's", f.name)
	}
	fmt.Fprintln(t, "\tpeak of one server\t")
	for _, server := range servers {
		if len(results[server]) == 0 {
			continue
		}
		fmt.Fprint(t, server)
		for _, f := range fleetFigures {
			value, share := results.medians(server, f)
			fmt.Fprintf(t, "\t%.0f %s\t%.2f", value/float64(cfg.Devices), f.unit, share)
		}
		peak, _ := results.medians(server, fleetFigure{of: func(r *load.FleetReport) float64 { return float64(r.Peak) }})
		fmt.Fprintf(t, "\t%.0f MiB\t\n", peak/(1<<20))
	}
	return results, t.Flush()
}

// fleetProfileSeconds covers the time in which the devices connect, and ends before a server is killed.
const fleetProfileSeconds = 12

func (cfg Config) fleetRound(ctx context.Context, server string, profile bool) (_ *load.FleetReport, err error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	s, err := cfg.start(ctx, server, dir, 3)
	if err != nil {
		return nil, err
	}
	defer s.stop()
	if profile {
		file, failed := os.Create(filepath.Join(cfg.Profile, "fleet.pprof"))
		if failed != nil {
			return nil, failed
		}
		fetched := make(chan error, 1)
		go func() {
			fetched <- get(fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%d", s.admin[0], fleetProfileSeconds), file)
		}()
		defer func() { err = errors.Join(err, <-fetched, file.Close()) }()
	}
	spec := load.FleetSpec{Protocol: wire.RawJSON, Servers: s.pids, Devices: cfg.Devices}
	if server == NATS {
		spec.Protocol = wire.NATS
	}
	spec.Addresses = s.address[spec.Protocol]
	report := &load.FleetReport{}
	return report, generate(ctx, spec, report, "fleet")
}

package contest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

// fleetResults are the reports of each round, by server.
type fleetResults map[string][]*load.FleetReport

// fleetFigure is a row of the fleet workload's result table.
type fleetFigure struct {
	name, format string
	of           func(*load.FleetReport) float64
	perDevice    bool
	aim          float64 // the highest allowed ratio to nats-server; 0 if there is no target
}

var fleetFigures = []fleetFigure{
	{"CPU time to connect", "%.2f ms", func(r *load.FleetReport) float64 { return micros(r.Connect) / 1000 }, true, 1.5},
	{"CPU time after a lost router", "%.2f ms", func(r *load.FleetReport) float64 { return micros(r.Lost) / 1000 }, true, 1.3},
	{"memory", "%.0f KiB", func(r *load.FleetReport) float64 { return float64(r.Memory) / 1024 }, true, 0.45},
	{"peak memory of one router, for all devices", "%.0f MiB", func(r *load.FleetReport) float64 { return mebi(r.Peak) }, false, 0},
}

// ratio returns the median of the ratios of wamp-router to another server, and reports whether both took part.
func (all fleetResults) ratio(other string, f fleetFigure) (float64, bool) {
	var ratios []float64
	for i := range min(len(all[Ours]), len(all[other])) {
		ratios = append(ratios, f.of(all[Ours][i])/f.of(all[other][i]))
	}
	if len(ratios) == 0 {
		return 0, false
	}
	return median(ratios), true
}

func (all fleetResults) aims(aim func(met bool, format string, args ...any)) {
	for _, f := range fleetFigures {
		if share, ok := all.ratio(NATS, f); ok && f.aim > 0 {
			aim(share <= f.aim, "fleet, %s, of that of nats-server: %.2f, at most %.2f", f.name, share, f.aim)
		}
		if share, ok := all.ratio(Baseline, f); ok {
			aim(share <= baselineAim, "fleet, %s, of that of the baseline: %.2f, at most %.2f", f.name, share, baselineAim)
		}
	}
}

// print prints the table of docs/performance.md.
func (all fleetResults) print(out io.Writer, devices int) {
	fmt.Fprintf(out, "\nfleet: %d devices with 10 procedures and 3 topics each; for each device, summed over three servers\n", devices)
	fmt.Fprint(out, "\n| | wamp-router | nats-server | relative to nats-server |\n|---|---|---|---|\n")
	for _, f := range fleetFigures {
		share := "-"
		if v, ok := all.ratio(NATS, f); ok {
			share = fmt.Sprintf("%.2f", v)
		}
		fmt.Fprintf(out, "| %s | %s | %s | %s |\n", f.name, f.cell(all[Ours], devices), f.cell(all[NATS], devices), share)
	}
}

// cell returns the median of the rounds of one server, with its unit.
func (f fleetFigure) cell(rounds []*load.FleetReport, devices int) string {
	if len(rounds) == 0 {
		return "-"
	}
	var values []float64
	for _, r := range rounds {
		values = append(values, f.of(r))
	}
	value := median(values)
	if f.perDevice {
		value /= float64(devices)
	}
	return fmt.Sprintf(f.format, value)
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
	results.print(cfg.Out, cfg.Devices)
	return results, nil
}

// fleetProfileSeconds is the duration of the CPU profile. It covers the time in which the devices connect, and ends
// before a server is killed.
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

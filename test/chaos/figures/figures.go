// Package figures measures the numbers that docs/guarantees.md promises. It runs clusters of real wamp-router processes, each in its own
// network namespace (package lab). All run on one machine, so the replicas, the clients and the simulated network share its CPU.
package figures

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"
)

// Figure is a measurement that produces one or more rows of the table.
type Figure struct {
	// Name selects the figure in the flag -only of the command guarantees.
	Name string
	// Limit is the time limit of the whole measurement, including its setup.
	Limit   time.Duration
	Measure func(ctx context.Context, b *Bench) ([]Row, error)
}

// Row is one line of the result table: what was measured, its target, and the result.
type Row struct {
	What, Aim, Measured string
	Verdict             Verdict
}

// Verdict classifies a measurement against its target. Larger values are worse.
type Verdict int

const (
	// Met means that the measurement meets its target, or has no target.
	Met Verdict = iota
	// Missed means that a time or a size misses its target. These depend on the machine, so the run does not fail.
	Missed
	// Broken means that something happened that must never happen, such as a lost call. The run fails.
	Broken
)

// aim returns Met or Missed, for a time or a size that has a target.
func aim(met bool) Verdict {
	if met {
		return Met
	}
	return Missed
}

// promise returns Met or Broken, for a count that is guaranteed to have an exact value, usually 0.
func promise(kept bool) Verdict {
	if kept {
		return Met
	}
	return Broken
}

// Err returns an error if the row has the verdict Broken.
func (r Row) Err() error {
	if r.Verdict != Broken {
		return nil
	}
	return fmt.Errorf("%s: measured %s, want %s", r.What, r.Measured, r.Aim)
}

// Bench holds the settings and shared counters of all measurements.
type Bench struct {
	// Router is the wamp-router program.
	Router string
	// Dir is the directory for configurations, logs and histories, with a folder for each cluster.
	Dir string
	// Calls is how many calls the figure "rotation" makes.
	Calls int64
	// Registrations is how many concurrent registrations the figure "storm" makes, after a first run with a tenth as many.
	Registrations int
	// Devices is the number of devices in the figure "devices".
	Devices int
	// Repo is the root of the repository, which has the callees of Autobahn.
	Repo string
	// Rounds, if not 0, overrides the number of faults or minutes in the measurements for docs/failover.md.
	Rounds int
	// Noises limits the figure "neighbours" to the rows that contain this text.
	Noises string
	// Loaded is true if other programs keep the processors busy. The figure "lossy" then adds no CPU load of its own.
	Loaded bool
	// Progress receives progress messages.
	Progress io.Writer

	labs              int
	calls, unanswered int64
}

func (b *Bench) rounds(usual int) int { return cmp.Or(b.Rounds, usual) }

// answered adds to the total counts of calls and unanswered calls.
func (b *Bench) answered(calls, unanswered int64) {
	b.calls += calls
	b.unanswered += unanswered
}

// Unanswered returns the row with the unanswered calls of all measured figures. It reports false if no call was made.
func (b *Bench) Unanswered() (Row, bool) {
	return Row{"calls without an answer, in all of the above", "0", fmt.Sprintf("%s of %s", grouped(b.unanswered), grouped(b.calls)), promise(b.unanswered == 0)}, b.calls > 0
}

func (b *Bench) logf(format string, args ...any) {
	fmt.Fprintf(b.Progress, "    "+format+"\n", args...)
}

// All returns the figures in the order of the table.
func All() []Figure {
	return []Figure{
		{"visible", time.Minute, visible},
		{"burst", time.Minute, burst},
		{"closed", time.Minute, closed},
		{"closed-elected", time.Minute, closedElected},
		{"killed", 5 * time.Minute, killed},
		{"killed-elected", 3 * time.Minute, killedElected},
		{"stopped", 4 * time.Minute, stopped},
		{"isolated", 4 * time.Minute, isolated},
		{"rotation", 8 * time.Minute, rotation},
		{"single", 2 * time.Minute, single},
		{"heal", 4 * time.Minute, heal},
		{"planned", 3 * time.Minute, planned},
		{"crashed", 3 * time.Minute, crashed},
		{"silent", 3 * time.Minute, silent},
		{"many", 3 * time.Minute, many},
		{"idle", 2 * time.Minute, idle},
		{"neighbours", 15 * time.Minute, neighbours},
		{"storm", 6 * time.Minute, storm},
		{"devices", 10 * time.Minute, devicesReturn},
		{"vanished", 5 * time.Minute, vanished},
		{"freed", 3 * time.Minute, freed},
		{"frozen", 3 * time.Minute, frozen},
		{"computing", 3 * time.Minute, computing},
		{"lossy", 12 * time.Minute, lossy},
		{"switchovers", 3 * time.Minute, switchovers},
		{"sites", 2 * time.Minute, sites},
		{"service", time.Hour, serviceFaults},
		{"lease", 4 * time.Minute, leaseHolderCut},
		{"minority", 4 * time.Minute, minorityInstances},
		{"procedures", 12 * time.Minute, largeService},
		{"services", 12 * time.Minute, manyServices},
	}
}

// Find returns the named figures. Without names, it returns all figures.
func Find(names ...string) ([]Figure, error) {
	if len(names) == 0 {
		return All(), nil
	}
	var found []Figure
	for _, name := range names {
		before := len(found)
		var known []string
		for _, f := range All() {
			known = append(known, f.Name)
			if f.Name == name {
				found = append(found, f)
			}
		}
		if len(found) == before {
			return nil, fmt.Errorf("there is no figure %q; there are %s", name, strings.Join(known, ", "))
		}
	}
	return found, nil
}

// Run measures a figure within its limit. It returns the rows and an error if one of them has the verdict Broken.
func (f Figure) Run(ctx context.Context, b *Bench) ([]Row, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, f.Limit, fmt.Errorf("it took longer than %v", f.Limit))
	defer cancel()
	rows, err := f.Measure(ctx, b)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("%w: %w", context.Cause(ctx), err)
	}
	for i := range rows {
		rows[i].What = strings.TrimSpace(rows[i].What)
		err = errors.Join(err, rows[i].Err())
	}
	if err != nil {
		return rows, fmt.Errorf("%s: %w", f.Name, err)
	}
	return rows, nil
}

// Head is the header of the Markdown table.
const Head = "| figure | aim | measured | | command |\n|---|---|---|---|---|\n"

// Line formats one of the figure's rows as a line of the Markdown table.
func (f Figure) Line(r Row) string { return r.line("`make guarantees ONLY=" + f.Name + "`") }

// Line formats a row that belongs to no single figure.
func (r Row) Line() string { return r.line("`make guarantees`") }

func (r Row) line(command string) string {
	met := "met"
	switch {
	case r.Aim == "":
		met = ""
	case r.Verdict == Missed:
		met = "**not met**"
	case r.Verdict == Broken:
		met = "**broken**"
	}
	return fmt.Sprintf("| %s | %s | %s | %s | %s |\n", r.What, r.Aim, r.Measured, met, command)
}

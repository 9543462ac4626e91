package matrix

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"
)

// stagger is the time between the starts of two trials, so that they do not compete for the CPU.
const stagger = 400 * time.Millisecond

// Programs holds the paths of the programs that trials run. All paths are absolute.
type Programs struct {
	// Repo is the root of the repository, and Source the checkout whose Python package is used.
	Repo, Source string
	// Router and Wamp are the paths of the wamp-router and wamp binaries.
	Router, Wamp string
	// Python is an interpreter that has Autobahn.
	Python string
}

// Options configures a run, which performs one trial for each of Cells.
type Options struct {
	Programs Programs
	Cells    []Cell
	// Declared sets duringHandover: End for endless streams, and Overlap for all other long work.
	Declared bool
	// Seed decides the times and durations of calls, and to which routers the processes connect.
	Seed uint64
	// Dir is an empty folder with a short path. It gets a folder for each cluster and each cell.
	Dir string
}

// Run runs the trials concurrently, and then stops all their processes. It returns the measurements of the completed trials,
// and the joined errors of those that could not run.
func Run(ctx context.Context, o Options) (map[Cell]Figures, error) {
	launcher, err := startLauncher(o.Programs, o.Dir)
	if err != nil {
		return nil, err
	}
	defer launcher.stop()

	steady := &cluster{dir: filepath.Join(o.Dir, "routers"), services: map[string]object{}}
	stopping := &cluster{dir: filepath.Join(o.Dir, "stopping-routers"), services: map[string]object{}}
	stop := newRouterStop(stopping)
	var trials []*trial
	for _, c := range o.Cells {
		t := newTrial(o, c, launcher)
		t.cluster = steady
		if c.stopsRouter() {
			t.cluster = stopping
			t.routerStop = stop
			stop.expect(c)
		}
		t.cluster.services[t.service] = t.spec()
		trials = append(trials, t)
	}
	for _, c := range []*cluster{steady, stopping} {
		if len(c.services) == 0 {
			continue
		}
		defer c.stop()
		if err := c.start(o.Programs.Router); err != nil {
			return nil, err
		}
	}

	// Start the trials with the longest preparation first, to shorten the run.
	slices.SortStableFunc(trials, func(a, b *trial) int { return cmp.Compare(b.preparation(), a.preparation()) })
	figures := make([]Figures, len(trials))
	errs := make([]error, len(trials))
	var all sync.WaitGroup
	for i, t := range trials {
		all.Go(func() {
			sleep(ctx, time.Duration(i)*stagger)
			figures[i], errs[i] = t.run(ctx)
		})
	}
	all.Wait()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	measured := map[Cell]Figures{}
	for i, t := range trials {
		if errs[i] != nil {
			errs[i] = fmt.Errorf("%v: %w", t.Cell, errs[i])
			continue
		}
		measured[t.Cell] = figures[i]
	}
	return measured, errors.Join(errs...)
}

func newTrial(o Options, c Cell, l *launcher) *trial {
	name := fnv.New64a()
	_, _ = name.Write([]byte(c.String())) // Hash.Write never returns an error.
	service := c.Traffic + "-" + c.Step
	return &trial{
		Cell: c, programs: o.Programs, declared: o.Declared, launcher: l, service: service, dir: filepath.Join(o.Dir, service),
		random: rand.New(rand.NewPCG(o.Seed, name.Sum64())),
	}
}

// sleep waits for duration, and returns false if ctx ends first.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-time.After(duration):
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

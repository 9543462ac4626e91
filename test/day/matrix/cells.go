package matrix

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
)

// Cell is one entry of the matrix: a kind of traffic, combined with a step that causes a handover.
type Cell struct{ Traffic, Step string }

func (c Cell) String() string { return c.Traffic + "/" + c.Step }

// Each cell's service has these procedures. Only the newer release registers "added".
const (
	short  = "short"
	added  = "added"
	work   = "work"
	stream = "stream"
	watch  = "watch"
)

// traffic describes the long-running calls of a cell.
type traffic struct {
	name      string
	procedure string
	// shortest and longest bound the random duration of each call.
	shortest, longest time.Duration
	// every is the mean time between two calls. With 0 there is one call, or one endless stream at a time.
	every time.Duration
	// lead is how long the traffic has run when the step begins. A seed adds up to leadSpread.
	lead time.Duration
	// hung makes the handlers of the first active instance block for ever.
	hung bool
}

const (
	leadSpread = 3 * time.Second
	forever    = 24 * time.Hour
)

var traffics = []traffic{
	{name: "call-15", procedure: work, shortest: 15 * time.Second, longest: 15 * time.Second, lead: time.Second},
	{name: "calls-1", procedure: work, shortest: time.Second, longest: time.Second, every: 400 * time.Millisecond, lead: 5 * time.Second},
	{name: "calls-6", procedure: work, shortest: 6 * time.Second, longest: 6 * time.Second, every: 500 * time.Millisecond, lead: 8 * time.Second},
	{name: "calls-15", procedure: work, shortest: 15 * time.Second, longest: 15 * time.Second, every: time.Second, lead: 17 * time.Second},
	{name: "streams", procedure: stream, shortest: 5 * time.Second, longest: 15 * time.Second, every: time.Second, lead: 17 * time.Second},
	{name: "import", procedure: stream, shortest: 30 * time.Second, longest: 30 * time.Second, lead: 3 * time.Second},
	{name: "endless", procedure: watch, shortest: forever, longest: forever, lead: 65 * time.Second},
	// In "reopened" the endless stream starts shortly before the step. That happens when handovers follow each other, as in
	// a rollout of the routers.
	{name: "reopened", procedure: watch, shortest: forever, longest: forever, lead: 3 * time.Second},
	{name: "hung", hung: true, lead: 12 * time.Second},
}

func (c Cell) traffic() traffic {
	return traffics[slices.IndexFunc(traffics, func(t traffic) bool { return t.name == c.Traffic })]
}

const (
	stepSwitchover   = "switchover"
	stepDrain        = "drain"
	stepSigterm      = "sigterm"
	stepRelease      = "release"
	stepFailback     = "failback"
	stepRouter       = "router"
	stepCallerRouter = "caller-router"
	stepToken        = "token"
)

var steps = []string{stepSwitchover, stepDrain, stepSigterm, stepRelease, stepFailback, stepRouter, stepCallerRouter, stepToken}

func (c Cell) stopsRouter() bool { return c.Step == stepRouter || c.Step == stepCallerRouter }

// changesInstance reports whether the step has to make another instance active.
func (c Cell) changesInstance() bool { return !c.stopsRouter() && c.Step != stepToken }

// Select returns the cells that match one of the patterns, such as "calls-6/*,*/drain".
func Select(patterns string) ([]Cell, error) {
	var all []Cell
	for _, t := range traffics {
		for _, step := range steps {
			all = append(all, Cell{Traffic: t.name, Step: step})
		}
	}
	chosen := map[Cell]bool{}
	for pattern := range strings.SplitSeq(patterns, ",") {
		found := false
		for _, c := range all {
			matches, err := path.Match(pattern, c.String())
			if err != nil {
				return nil, fmt.Errorf("%q: %w", pattern, err)
			}
			if matches {
				chosen[c] = true
				found = true
			}
		}
		if !found {
			return nil, fmt.Errorf("%q matches no cell: %s", pattern, Names())
		}
	}
	return slices.DeleteFunc(all, func(c Cell) bool { return !chosen[c] }), nil
}

// Names returns a help text that lists the valid names of cells.
func Names() string {
	var names []string
	for _, t := range traffics {
		names = append(names, t.name)
	}
	return fmt.Sprintf("a cell is TRAFFIC/STEP, with the traffic %s, and the steps %s", strings.Join(names, ", "), strings.Join(steps, ", "))
}

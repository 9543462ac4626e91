package contract

import (
	"cmp"
	"flag"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

var cost = flag.Bool("cost", false, "measure the CPU time of a call beside bare Autobahn")

// maxCost is the highest allowed ratio of a small call's CPU time with the client package to that with bare Autobahn.
const maxCost = 1.3

// TestCost compares the CPU time of a call with each client package and with bare Autobahn, both using JSON. The two run
// concurrently, because the machine's load strongly affects CPU times. The test checks the median ratio of its rounds. Run
// it with make bench-autobahn.
func TestCost(t *testing.T) {
	if !*cost {
		t.Skip("make bench-autobahn runs this")
	}
	f := newFixture(t)
	f.start(setup{})
	for _, l := range languages {
		if l.name == "go" {
			continue
		}
		for _, inFlight := range []string{"1", "16"} {
			t.Run(l.name+"/"+inFlight+"_in_flight", func(t *testing.T) {
				command, env := l.prepare(t)
				command[len(command)-1] = strings.Replace(command[len(command)-1], "program.", "cost.", 1)
				start := func(side string) *process {
					return startProcess(t, side, append(slices.Clone(command), side, inFlight), slices.Concat(env, f.settings(side))...)
				}
				var rounds []round
				for range 3 {
					ours := start("package")
					bare := start("autobahn")
					rounds = append(rounds, round{ours: microseconds(ours), bare: microseconds(bare)})
				}
				slices.SortFunc(rounds, func(a, b round) int { return cmp.Compare(a.ratio(), b.ratio()) })
				median := rounds[1]
				t.Logf("package %.0f µs, Autobahn %.0f µs: %.2f times", median.ours, median.bare, median.ratio())
				if median.ratio() > maxCost {
					t.Errorf("the package takes more than %v times the CPU time of Autobahn", maxCost)
				}
			})
		}
	}
}

// round holds one measurement of a call's CPU time in microseconds, with the client package and with bare Autobahn.
type round struct{ ours, bare float64 }

func (r round) ratio() float64 { return r.ours / r.bare }

// microseconds waits for a benchmark program to exit, and returns the CPU time that it printed.
func microseconds(p *process) float64 {
	p.t.Helper()
	p.exitCode()
	figure, err := strconv.ParseFloat(strings.TrimSpace(p.output()), 64)
	must.Succeed(p.t, err)
	return figure
}

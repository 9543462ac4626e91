package contract

import (
	"flag"
	"slices"
	"strconv"
	"strings"
	"testing"
)

var cost = flag.Bool("cost", false, "measure the CPU time of a call beside bare Autobahn")

// maxCost is how many times the CPU time of bare Autobahn a small call may take.
const maxCost = 1.3

// TestCost is a benchmark: make bench-clients. Both sides use JSON, and make one call at a time. Rounds alternate, and
// the least time counts, because a busy machine only adds to it.
func TestCost(t *testing.T) {
	if !*cost {
		t.Skip("make bench-clients runs this")
	}
	w := newWorld(t)
	w.start(setup{})
	for _, l := range languages {
		if l.name == "go" {
			continue
		}
		t.Run(l.name, func(t *testing.T) {
			command, env := l.prepare(t)
			command[len(command)-1] = strings.Replace(command[len(command)-1], "program.", "cost.", 1)
			times := map[string][]float64{}
			for range 3 {
				for _, side := range []string{"package", "autobahn"} {
					p := startProcess(t, side, append(slices.Clone(command), side), slices.Concat(env, w.settings(side))...)
					p.exitCode()
					microseconds, err := strconv.ParseFloat(strings.TrimSpace(p.output()), 64)
					must(t, err)
					times[side] = append(times[side], microseconds)
				}
			}
			ours := slices.Min(times["package"])
			bare := slices.Min(times["autobahn"])
			t.Logf("package %.0f µs, Autobahn %.0f µs: %.2f times", ours, bare, ours/bare)
			if ours > maxCost*bare {
				t.Errorf("the package takes more than %v times the CPU time of Autobahn", maxCost)
			}
		})
	}
}

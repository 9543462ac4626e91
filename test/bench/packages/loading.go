package main

import (
	"context"
	"os/exec"
	"path/filepath"
	"time"
)

// startsPerRound is the number of processes in one measurement, since the time of a single start varies widely.
const startsPerRound = 5

// compareLoading measures whole runs of Node.js that only load our package, or nats.js.
func (s *servers) compareLoading(ctx context.Context) (comparison, error) {
	loads := func(module string) measurement {
		return func() (time.Duration, error) {
			var sum time.Duration
			for range startsPerRound {
				cmd := exec.CommandContext(ctx, "node", "--eval", "require(process.argv[1])", module)
				cmd.Dir = s.programs
				spent, err := runToEnd(cmd)
				if err != nil {
					return 0, err
				}
				sum += spent
			}
			return sum / startsPerRound, nil
		}
	}
	return alternate(s.rounds, loads(filepath.Join(s.source, "clients", "javascript")), loads("@nats-io/transport-node"))
}

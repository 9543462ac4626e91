package scenario

import (
	"bufio"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
)

// stallLogLine matches the log line of a router that got no CPU time for so long that the others may have considered it lost.
var stallLogLine = regexp.MustCompile(`^time=(\S+) .*msg="process was paused.* duration=(\S+)`)

// recovery is how long the effects of a stall may last, while heartbeats resume and the router reclaims its slots.
const recovery = time.Second

// stall is a period in which a router got no CPU time, on the histories' clock.
type stall struct{ from, to time.Duration }

// stalls returns the stalls in the routers' logs. A stall that the scenario has not injected is caused by an overloaded machine.
func (r *Run) stalls() (all []stall, err error) {
	for _, replica := range r.lab.Replicas {
		log, err := os.Open(filepath.Join(r.line.Dir, replica.Name+".log"))
		if err != nil {
			return nil, err
		}
		lines := bufio.NewScanner(log)
		for lines.Scan() {
			m := stallLogLine.FindStringSubmatch(lines.Text())
			if m == nil {
				continue
			}
			at, bad := time.Parse(time.RFC3339Nano, m[1])
			d, worse := time.ParseDuration(m[2])
			if bad == nil && worse == nil {
				woke := r.loadState.At(at)
				all = append(all, stall{woke - d, woke + recovery})
			}
		}
		_ = log.Close()
		if err := lines.Err(); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// during reports whether a moment is in one of the stalls.
func during(all []stall, at int64) bool {
	return slices.ContainsFunc(all, func(s stall) bool { return int64(s.from) <= at && at <= int64(s.to) })
}

// excuse removes the rotation violations that happened during a stall. A router without CPU time behaves like a paused
// one, but the rotation check knows only the injected faults.
func (r *Run) excuse(stalls []stall) {
	kept := r.line.Rotation.First[:0]
	for _, fault := range r.line.Rotation.First {
		if during(stalls, fault.At) {
			r.line.Rotation.PassedOver--
			r.line.Stalled++
			continue
		}
		kept = append(kept, fault)
	}
	r.line.Rotation.First = kept
}

// denied returns the calls outside of stalls that got no_such_procedure although a callee was registered.
func (r *Run) denied(stalls []stall) (all []history.Op) {
	for _, op := range r.loadState.Denied() {
		if !during(stalls, op.Start) && !during(stalls, op.End) {
			all = append(all, op)
		}
	}
	return all
}

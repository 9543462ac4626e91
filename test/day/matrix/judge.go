package matrix

import (
	"fmt"
	"time"
)

// These limits apply to each trial whose long calls set duringHandover.
const (
	declaredWait     = time.Second
	declaredJobPause = 2 * time.Second
)

// Verdict holds the data for checking one cell, either with default settings or with duringHandover declared.
type Verdict struct {
	Cell     Cell
	Declared bool
	// Timed enables the checks of durations and the comparison with the previous release. They need a machine that is not overloaded.
	Timed   bool
	Figures Figures
	// Previous holds the measurements with the previous release for the same seeds. It is nil if they were not taken.
	Previous *Figures
}

// Misses returns a description of each requirement that the cell fails.
func (v Verdict) Misses() []string {
	var misses []string
	check := func(missed bool, format string, args ...any) {
		if missed {
			misses = append(misses, fmt.Sprintf(format, args...))
		}
	}
	f := v.Figures
	// An endless stream must end, except in a failback, which ends no call unless duringHandover allows it.
	check(f.Kept > 0 && (v.Declared || v.Cell.Step != stepFailback), "the endless stream did not end")
	// The fixed limits do not apply if the instance's short calls hang, because duringHandover cannot help then.
	if v.Declared && !v.Cell.traffic().hung {
		trials := time.Duration(f.Trials)
		check(f.Failed > f.Drained, "%d calls failed", f.Failed-f.Drained)
		check(f.Killed > 0, "the instance was killed")
		check(f.Unfinished > 0, "the step did not finish")
		check(f.Misreported > 0, "the endless stream did not end with %s as an executed call", canceled)
		check(v.Timed && f.Wait > trials*declaredWait, "a call waited more than %v", declaredWait)
		check(v.Timed && f.WithoutJob > trials*declaredJobPause, "the job paused for more than %v", declaredJobPause)
		check(v.Timed && f.Lingered > 0, "the instance did not exit with its last call")
		return misses
	}
	check(v.Cell.Traffic == "import" && !v.Cell.stopsRouter() && f.LongFailed > 0, "the import did not finish")
	if v.Timed && v.Previous != nil {
		figure := worse(f, *v.Previous)
		check(figure != "", "worse than the previous release in %s", figure)
	}
	return misses
}

// worse returns the name of the measurement in which f is worse than g, or "". The first measurement in which they differ
// beyond noise decides.
//
// Equal trials vary in how many calls an outage hits, and in the timing of polls and retries. So the noise allowance is a
// quarter of the lower value, plus a constant for each trial. If either side has no failed call, a single failure counts.
func worse(f, g Figures) string {
	trials := float64(f.Trials)
	failedNoise := 2 * trials
	if min(f.Failed, g.Failed) == 0 {
		failedNoise = 0
	}
	for _, figure := range []struct {
		name        string
		f, g, noise float64
	}{
		{"failed calls", float64(f.Failed), float64(g.Failed), failedNoise},
		{"kills", float64(f.Killed), float64(g.Killed), 0},
		{"time without a job", f.WithoutJob.Seconds(), g.WithoutJob.Seconds(), trials},
		{"longest wait", f.Wait.Seconds(), g.Wait.Seconds(), trials},
		{"time until the step is over", f.Took.Seconds(), g.Took.Seconds(), 3 * trials},
	} {
		noise := min(figure.f, figure.g)/4 + figure.noise
		if figure.f > figure.g+noise {
			return figure.name
		}
		if figure.g > figure.f+noise {
			return ""
		}
	}
	return ""
}

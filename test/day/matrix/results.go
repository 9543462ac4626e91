package matrix

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"
)

// Key names a trial. Subject is a release, or the settings with which this source has run.
type Key struct {
	Subject string
	Cell    Cell
	Seed    uint64
}

// Results holds the measurements of each trial.
type Results map[Key]Figures

// Sum returns the sums of a cell over seeds, and whether each seed has a result.
func (r Results) Sum(subject string, c Cell, seeds []uint64) (Figures, bool) {
	var sum Figures
	for _, seed := range seeds {
		sum = sum.plus(r[Key{Subject: subject, Cell: c, Seed: seed}])
	}
	return sum, sum.Trials == len(seeds)
}

const resultsHeading = "release\ttraffic\tstep\tseed\tfailed\tkilled\twithout_job_s\twait_s\ttook_s\tunfinished\n"

// ReadResults reads a file that Write has written.
func ReadResults(path string) (Results, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	r := Results{}
	for line := range strings.Lines(strings.TrimPrefix(string(content), resultsHeading)) {
		var k Key
		var withoutJob, wait, took float64
		f := Figures{Trials: 1}
		_, err := fmt.Sscanln(line, &k.Subject, &k.Cell.Traffic, &k.Cell.Step, &k.Seed, &f.Failed, &f.Killed, &withoutJob, &wait, &took, &f.Unfinished)
		if err != nil {
			return nil, fmt.Errorf("%s: line %q: %w", path, line, err)
		}
		f.WithoutJob = seconds(withoutJob)
		f.Wait = seconds(wait)
		f.Took = seconds(took)
		r[k] = f
	}
	return r, nil
}

func seconds(s float64) time.Duration {
	return time.Duration(s * float64(time.Second)).Round(time.Millisecond)
}

// Write stores the measurements that are compared between releases, with one trial on each line.
func (r Results) Write(path string) error {
	keys := slices.SortedFunc(maps.Keys(r), func(a, b Key) int {
		return cmp.Or(cmp.Compare(a.Cell.String(), b.Cell.String()), cmp.Compare(a.Subject, b.Subject), cmp.Compare(a.Seed, b.Seed))
	})
	var text strings.Builder
	text.WriteString(resultsHeading)
	for _, k := range keys {
		f := r[k]
		fmt.Fprintf(&text, "%s\t%s\t%s\t%d\t%d\t%d\t%.1f\t%.1f\t%.1f\t%d\n", k.Subject, k.Cell.Traffic, k.Cell.Step, k.Seed,
			f.Failed, f.Killed, f.WithoutJob.Seconds(), f.Wait.Seconds(), f.Took.Seconds(), f.Unfinished)
	}
	return os.WriteFile(path, []byte(text.String()), 0o644)
}

package clientcmd

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
)

// benchStats holds the call rate and latencies that "bench" prints for one interval, or for the whole run.
type benchStats struct {
	Seconds float64 `json:"seconds"`
	Calls   uint64  `json:"calls"`
	Rate    float64 `json:"callsPerSecond"`
	P50     float64 `json:"p50ms"`
	P90     float64 `json:"p90ms"`
	P99     float64 `json:"p99ms"`
	P999    float64 `json:"p999ms"`
	Max     float64 `json:"maxms"`
	Failed  uint64  `json:"failed"`
	// Total is true in the final record, which covers the whole run. Errors then maps each error to its number of calls.
	Total  bool              `json:"total,omitempty"`
	Errors map[string]uint64 `json:"errors,omitempty"`
}

// printer prints benchmark statistics in the format that -o selects.
type printer struct {
	cmd    *cobra.Command
	output format
}

const benchLine = "%8s  %10s  %9s  %9s  %9s  %9s  %9s  %8s\n"

func (p *printer) head() {
	if !p.output.isStructured() {
		fmt.Fprintf(p.cmd.OutOrStdout(), benchLine, "time", "calls/s", "p50", "p90", "p99", "p99.9", "max", "failed")
	}
}

// line prints the statistics of one interval. at is the time since the benchmark started.
func (p *printer) line(f *benchStats, at time.Duration) { p.print(f, at.Round(time.Second).String()) }

func (p *printer) print(f *benchStats, at string) {
	if p.output.isStructured() {
		_ = p.output.print(p.cmd.OutOrStdout(), f)
		return
	}
	fmt.Fprintf(p.cmd.OutOrStdout(), benchLine, at, fmt.Sprintf("%.0f", f.Rate), millis(f.P50), millis(f.P90), millis(f.P99), millis(f.P999), millis(f.Max), fmt.Sprint(f.Failed))
}

// total prints the statistics of the whole run. It returns an error if any call failed.
func (p *printer) total(f *benchStats) error {
	p.print(f, "all")
	if !p.output.isStructured() {
		fmt.Fprintf(p.cmd.OutOrStdout(), "\n%d calls in %.1f s, %d failed\n", f.Calls+f.Failed, f.Seconds, f.Failed)
	}
	if f.Failed == 0 {
		return nil
	}
	for _, reason := range slices.Sorted(maps.Keys(f.Errors)) {
		fmt.Fprintf(p.cmd.ErrOrStderr(), "%d calls ended in %s\n", f.Errors[reason], sanitize(reason))
	}
	return &callsFailedError{f.Failed, f.Calls + f.Failed}
}

func millis(ms float64) string {
	switch {
	case ms < 1:
		return fmt.Sprintf("%.0f µs", 1000*ms)
	case ms < 100:
		return fmt.Sprintf("%.1f ms", ms)
	}
	return fmt.Sprintf("%.0f ms", ms)
}

// BenchRelay reads the output of a remote "bench -o json", and prints it in the local command's output format.
type BenchRelay struct {
	p     printer
	since time.Duration
	begun bool
	ended bool
	err   error
}

// NewBenchRelay returns a BenchRelay that writes to the output streams of cmd. output is the value of -o.
func NewBenchRelay(cmd *cobra.Command, output string) *BenchRelay {
	return &BenchRelay{p: printer{cmd: cmd, output: format(output)}}
}

// Line processes one line of the remote benchmark's output. A line that is not a statistics record is copied to standard
// error.
func (r *BenchRelay) Line(line string) {
	var f benchStats
	if json.Unmarshal([]byte(line), &f) != nil || f.Seconds <= 0 {
		fmt.Fprintln(r.p.cmd.ErrOrStderr(), sanitize(line))
		return
	}
	if !r.begun {
		r.begun = true
		r.p.head()
	}
	if f.Total {
		r.ended, r.err = true, r.p.total(&f)
		return
	}
	r.since += time.Duration(f.Seconds * float64(time.Second))
	r.p.line(&f, r.since)
}

// Ended reports whether the benchmark's final record has arrived. The error is non-nil if that record includes failed calls.
func (r *BenchRelay) Ended() (bool, error) { return r.ended, r.err }

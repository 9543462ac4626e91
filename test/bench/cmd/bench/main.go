// Command bench compares wamp-router with the nexus router and with nats-server. One load generator makes the same
// calls to each server in turn. See `make bench`.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/contest"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/relay"
)

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// run runs the benchmark, or one of the helper processes that the benchmark starts.
func run(args []string, out io.Writer) error {
	if len(args) == 2 {
		switch args[0] {
		case "relay":
			return relay.Serve(args[1])
		case "proxy":
			return contest.ServeProxy(args[1])
		case "generate":
			return report(args[1], out, load.Run)
		case "library":
			return report(args[1], out, load.RunLibrary)
		case "idle":
			return report(args[1], out, load.Idle)
		case "fleet":
			return report(args[1], out, load.Fleet)
		case "neighbor":
			return report(args[1], out, load.Neighbor)
		}
	}
	return runBenchmark(args, out)
}

// report decodes a JSON specification, passes it to do, and writes the resulting measurements as JSON.
func report[S, R any](text string, out io.Writer, do func(S) (R, error)) error {
	var spec S
	if err := json.Unmarshal([]byte(text), &spec); err != nil {
		return err
	}
	result, err := do(spec)
	if err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(result)
}

func runBenchmark(args []string, out io.Writer) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cfg := contest.Config{Out: out}
	f := flag.NewFlagSet("bench", flag.ContinueOnError)
	f.IntVar(&cfg.Rounds, "rounds", 3, "how often everybody has a turn")
	f.DurationVar(&cfg.Duration, "duration", 2*time.Second, "how long a turn is measured")
	f.DurationVar(&cfg.Warmup, "warmup", 300*time.Millisecond, "how long it runs before that")
	f.StringVar(&cfg.Bin, "bin", filepath.Dir(self), "folder with wamp-router, nexus-router and nats-server")
	f.StringVar(&cfg.Policy, "policy", "random", "invocation policy; a queue group of NATS is always random")
	f.StringVar(&cfg.Profile, "profile", "", "folder to write CPU profiles of wamp-router to")
	f.StringVar(&cfg.Baseline, "baseline", "", "folder with another build of wamp-router to compare with")
	f.BoolVar(&cfg.Summary, "summary", false, "measure only what the table of docs/performance.md has")
	f.StringVar(&cfg.Chart, "chart", filepath.Join(filepath.Dir(self), "performance.svg"), "file for the chart of that table")
	f.IntVar(&cfg.Idle, "idle", 10000, "idle WebSocket sessions in the work idle")
	f.IntVar(&cfg.Devices, "devices", 10000, "devices in the work fleet")
	f.DurationVar(&cfg.LinkTimeout, "link-timeout", v1alpha1.DefaultLinkTimeout, "linkTimeout of wamp-router")
	only := f.String("only", "", "regular expression: works to do, for example '8x16 16 B|steady|idle|rest|fleet|million|join|clients|overload|neighbors'")
	entries := f.String("entries", "", "regular expression: who takes part, for example 'wamp-router|nats'")
	if err := f.Parse(args); err != nil {
		return err
	}
	if f.NArg() > 0 {
		return fmt.Errorf("unexpected %q: flags are listed by -help", f.Args())
	}
	if cfg.Rounds < 1 {
		return fmt.Errorf("-rounds %d: write at least 1", cfg.Rounds)
	}
	if cfg.Only, err = regexp.Compile(*only); err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	if cfg.Entries, err = regexp.Compile(*entries); err != nil {
		return fmt.Errorf("-entries: %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	fmt.Fprintf(out, "%d processors, %s, %d rounds of %v; medians of the rounds\n", runtime.NumCPU(), runtime.Version(), cfg.Rounds, cfg.Duration)
	return contest.Run(ctx, cfg)
}

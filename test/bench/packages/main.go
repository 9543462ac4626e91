// Packages compares the CPU time of the client packages with that of NATS's clients. See `make bench-clients`.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"
)

// config holds the flags.
type config struct {
	only     *regexp.Regexp
	rounds   int
	duration time.Duration
	bin      string
	source   string
	programs string
	python   string
	tls      bool
}

func main() {
	if err := run(os.Args[1:], os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "packages:", err)
		os.Exit(1)
	}
}

// run runs the benchmark, or one of the Go programs that it measures.
func run(args []string, out io.Writer) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	if len(args) == 2 {
		switch args[0] {
		case "worker":
			return work(ctx, args[1], os.Stdin, out)
		case "nats-lines":
			return publishLines(args[1], os.Stdin)
		}
	}
	cfg, err := parseFlags(args)
	if err != nil {
		return err
	}
	return printTable(ctx, out, cfg)
}

func parseFlags(args []string) (config, error) {
	var cfg config
	self, err := os.Executable()
	if err != nil {
		return cfg, err
	}
	f := flag.NewFlagSet("packages", flag.ContinueOnError)
	only := f.String("only", "", "regular expression for the rows' names, for example '^Node.js.*event'")
	f.IntVar(&cfg.rounds, "rounds", 5, "how often each side of a row is measured; the median counts")
	f.DurationVar(&cfg.duration, "duration", 250*time.Millisecond, "CPU time of one measurement")
	f.StringVar(&cfg.bin, "bin", filepath.Dir(self), "folder with wamp-router, wamp and nats-server")
	f.StringVar(&cfg.source, "source", ".", "checkout whose Python and JavaScript packages are measured")
	f.StringVar(&cfg.programs, "programs", "test/bench/packages", "folder with worker.py and worker.js")
	f.StringVar(&cfg.python, "python", "python3", "Python with Autobahn and pydantic")
	f.BoolVar(&cfg.tls, "tls", false, "connect with TLS")
	if err := f.Parse(args); err != nil {
		return cfg, err
	}
	if f.NArg() > 0 {
		return cfg, fmt.Errorf("unexpected %q: flags are listed by -help", f.Args())
	}
	if cfg.rounds < 1 || cfg.duration <= 0 {
		return cfg, fmt.Errorf("-rounds %d and -duration %v must be positive", cfg.rounds, cfg.duration)
	}
	if cfg.only, err = regexp.Compile(*only); err != nil {
		return cfg, fmt.Errorf("-only: %w", err)
	}
	cfg.source, err = filepath.Abs(cfg.source)
	return cfg, err
}

// printTable measures the selected rows, and prints each as soon as it is known. A row that fails does not stop the others.
func printTable(ctx context.Context, out io.Writer, cfg config) error {
	selected := slices.DeleteFunc(allRows(), func(r row) bool { return !cfg.only.MatchString(r.String()) })
	if len(selected) == 0 {
		return fmt.Errorf("-only %q matches no row", cfg.only)
	}
	if slices.ContainsFunc(selected, row.needsPython) && exec.CommandContext(ctx, cfg.python, "-c", "import nats").Run() != nil {
		fmt.Fprintf(out, "The rows of Python are skipped: %s cannot import nats-py. Install it, or add its folder to PYTHONPATH.\n\n", cfg.python)
		selected = slices.DeleteFunc(selected, row.needsPython)
	}
	dir, err := os.MkdirTemp("", "bench-packages")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	s, err := startServers(ctx, cfg, dir)
	if err != nil {
		return err
	}
	defer s.stop()

	fmt.Fprintf(out, "CPU time of sender and receiver for one call, event or item; medians of %d rounds of %v.\n\n", cfg.rounds, cfg.duration)
	fmt.Fprintln(out, "| client | work | ours | NATS's client | ratio | range of the ratio |")
	fmt.Fprintln(out, "|---|---|---|---|---|---|")
	var failures []error
	for _, r := range selected {
		times, err := s.compare(ctx, r)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			failures = append(failures, fmt.Errorf("%v: %w", r, err))
			continue
		}
		fmt.Fprintf(out, "| %s | %s | %v |\n", r.client, r.work(), times)
	}
	return errors.Join(failures...)
}

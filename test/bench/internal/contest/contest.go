package contest

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
)

// Config holds the settings of a benchmark run.
type Config struct {
	Bin              string // directory with the server executables
	Rounds           int
	Warmup, Duration time.Duration
	Only             *regexp.Regexp // selects the workloads by name
	Entries          *regexp.Regexp
	Policy           string
	Profile          string        // folder for CPU profiles of wamp-router, if any
	Baseline         string        // directory with another build of wamp-router to compare with, if any
	Summary          bool          // measure only the workloads and servers that the summary table shows
	Chart            string        // file for the chart of the summary, if any
	Idle             int           // number of sessions in the idle workload
	Devices          int           // number of devices in the fleet workload
	LinkTimeout      time.Duration // the linkTimeout setting of wamp-router
	Out              io.Writer

	current  Work   // the workload that is being measured
	busyLoad string // the background load while the neighbors workload runs, or ""
}

// Results are the reports of all rounds; Idle, Rest, Fleet and Clients are nil when they were not
// asked for.
type Results struct {
	Works   map[Work]map[Entry][]*load.Report
	Idle    map[idleConfig]*load.IdleReport
	Rest    restResults
	Fleet   fleetResults
	Clients map[Work]map[string][]*load.Report // reports by workload and client library
}

// Run runs the selected workloads, prints a table for each, and reports whether the performance targets are met.
func Run(ctx context.Context, cfg Config) error {
	results := Results{Works: map[Work]map[Entry][]*load.Report{}}
	for _, listed := range Works {
		w := listed.Work
		if !cfg.Only.MatchString(w.String()) || cfg.Summary && !listed.summary {
			continue
		}
		reports, err := cfg.work(ctx, w)
		if err != nil {
			return fmt.Errorf("%v: %w", w, err)
		}
		results.Works[w] = reports
		printTable(cfg.Out, w, reports)
	}
	if err := cfg.summarize(results); err != nil {
		return err
	}
	if cfg.Summary {
		printAims(cfg.Out, results)
		return nil
	}
	if err := cfg.steady(ctx); err != nil {
		return err
	}
	if cfg.Only.MatchString("idle") {
		var err error
		if results.Idle, err = cfg.idle(ctx); err != nil {
			return fmt.Errorf("idle: %w", err)
		}
	}
	if cfg.Only.MatchString("rest") {
		var err error
		if results.Rest, err = cfg.rest(ctx); err != nil {
			return fmt.Errorf("rest: %w", err)
		}
	}
	if cfg.Only.MatchString("fleet") {
		var err error
		if results.Fleet, err = cfg.fleet(ctx); err != nil {
			return fmt.Errorf("fleet: %w", err)
		}
	}
	// The million workload runs only if it is selected explicitly, because it needs 5 GiB of memory.
	if cfg.Only.String() != "" && cfg.Only.MatchString("million") {
		if err := cfg.million(ctx); err != nil {
			return fmt.Errorf("million: %w", err)
		}
	}
	if err := cfg.joins(ctx); err != nil {
		return err
	}
	if cfg.Only.MatchString("clients") {
		var err error
		if results.Clients, err = cfg.clients(ctx); err != nil {
			return fmt.Errorf("clients: %w", err)
		}
	}
	if cfg.Only.MatchString("overload") {
		if err := cfg.overload(ctx); err != nil {
			return fmt.Errorf("overload: %w", err)
		}
	}
	if cfg.Only.MatchString("neighbors") {
		if err := cfg.neighbors(ctx); err != nil {
			return fmt.Errorf("neighbors: %w", err)
		}
	}
	if cfg.Only.MatchString("streams") {
		if err := cfg.streams(ctx); err != nil {
			return fmt.Errorf("streams: %w", err)
		}
	}
	if cfg.Only.MatchString("http") {
		if err := cfg.http(ctx); err != nil {
			return fmt.Errorf("http: %w", err)
		}
	}
	printAims(cfg.Out, results)
	return nil
}

// work starts all servers, and runs the workload on each of them once per round.
func (cfg Config) work(ctx context.Context, w Work) (map[Entry][]*load.Report, error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	cfg.Policy = cmp.Or(w.Policy, cfg.Policy)
	cfg.current = w
	type group struct {
		server   string
		replicas int
	}
	sets := map[group]*serverSet{}
	reports := map[Entry][]*load.Report{}
	for round := range cfg.Rounds {
		for _, e := range w.entries() {
			if !cfg.Entries.MatchString(e.String()) || e.Server == Baseline && cfg.Baseline == "" || cfg.Summary && !inSummary(w, e) {
				continue
			}
			g := group{e.Server, e.Replicas}
			if sets[g] == nil {
				if sets[g], err = cfg.start(ctx, e.Server, dir, e.Replicas); err != nil {
					return nil, err
				}
				defer sets[g].stop()
			}
			profile := ""
			if cfg.Profile != "" && e.Server == Ours && round == 0 {
				profile = cfg.Profile
			}
			report, err := cfg.round(ctx, w, e, sets[g], profile)
			if err != nil {
				return nil, fmt.Errorf("%v: %w", e, err)
			}
			reports[e] = append(reports[e], report)
		}
	}
	return reports, nil
}

func (cfg Config) round(ctx context.Context, w Work, e Entry, s *serverSet, profile string) (*load.Report, error) {
	addresses := s.address[e.Protocol]
	spec := load.Spec{
		Protocol: e.Protocol, Policy: cfg.Policy,
		CallerAddress: addresses[0], CalleeAddress: addresses[len(addresses)-1],
		Callers: w.Callers, InFlight: w.InFlight, Callees: w.Callees, Size: w.Size, Records: w.Records, Chinese: w.Chinese,
		Events: w.Events, Rate: w.Rate, Bulk: w.Bulk, Warmup: cfg.Warmup, Duration: cfg.Duration, Servers: s.pids,
	}
	if e.Server == NATS {
		spec.Callees = w.activeCallees(cfg.Policy)
	}
	if e.Replicas > 2 {
		spec.Spread = addresses
	}
	if profile != "" {
		for i, admin := range s.admin {
			name := fmt.Sprintf("%v-%v-replica-%d.pprof", w, e, i)
			file, err := os.Create(filepath.Join(profile, regexp.MustCompile(`[^\w.]+`).ReplaceAllString(name, "-")))
			if err != nil {
				return nil, err
			}
			fetched := make(chan error, 1)
			go func() {
				fetched <- get(fmt.Sprintf("http://%s/debug/pprof/profile?seconds=%.0f", admin, (cfg.Warmup+cfg.Duration).Seconds()), file)
			}()
			defer func() {
				if err := <-fetched; err != nil {
					fmt.Fprintln(os.Stderr, "no profile:", err)
				}
				_ = file.Close()
			}()
		}
	}
	report := &load.Report{}
	if err := generate(ctx, spec, report, "generate"); err != nil {
		return nil, err
	}
	if want := w.activeCallees(cfg.Policy); !w.Events && e.Server != Relay && report.ActiveCallees != want {
		fmt.Fprintf(cfg.Out, "%v, %v: %d callees got calls instead of %d, so this round is not comparable\n", w, e, report.ActiveCallees, want)
	}
	return report, nil
}

// generate runs the load generator in a separate process, and reads its report.
func generate(ctx context.Context, spec, report any, kind string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	var out, said bytes.Buffer
	cmd := exec.CommandContext(ctx, self, kind, string(text))
	cmd.Stdout, cmd.Stderr = &out, &said
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the load generator: %w: %s", err, bytes.TrimSpace(said.Bytes()))
	}
	return json.Unmarshal(out.Bytes(), report)
}

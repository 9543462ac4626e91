package clientcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/loadgen"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// minRate and maxRate bound --rate, in calls a second.
const minRate, maxRate = 0.001, 1e6

// bench holds the flags and the load generator of the "bench" command.
type bench struct {
	callers, callees, inFlight, size int
	duration, every                  time.Duration
	rate                             float64

	uri       string // registered by the benchmark's own callees
	procedure string
	args      []any
	load      loadgen.Generator
}

func benchCommand(t *commandEnv, name string) *cobra.Command {
	b := &bench{}
	cmd := &cobra.Command{
		Use:   "bench [PROCEDURE [ARGUMENT…]]",
		Short: "Measure how many calls a cluster answers, how fast, and how many fail",
		Long: `Calls a procedure all the time and prints a line each second: calls a second, latencies at the
50th, 90th, 99th and 99.9th percentile, the longest, and how many calls have failed. Without a
procedure it registers one of its own with --callees callees. It ends with code 1 when a call
failed.

Each caller waits for an answer before its next call, which cannot overload a pool. With --rate,
calls arrive at that rate whatever the answers do, and a given --timeout applies to each call.

Start it with --duration 0 before a rolling update to see what clients notice of that.`,
		Example: `  ` + name + ` bench
  ` + name + ` bench --callers 8 --in-flight 16 --duration 1m
  ` + name + ` bench com.example.add 2 3 --duration 0
  ` + name + ` bench com.example.resize --rate 200 --callers 9`,
		Args: func(cmd *cobra.Command, _ []string) error {
			inRange := b.rate >= minRate && b.rate <= maxRate
			if b.rate != 0 && !inRange {
				return fmt.Errorf("--rate must be between %g and %.0f calls a second", minRate, maxRate)
			}
			if b.rate != 0 && cmd.Flags().Changed("in-flight") {
				return errors.New("--rate and --in-flight cannot be combined")
			}
			if b.callers < 1 || b.inFlight < 1 || b.callees < 1 || b.size < 0 || b.every <= 0 {
				return errors.New("--callers, --callees, --in-flight and --every are at least 1, and --size is not negative")
			}
			return nil
		},
		ValidArgsFunction: t.completeProcedures,
		RunE: func(cmd *cobra.Command, args []string) error {
			b.args = []any{strings.Repeat("x", b.size)}
			if len(args) > 0 {
				b.procedure, b.args = args[0], nil
				for _, a := range args[1:] {
					v, err := parseArgument(a)
					if err != nil {
						return err
					}
					b.args = append(b.args, v)
				}
			}
			return b.run(t, cmd)
		},
	}
	f := cmd.Flags()
	f.IntVar(&b.callers, "callers", 1, "connections that call")
	f.IntVar(&b.inFlight, "in-flight", 1, "calls in flight for each caller")
	f.Float64Var(&b.rate, "rate", 0, "calls a second of all callers together, sent without waiting for answers")
	f.IntVar(&b.callees, "callees", 1, "connections that answer, without PROCEDURE")
	f.StringVar(&b.uri, "uri", "", "URI that the callees register, without PROCEDURE (default com.wamp-bench.SESSION)")
	f.IntVar(&b.size, "size", 16, "bytes of the argument, without PROCEDURE")
	f.DurationVar(&b.duration, "duration", 10*time.Second, "how long to measure; 0: until it is interrupted")
	f.DurationVar(&b.every, "every", time.Second, "how often to print a line")
	t.timeoutFlag(cmd)
	return cmd
}

func echo(_ context.Context, call *client.Invocation) (any, error) { return call, nil }

func (b *bench) run(t *commandEnv, cmd *cobra.Command) error {
	if b.procedure == "" {
		for range b.callees {
			c, err := t.connectLongLived(cmd)
			if err != nil {
				return err
			}
			defer c.Close()
			if b.uri == "" {
				b.uri = fmt.Sprintf("com.wamp-bench.%d", c.Session().ID)
			}
			b.procedure = b.uri
			ctx, cancel := t.withTimeout(cmd)
			_, err = c.Register(ctx, b.procedure, echo, client.Options{"invoke": "roundrobin"})
			cancel()
			if err != nil {
				return err
			}
		}
	}
	var callers []*client.Client
	for range b.callers {
		c, err := t.connectLongLived(cmd)
		if err != nil {
			return err
		}
		defer c.Close()
		callers = append(callers, c)
	}
	ctx, stop := context.WithCancel(cmd.Context())
	defer stop()
	if b.duration > 0 {
		ctx, stop = context.WithTimeout(cmd.Context(), b.duration)
		defer stop()
	}
	began := time.Now()
	b.start(t, cmd, callers)
	// Stop the load as soon as ctx is done, not after b.report returns: report can block on writing its output.
	stopped := make(chan struct{})
	context.AfterFunc(ctx, func() {
		b.load.Stop()
		close(stopped)
	})
	b.report(t, cmd, ctx)
	<-stopped
	f := b.stats(b.load.Latencies(), time.Since(began))
	f.Total, f.Errors = true, b.load.Failures()
	return (&printer{cmd: cmd, output: t.output}).total(&f)
}

// start starts the load: a fixed number of calls in flight for each caller or, with --rate, calls at a fixed rate.
func (b *bench) start(t *commandEnv, cmd *cobra.Command, callers []*client.Client) {
	if b.rate == 0 {
		for _, c := range callers {
			for range b.inFlight {
				b.load.Call(c, nil, b.procedure, b.args...)
			}
		}
		return
	}
	// Send --timeout only if the user set it: its default must not override the procedure's declared timeout.
	if cmd.Flags().Changed("timeout") {
		b.args = append(b.args, client.Options{"timeout": t.timeout})
	}
	b.load.CallAtRate(b.rate, func(n int) error {
		_, err := callers[n%len(callers)].Call(context.Background(), b.procedure, b.args...)
		return err
	})
}

// report prints a line of statistics at the interval b.every, until ctx is done.
func (b *bench) report(t *commandEnv, cmd *cobra.Command, ctx context.Context) {
	p := printer{cmd: cmd, output: t.output}
	p.head()
	tick := time.NewTicker(b.every)
	defer tick.Stop()
	began := time.Now()
	last, before := began, new(loadgen.Histogram)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		now, counts := time.Now(), b.load.Latencies()
		f := b.stats(counts.Since(before), now.Sub(last))
		last, before = now, counts
		p.line(&f, now.Sub(began))
	}
}

// stats returns the rate and latencies of the calls in h, which were made during d. The count of failures covers the whole
// run.
func (b *bench) stats(h *loadgen.Histogram, d time.Duration) benchStats {
	ms := func(q float64) float64 { return float64(h.Quantile(q).Microseconds()) / 1000 }
	f := benchStats{
		Seconds: d.Seconds(), Calls: h.Count, Rate: float64(h.Count) / d.Seconds(),
		P50: ms(0.5), P90: ms(0.9), P99: ms(0.99), P999: ms(0.999), Max: ms(1),
	}
	for _, n := range b.load.Failures() {
		f.Failed += n
	}
	return f
}

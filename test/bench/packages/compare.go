package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/process"
)

const (
	// rowTimeout ends a row whose worker waits for a message that never arrives.
	rowTimeout = 3 * time.Minute
	// nodeWarmup is the CPU time after which Node.js has compiled the busy functions.
	nodeWarmup = 1500 * time.Millisecond
)

// A task is a worker's only argument, in JSON. A worker is one process with two connections, a sender's and a receiver's. It
// checks that the payload comes back unchanged. Then it reads counts from its input, one a line. For each count, it does that
// many calls, events or stream items, and prints a line.
type task struct {
	NATS     bool   `json:"nats"`
	Address  string `json:"address"`
	CAFile   string `json:"caFile"`
	Source   string `json:"source"`
	Name     string `json:"name"` // of the procedure, topic or subject
	Kind     string `json:"kind"`
	InFlight int    `json:"inFlight"` // calls in flight, or events in a burst; each count is a multiple of it
	File     string `json:"file"`     // holds the payload
	Bytes    bool   `json:"bytes"`    // the file holds the bytes to send, and not JSON
	Typed    bool   `json:"typed"`
}

// A measurement returns the CPU time of one unit of a row's work.
type measurement func() (time.Duration, error)

// comparison holds the CPU times of the rounds, in seconds.
type comparison struct{ ours, peer []float64 }

// compare measures both sides of a row. They take turns, so that a change in the machine's speed affects both.
func (s *servers) compare(ctx context.Context, r row) (comparison, error) {
	ctx, cancel := context.WithTimeout(ctx, rowTimeout)
	defer cancel()
	switch r.kind {
	case lines:
		return s.compareLines(ctx)
	case loading:
		return s.compareLoading(ctx)
	}
	var sides []measurement
	for _, nats := range []bool{false, true} {
		w, err := s.startWorker(ctx, r, nats)
		if err != nil {
			return comparison{}, err
		}
		defer w.stop()
		warmup := s.duration
		if r.client == node {
			warmup = nodeWarmup
		}
		if err := w.warmUp(warmup, s.duration); err != nil {
			return comparison{}, err
		}
		sides = append(sides, w.measure)
	}
	return alternate(s.rounds, sides[0], sides[1])
}

// runToEnd runs a command, and returns its CPU time.
func runToEnd(cmd *exec.Cmd) (time.Duration, error) {
	if output, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("%s: %w; it printed:\n%s", cmd.Path, err, output)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), nil
}

func alternate(rounds int, ours, peer measurement) (comparison, error) {
	var c comparison
	for range rounds {
		own, err := ours()
		if err != nil {
			return c, err
		}
		other, err := peer()
		if err != nil {
			return c, err
		}
		c.ours = append(c.ours, own.Seconds())
		c.peer = append(c.peer, other.Seconds())
	}
	return c, nil
}

// String returns the table's cells. The ratio is the median of the rounds' ratios.
func (c comparison) String() string {
	ratios := make([]float64, len(c.ours))
	for i := range ratios {
		ratios[i] = c.ours[i] / c.peer[i]
	}
	return fmt.Sprintf("%s | %s | %.2f | %.2f to %.2f",
		span(median(c.ours)), span(median(c.peer)), median(ratios), slices.Min(ratios), slices.Max(ratios))
}

func median(values []float64) float64 {
	values = slices.Sorted(slices.Values(values))
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}

func span(seconds float64) string {
	if seconds >= 1 {
		return fmt.Sprintf("%.2f s", seconds)
	}
	if seconds >= 1e-3 {
		return fmt.Sprintf("%.1f ms", seconds*1e3)
	}
	return fmt.Sprintf("%.1f µs", seconds*1e6)
}

// worker is the running process of a task.
type worker struct {
	*testproc.Process
	output *bufio.Scanner
	log    bytes.Buffer
	step   int // each count is a multiple of it
	count  int // of one measurement
}

func (s *servers) startWorker(ctx context.Context, r row, nats bool) (*worker, error) {
	t := task{
		NATS:     nats,
		Address:  s.wampAddress,
		CAFile:   s.caFile,
		Source:   s.source,
		Name:     "bench.p" + strings.ToLower(rand.Text()[:8]),
		Kind:     r.kind,
		InFlight: r.inFlight,
		File:     filepath.Join(s.dir, r.payload),
		Bytes:    r.payload == largeBytes,
		Typed:    r.client == typedPython,
	}
	if nats {
		t.Address = s.natsAddress
	}
	payload, err := payloadFile(r.payload)
	if err != nil {
		return nil, err
	}
	if err := os.WriteFile(t.File, payload, 0o600); err != nil {
		return nil, err
	}
	argument, err := json.Marshal(t)
	if err != nil {
		return nil, err
	}
	command := []string{os.Args[0], "worker"}
	if r.needsPython() {
		command = []string{s.python, "-B", filepath.Join(s.programs, "worker.py")}
	} else if r.client == node {
		command = []string{"node", filepath.Join(s.programs, "worker.js")}
	}
	w := &worker{step: r.inFlight, count: r.inFlight}
	cmd := exec.CommandContext(ctx, command[0], append(command[1:], string(argument))...)
	pythonPath := append([]string{filepath.Join(s.source, "clients", "python")}, filepath.SplitList(os.Getenv("PYTHONPATH"))...)
	cmd.Env = append(s.clientEnv(), "WAMP_SERIALIZER="+r.serializer, "PYTHONPATH="+strings.Join(pythonPath, string(os.PathListSeparator)))
	cmd.Stderr = &w.log
	if w.Process, err = testproc.Start(cmd, testproc.Options{Input: true, Output: true}); err != nil {
		return nil, err
	}
	w.output = bufio.NewScanner(w.Output)
	return w, nil
}

// clientEnv returns the environment of a program that connects to the router.
func (s *servers) clientEnv() []string {
	return append(os.Environ(), "WAMP_ADDRESS="+s.wampAddress, "WAMP_REALM="+realm, "WAMP_CA_FILE="+s.caFile)
}

// warmUp runs the worker for the given CPU time, and finds the count that takes about duration.
func (w *worker) warmUp(warmup, duration time.Duration) error {
	if _, err := w.measure(); err != nil { // This one includes the start of the process.
		return err
	}
	for began := process.CPU(w.Pid); process.CPU(w.Pid)-began < warmup; {
		each, err := w.measure()
		if err != nil {
			return err
		}
		w.count = max(1, int(duration/max(each, 1))/w.step) * w.step
	}
	return nil
}

func (w *worker) measure() (time.Duration, error) {
	before := process.CPU(w.Pid)
	if _, err := fmt.Fprintln(w.Input, w.count); err != nil || !w.output.Scan() {
		w.stop()
		return 0, fmt.Errorf("%s ended (%v); it logged:\n%s", w.Cmd.Path, w.Cmd.ProcessState, &w.log)
	}
	return (process.CPU(w.Pid) - before) / time.Duration(w.count), nil
}

// stop ends the process, unless it has exited already.
func (w *worker) stop() { _ = w.Kill() }

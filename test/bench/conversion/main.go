// Conversion measures how long package wamp and other Go libraries take to convert payloads between JSON, MessagePack and
// CBOR. It prints the table of test/bench/README.md.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// config holds the flags.
type config struct {
	size     int
	only     string // the payloads' names must contain it
	rounds   int
	duration time.Duration
	details  io.Writer // receives the time of each converter
}

func main() {
	cfg := config{details: io.Discard}
	flag.IntVar(&cfg.size, "size", 1_000_000, "bytes of each payload in JSON")
	flag.IntVar(&cfg.rounds, "rounds", 5, "how often each converter is measured; the median counts")
	flag.DurationVar(&cfg.duration, "duration", 80*time.Millisecond, "CPU time of one measurement")
	flag.StringVar(&cfg.only, "only", "", "measure only the payloads whose name contains this text")
	verbose := flag.Bool("v", false, "print the time of each library to stderr")
	flag.Parse()
	if *verbose {
		cfg.details = os.Stderr
	}
	if err := run(os.Stdout, cfg); err != nil {
		fmt.Fprintln(os.Stderr, "conversion:", err)
		os.Exit(1)
	}
}

// run prints a row for each payload, with a cell for each direction.
func run(out io.Writer, cfg config) error {
	if cfg.size < 1 || cfg.rounds < 1 || cfg.duration <= 0 {
		return fmt.Errorf("-size %d, -rounds %d and -duration %v must all be positive", cfg.size, cfg.rounds, cfg.duration)
	}
	payloads, err := newPayloads(cfg.size)
	if err != nil {
		return err
	}
	fmt.Fprint(out, "| payload |")
	for _, d := range directions {
		fmt.Fprintf(out, " %v |", d)
	}
	fmt.Fprintf(out, "\n|%s\n", strings.Repeat("---|", 1+len(directions)))
	for _, p := range payloads {
		if !strings.Contains(p.name, cfg.only) {
			continue
		}
		var row strings.Builder
		row.WriteString("| " + p.name + " |")
		for _, d := range directions {
			own, best, err := compare(p, d, cfg)
			if err != nil {
				return fmt.Errorf("%s, %v: %w", p.name, d, err)
			}
			fmt.Fprintf(&row, " %.1f ms (%.2f) |", 1000*own.Seconds(), own.Seconds()/best.Seconds())
		}
		fmt.Fprintln(out, row.String())
	}
	return nil
}

// compare returns the CPU time of one conversion with package wamp, and with the fastest libraries. The converters take
// turns, so that a change in the machine's speed affects all of them.
func compare(p payload, d direction, cfg config) (own, best time.Duration, err error) {
	libraries, err := libraryConverters(d)
	if err != nil {
		return 0, 0, err
	}
	converters := append([]converter{routerConverter(d)}, libraries...)
	for _, c := range converters {
		if err := verify(c, p, d); err != nil {
			return 0, 0, fmt.Errorf("%s: %w", c.name, err)
		}
	}
	times := make([][]time.Duration, len(converters))
	for range cfg.rounds {
		for i, c := range converters {
			spent, err := measure(c, p.encoded[d.from], cfg.duration)
			if err != nil {
				return 0, 0, fmt.Errorf("%s: %w", c.name, err)
			}
			times[i] = append(times[i], spent)
		}
	}
	medians := make([]time.Duration, len(converters))
	for i, c := range converters {
		slices.Sort(times[i])
		medians[i] = times[i][cfg.rounds/2]
		fmt.Fprintf(cfg.details, "%s\t%v\t%s\t%d µs\n", p.name, d, c.name, medians[i].Microseconds())
	}
	return medians[0], slices.Min(medians[1:]), nil
}

// verify checks that a converter keeps the payload's values. It allows for two habits of the libraries: they read each
// number of JSON as a double, and write binary data into JSON without the NUL before it.
func verify(c converter, p payload, d direction) error {
	converted, err := c.convert(p.encoded[d.from])
	if err != nil {
		return err
	}
	back, err := wamp.Payload{Format: d.to, Args: converted}.In(wamp.JSON)
	if err != nil {
		return err
	}
	var values [2]any
	for i, args := range [][]byte{back.Args, p.encoded[wamp.JSON]} {
		if err := json.Unmarshal(bytes.ReplaceAll(args, []byte(`\u0000`), nil), &values[i]); err != nil {
			return err
		}
	}
	if !reflect.DeepEqual(values[0], values[1]) {
		return fmt.Errorf("the result is %.80q in JSON, want %.80q", back.Args, p.encoded[wamp.JSON])
	}
	return nil
}

// measure repeats a conversion until the process has used the given CPU time, and returns the time for one. That includes
// the garbage collections meanwhile.
func measure(c converter, args []byte, duration time.Duration) (time.Duration, error) {
	runtime.GC() // Collect the previous converter's garbage, so that it does not count here.
	start, err := cpuTime()
	if err != nil {
		return 0, err
	}
	for count := time.Duration(1); ; count++ {
		if _, err := c.convert(args); err != nil {
			return 0, err
		}
		now, err := cpuTime()
		if err != nil {
			return 0, err
		}
		if now-start >= duration {
			return (now - start) / count, nil
		}
	}
}

func cpuTime() (time.Duration, error) {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_PROCESS_CPUTIME_ID, &t); err != nil {
		return 0, fmt.Errorf("reading the CPU time: %w", err)
	}
	return time.Duration(t.Nano()), nil
}

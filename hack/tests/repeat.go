package main

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// A test that takes longer than slowTest runs at most slowCount times.
	slowTest  = 3 * time.Second
	slowCount = 3
	// batchSize is the largest number of tests in one go command. It bounds how long a command outlasts the time limit.
	batchSize = 12
	// workers is the number of packages that are tested at once. As in make test, it exceeds the cores of a small machine.
	workers = 3
)

func repeatCommand(args []string) error {
	flags := flag.NewFlagSet("repeat", flag.ExitOnError)
	since := flags.String("since", "", "commit of the previous release (required)")
	count := flags.Int("count", 30, "how often each test runs")
	within := flags.Duration("within", 0, "start no further run after this time; 0 means no limit")
	seed := flags.Uint64("seed", 1, "seed for the order of the changed tests")
	pattern := flags.String("run", "", "repeat only tests whose names match this expression")
	exclude := flags.String("exclude", "", "directories, with commas between them, whose tests are left out")
	_ = flags.Parse(args)
	if *since == "" || *count < 1 {
		return errors.New("repeat needs -since, and a -count of at least 1")
	}
	names, err := regexp.Compile(*pattern)
	if err != nil {
		return err
	}
	tests, err := changedTests(".", *since)
	if err != nil {
		return err
	}
	tests = slices.DeleteFunc(tests, func(t test) bool {
		return !names.MatchString(t.name) || flags.NArg() > 0 && !isIn(t.dir, flags.Args())
	})
	runnable := slices.DeleteFunc(slices.Clone(tests), func(t test) bool { return isIn(t.dir, strings.Split(*exclude, ",")) })

	programs, err := os.MkdirTemp("", "test-repeat-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(programs) }()
	r := &repeater{count: *count, out: os.Stdout, run: makeRunner(programs)}
	if *within > 0 {
		r.deadline = time.Now().Add(*within)
	}
	r.repeatAll(batches(runnable, *seed))
	return r.report(tests)
}

// isIn reports whether a directory is or lies below one of the packages, which are written as ./router or ./router/....
func isIn(dir string, packages []string) bool {
	return slices.ContainsFunc(packages, func(pattern string) bool {
		parent, recursive := strings.CutSuffix(strings.TrimPrefix(pattern, "./"), "...")
		parent = strings.TrimSuffix(parent, "/")
		return dir == parent || recursive && (parent == "" || strings.HasPrefix(dir, parent+"/"))
	})
}

// batches divides tests into groups of one package, in the order in which they run: new tests before changed ones, and within
// each kind, the main module before the suites, which need more tools and time. seed decides the remaining order.
func batches(tests []test, seed uint64) [][]test {
	random := rand.New(rand.NewPCG(seed, 0))
	groups := map[test][]test{}
	for _, t := range tests {
		group := test{dir: t.dir, name: fmt.Sprint(t.isNew)}
		groups[group] = append(groups[group], t)
	}
	var all [][]test
	for _, key := range slices.SortedFunc(maps.Keys(groups), compareTests) {
		group := groups[key]
		random.Shuffle(len(group), func(i, j int) { group[i], group[j] = group[j], group[i] })
		all = slices.AppendSeq(all, slices.Chunk(group, batchSize))
	}
	random.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	slices.SortStableFunc(all, func(a, b []test) int { return cmp.Compare(rank(a[0]), rank(b[0])) })
	return all
}

func rank(t test) int {
	rank := 0
	if !t.isNew {
		rank += 2
	}
	if makeTarget(t.dir) != "test" {
		rank++
	}
	return rank
}

// runner runs tests of one package count times.
type runner func(tests []test, count int) []result

// makeRunner returns a runner that calls make, which provides each package's tools. It keeps the test programs in the
// directory programs, so that go does not link them again.
func makeRunner(programs string) runner {
	return func(tests []test, count int) []result {
		dir := tests[0].dir
		var names []string
		for _, t := range tests {
			names = append(names, t.name)
		}
		program := filepath.Join(programs, strings.ReplaceAll(dir, "/", "-"))
		output, err := exec.Command("make", "--no-print-directory", makeTarget(dir), "PKG=./"+dir, "LEVEL=gate",
			"RUN=^("+strings.Join(names, "|")+")$", fmt.Sprintf("TESTFLAGS=-json -count=%d -o '%s'", count, program)).CombinedOutput()
		results := parseResults(output)
		if err != nil && !slices.ContainsFunc(results, func(r result) bool { return r.outcome == failed }) {
			results = append(results, result{dir: dir, outcome: failed, output: fmt.Sprintf("%smake: %v\n", output, err)})
		}
		return results
	}
}

// repeater repeats tests until each has run often enough, or the deadline has passed.
type repeater struct {
	count int
	// deadline is zero if there is no time limit.
	deadline time.Time
	out      io.Writer
	run      runner

	mu sync.Mutex
	// results has no subtests and no skipped tests.
	results []result
}

func (r *repeater) repeatAll(batches [][]test) {
	// Two batches of a package would write the same test program, and two suites would install the same tools.
	locks := map[string]*sync.Mutex{}
	lockName := func(t test) string {
		if makeTarget(t.dir) != "test" {
			return "test"
		}
		return t.dir
	}
	queue := make(chan []test, len(batches))
	for _, batch := range batches {
		locks[lockName(batch[0])] = &sync.Mutex{}
		queue <- batch
	}
	close(queue)
	var running sync.WaitGroup
	for range workers {
		running.Go(func() {
			for batch := range queue {
				lock := locks[lockName(batch[0])]
				lock.Lock()
				r.repeat(batch)
				lock.Unlock()
			}
		})
	}
	running.Wait()
}

// repeat runs a batch once, to learn how long each test takes, and then as often as the count and the deadline allow.
func (r *repeater) repeat(batch []test) {
	if r.affordable(1, 0) == 0 {
		return
	}
	var quick, slow []test
	var quickTime, slowTime time.Duration
	for _, first := range r.runAndRecord(batch, 1) {
		t := test{dir: first.dir, name: first.test}
		switch {
		case first.test == "": // the package has failed outside its tests
		case first.elapsed > slowTest:
			slow = append(slow, t)
			slowTime += first.elapsed
		default:
			quick = append(quick, t)
			quickTime += first.elapsed
		}
	}
	if count := r.affordable(r.count-1, quickTime); count > 0 && len(quick) > 0 {
		r.runAndRecord(quick, count)
	}
	if count := r.affordable(min(r.count, slowCount)-1, slowTime); count > 0 && len(slow) > 0 {
		r.runAndRecord(slow, count)
	}
}

// affordable returns how many of the wanted runs end before the deadline, if each takes the given time.
func (r *repeater) affordable(wanted int, each time.Duration) int {
	if r.deadline.IsZero() {
		return wanted
	}
	left := max(0, time.Until(r.deadline))
	return int(min(int64(wanted), int64(left/max(each, time.Millisecond))))
}

// runAndRecord runs tests, and returns their results, without those of subtests and skipped tests.
// A test's elapsed time includes that of its parallel subtests.
func (r *repeater) runAndRecord(tests []test, count int) []result {
	var results []result
	longestSubtest := map[string]time.Duration{}
	for _, next := range r.run(tests, count) {
		parent, _, _ := strings.Cut(next.test, "/")
		if next.isSubtest() {
			longestSubtest[parent] = max(longestSubtest[parent], next.elapsed)
		} else if next.outcome != skipped {
			next.elapsed = max(next.elapsed, longestSubtest[parent])
			results = append(results, next)
		}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.results = append(r.results, results...)
	fmt.Fprintf(r.out, "%s: %d runs of %d tests\n", tests[0].dir, count, len(tests))
	return results
}

// report prints each test that has failed with its share of failed runs, and how many of the tests have run.
func (r *repeater) report(tests []test) error {
	runs := map[test]int{}
	failures := map[test][]result{}
	for _, next := range r.results {
		t := test{dir: next.dir, name: next.test}
		runs[t]++
		if next.outcome == failed {
			failures[t] = append(failures[t], next)
		}
	}
	for _, t := range slices.SortedFunc(maps.Keys(failures), compareTests) {
		if t.name == "" {
			fmt.Fprintf(r.out, "\nFAIL %s, outside its tests\n", t.dir)
		} else {
			fmt.Fprintf(r.out, "\nFAIL %s %s: %d of %d runs (%d %%)\n", t.dir, t.name, len(failures[t]), runs[t], 100*len(failures[t])/runs[t])
		}
		fmt.Fprint(r.out, describeFailure(failures[t][0], fmt.Sprintf("LEVEL=gate TESTFLAGS=-count=%d", r.count)))
	}
	fmt.Fprintln(r.out)
	for _, kind := range []string{"new", "changed"} {
		var complete, fewer, leftOut int
		for _, t := range tests {
			if t.isNew != (kind == "new") {
				continue
			}
			switch runs[test{dir: t.dir, name: t.name}] {
			case r.count:
				complete++
			case 0:
				leftOut++
			default:
				fewer++
			}
		}
		fmt.Fprintf(r.out, "Of %d %s tests, %d ran %d times, %d less often, and %d were left out.\n", complete+fewer+leftOut, kind, complete, r.count, fewer, leftOut)
	}
	if len(failures) > 0 {
		return errTestsFailed
	}
	return nil
}

package matrix

import (
	"strings"
	"testing"
	"time"
)

const second = time.Second

func TestMisses(t *testing.T) {
	streams := Cell{"streams", stepSigterm}
	for _, c := range []struct {
		name     string
		cell     Cell
		declared bool
		// now and previous hold the current and the baseline measurements, each summed over three trials.
		now      Figures
		previous *Figures
		// want is a substring of the only expected failure, or empty if there is none. If always is set, that failure is
		// also expected without Timed.
		want   string
		always bool
	}{
		{name: "declared work passes at the time limits", cell: streams, declared: true, now: Figures{Wait: 3 * second, WithoutJob: 6 * second}},
		{name: "declared work must fail no call", cell: streams, declared: true, now: Figures{Failed: 1}, want: "1 calls failed", always: true},
		{name: "declared work may be cut off by drainTimeout", cell: Cell{"import", stepRouter}, declared: true, now: Figures{Failed: 1, Drained: 1}},
		{name: "declared work must not need SIGKILL", cell: streams, declared: true, now: Figures{Killed: 1}, want: "killed", always: true},
		{name: "declared work must let the step finish", cell: streams, declared: true, now: Figures{Unfinished: 1}, want: "did not finish", always: true},
		{name: "a declared stream must end with the right error", cell: streams, declared: true, now: Figures{Misreported: 1}, want: canceled, always: true},
		{name: "declared work must not delay calls", cell: streams, declared: true, now: Figures{Wait: 4 * second}, want: "waited"},
		{name: "declared work must not pause the job for long", cell: streams, declared: true, now: Figures{WithoutJob: 7 * second}, want: "paused"},
		{name: "declared work must not delay the exit", cell: streams, declared: true, now: Figures{Lingered: 1}, want: "last call"},
		{name: "hung handlers may fail about as many calls as the baseline", cell: Cell{"hung", stepDrain}, declared: true, now: Figures{Failed: 60}, previous: &Figures{Failed: 55}},
		{name: "hung handlers must not fail many more calls than the baseline", cell: Cell{"hung", stepDrain}, declared: true, now: Figures{Failed: 90}, previous: &Figures{Failed: 55}, want: "failed calls"},
		{name: "an import must finish", cell: Cell{"import", stepDrain}, now: Figures{Failed: 1, LongFailed: 1}, want: "import", always: true},
		{name: "an endless stream must end at a drain", cell: Cell{"endless", stepDrain}, now: Figures{Kept: 1}, want: "did not end", always: true},
		{name: "a failback waits for a stream", cell: Cell{"endless", stepFailback}, now: Figures{Kept: 1}},
		{name: "one failed call counts if the baseline has none", cell: streams, now: Figures{Failed: 1}, previous: &Figures{}, want: "failed calls"},
		{name: "a kill counts if the baseline has none", cell: streams, now: Figures{Killed: 3}, previous: &Figures{}, want: "kills"},
		{name: "failed calls outweigh a kill", cell: streams, now: Figures{Killed: 3}, previous: &Figures{Failed: 3}},
		{name: "a kill outweighs time without a job", cell: streams, now: Figures{WithoutJob: 60 * second}, previous: &Figures{Killed: 1}},
		{name: "time without a job outweighs a wait", cell: streams, now: Figures{WithoutJob: 9 * second}, previous: &Figures{Wait: 60 * second}, want: "job"},
		{name: "a longer wait than the baseline fails", cell: streams, now: Figures{Wait: 9 * second}, previous: &Figures{}, want: "wait"},
		{name: "a longer step than the baseline fails", cell: streams, now: Figures{Took: 60 * second}, previous: &Figures{Took: 30 * second}, want: "over"},
		{name: "noise", cell: streams, now: Figures{Failed: 12, Wait: 2 * second, Took: 40 * second}, previous: &Figures{Failed: 9, Took: 30 * second}},
	} {
		t.Run(c.name, func(t *testing.T) {
			v := Verdict{Cell: c.cell, Declared: c.declared, Timed: true, Figures: c.now, Previous: c.previous}
			v.Figures.Trials = 3
			misses := v.Misses()
			if c.want == "" && len(misses) > 0 || c.want != "" && (len(misses) != 1 || !strings.Contains(misses[0], c.want)) {
				t.Errorf("Misses() = %q, want %q", misses, c.want)
			}
			v.Timed = false
			if misses := v.Misses(); (len(misses) > 0) != c.always {
				t.Errorf("Misses() without Timed = %q, want a miss: %t", misses, c.always)
			}
		})
	}
}

func TestMeasure(t *testing.T) {
	const open = -1
	at := func(s int) time.Time {
		if s == open {
			return time.Time{}
		}
		return time.Unix(int64(1000+s), 0)
	}
	op := func(by string, k kind, id string, from, to int, failure string) operation {
		return operation{Kind: k, ID: id, Error: failure, by: by, from: at(from), to: at(to)}
	}
	call := func(id string, from, to int, failure string) operation {
		return op(callerProcess, kindCall, id, from, to, failure)
	}
	job := op(oldInstance, kindJob, "job", 0, open, "")
	stream := op(oldInstance, kindHandler, "watch-0", 0, 11, "")
	stopped := op(oldInstance, kindStopped, "", 12, 12, "")
	// In every case, the step begins at 10 s and finishes at 15 s.
	for _, c := range []struct {
		name, step string
		operations []operation
		want       Figures
	}{
		{"a failure before the step", stepDrain, []operation{job, call("short-0", 1, 9, "timeout")}, Figures{}},
		{"a call without a handler", stepDrain, []operation{job, call("short-0", 9, 19, "timeout")}, Figures{Failed: 1, Wait: 10 * second}},
		{"a call without an end", stepDrain, []operation{job, call("work-0", 35, open, "")}, Figures{Failed: 1, LongFailed: 1, Wait: 5 * second}},
		{"a long call waits until its handler", stepDrain,
			[]operation{job, call("work-0", 11, 28, ""), op(standbyInstance, kindHandler, "work-0", 13, 28, "")}, Figures{Wait: 2 * second}},
		{"probation is no wait", stepRelease,
			[]operation{job, call("added-0", 10, 16, ""), op(newInstance, kindHandler, "added-0", 16, 16, "")}, Figures{Wait: second}},
		{"pauses of the job add up", stepDrain,
			[]operation{op(oldInstance, kindJob, "job", 0, 12, ""), op(standbyInstance, kindJob, "job", 15, 38, "")}, Figures{WithoutJob: 5 * second}},
		{"an endless stream ends", stepDrain, []operation{job, call("watch-0", 0, 11, canceled), stream}, Figures{}},
		{"an endless stream is lost", stepDrain, []operation{job, call("watch-0", 0, 11, "lost"), stream}, Figures{Misreported: 1}},
		{"an endless stream stays", stepDrain, []operation{job, op(oldInstance, kindHandler, "watch-0", 0, open, "")}, Figures{Kept: 1}},
		{"drainTimeout cuts a call", stepRouter,
			[]operation{job, call("stream-0", 5, 30, canceled), op(oldInstance, kindHandler, "stream-0", 5, 30, "")}, Figures{Failed: 1, LongFailed: 1, Drained: 1}},
		{"an exit with the last call", stepSigterm, []operation{job, stream, stopped, op(oldInstance, kindExit, "", 12, 12, "")}, Figures{}},
		{"a late exit", stepSigterm, []operation{job, stream, stopped, op(oldInstance, kindExit, "", 14, 14, "")}, Figures{Lingered: 1}},
		{"a crash", stepSigterm, []operation{job, stream, op(oldInstance, kindExit, "", 11, 11, "")}, Figures{Lingered: 1}},
	} {
		c.want.Trials = 1
		c.want.Took = 5 * second
		if got := measure(Cell{Step: c.step}, timeline{begin: at(10), over: at(15), end: at(40)}, c.operations); got != c.want {
			t.Errorf("%s: measure():\n got %+v\nwant %+v", c.name, got, c.want)
		}
	}
}

func TestSum(t *testing.T) {
	c := Cell{"streams", stepDrain}
	figures := Figures{Trials: 1, Failed: 2}
	results := Results{{"default", c, 1}: figures, {"default", c, 2}: figures, {"declared", c, 3}: figures}
	if sum, complete := results.Sum("default", c, []uint64{1, 2}); !complete || sum.Failed != 4 {
		t.Errorf("Sum() of both seeds = %+v, %t; want 4 failed calls, true", sum, complete)
	}
	if _, complete := results.Sum("default", c, []uint64{1, 3}); complete {
		t.Error("Sum() with a missing seed is complete, want incomplete")
	}
}

func TestSelect(t *testing.T) {
	for patterns, want := range map[string]int{
		"*/*": len(traffics) * len(steps), "hung/*,*/drain": len(traffics) + len(steps) - 1, "import/drain": 1, "import": 0, "hung/*,[": 0,
	} {
		if cells, err := Select(patterns); len(cells) != want || (err != nil) != (want == 0) {
			t.Errorf("Select(%s) = %d cells, %v; want %d cells", patterns, len(cells), err, want)
		}
	}
}

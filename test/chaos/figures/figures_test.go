package figures

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"
)

// The percentiles and durations in the tables are computed and formatted correctly.
func TestSamples(t *testing.T) {
	var s samples
	for i := range 200 {
		s = append(s, time.Duration(200-i)*time.Millisecond)
	}
	if got := s.at(.5); got != 101*time.Millisecond {
		t.Errorf("p50 of 1 to 200 ms = %v, want 101ms", got)
	}
	if got := s.at(.99); got != 199*time.Millisecond {
		t.Errorf("p99 of 1 to 200 ms = %v, want 199ms", got)
	}
	if got := s[:50].at(.99); got != 200*time.Millisecond {
		t.Errorf("p99 of 50 samples = %v, want the maximum of 200ms", got)
	}
	if got := s[:2].String(); got != "p50 200 ms, p99 200 ms (n = 2)" {
		t.Errorf("String = %s, want p50 200 ms, p99 200 ms (n = 2)", got)
	}
	for d, want := range map[time.Duration]string{
		337 * time.Microsecond: "337 µs", 1300 * time.Microsecond: "1.3 ms", 38 * time.Millisecond: "38 ms", 1830 * time.Millisecond: "1.83 s",
	} {
		if got := short(d); got != want {
			t.Errorf("%v is written %q, want %q", d, got, want)
		}
	}
	if got := grouped(1019867); got != "1,019,867" {
		t.Errorf("grouped(1019867) = %s, want 1,019,867", got)
	}
}

func TestFind(t *testing.T) {
	all, err := Find()
	if err != nil || len(all) != len(All()) {
		t.Errorf("Find() = %d figures, %v; want all figures", len(all), err)
	}
	some, err := Find("idle", "visible")
	if err != nil || len(some) != 2 || some[0].Name != "idle" {
		t.Errorf("Find(idle, visible) = %v, %v; want these two figures in order", some, err)
	}
	if _, err := Find("speed"); err == nil || !strings.Contains(err.Error(), "there are visible, burst") {
		t.Errorf("Find(speed) returned the error %v, want one that lists the known figures", err)
	}
}

// The number of clients is capped by the limit on open files.
func TestDescriptors(t *testing.T) {
	if n, err := descriptors(10); n != 10 || err != nil {
		t.Errorf("descriptors(10) = %d, %v; want 10", n, err)
	}
	if n, err := descriptors(1 << 40); n >= 1<<40 || n < 1 || err != nil {
		t.Errorf("descriptors(1 << 40) = %d, %v; want a smaller, positive number", n, err)
	}
}

func TestFigureIsBoundedInTime(t *testing.T) {
	f := Figure{Name: "endless", Limit: time.Millisecond, Measure: func(ctx context.Context, _ *Bench) ([]Row, error) {
		<-ctx.Done()
		return nil, ctx.Err()
	}}
	if _, err := f.Run(t.Context(), &Bench{}); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "endless: it took longer than 1ms") {
		t.Errorf("Run returned the error %v, want DeadlineExceeded with the figure's name and limit", err)
	}
}

func TestOnlyABrokenPromiseFailsAFigure(t *testing.T) {
	for _, c := range []struct {
		verdict Verdict
		fails   bool
	}{
		{max(promise(true), aim(true)), false},
		{max(promise(true), aim(false)), false},
		{max(promise(false), aim(true)), true},
		{max(promise(false), aim(false)), true},
	} {
		f := Figure{Name: "calls", Limit: time.Minute, Measure: func(context.Context, *Bench) ([]Row, error) {
			return []Row{{What: "made"}, {"failed", "0", "3", c.verdict}}, nil
		}}
		rows, err := f.Run(t.Context(), &Bench{})
		if len(rows) != 2 || (err != nil) != c.fails {
			t.Errorf("verdict %d: Run = %d rows, %v; want 2 rows and failure = %t", c.verdict, len(rows), err, c.fails)
		}
	}
}

func TestLine(t *testing.T) {
	f := Figure{Name: "visible"}
	if got := f.Line(Row{"visible", "2 ms", "3 ms", Missed}); got != "| visible | 2 ms | 3 ms | **not met** | `make guarantees ONLY=visible` |\n" {
		t.Errorf("Line of a missed target = %q, want a row marked **not met**", got)
	}
	if got := f.Line(Row{What: "heap", Measured: "3 MB"}); got != "| heap |  | 3 MB |  | `make guarantees ONLY=visible` |\n" {
		t.Errorf("Line without a target = %q, want empty cells for target and verdict", got)
	}
	b := Bench{}
	if _, ok := b.Unanswered(); ok {
		t.Error("Unanswered returned a row although no call was made")
	}
	b.answered(1000, 1)
	if row, ok := b.Unanswered(); !ok || row.Err() == nil || row.Measured != "1 of 1,000" {
		t.Errorf("Unanswered = %+v, want a broken row with 1 of 1,000", row)
	}
}

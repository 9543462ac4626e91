package testrun

import (
	"flag"
	"slices"
	"strconv"
	"testing"
)

// recorder records whether a test would have failed or been skipped.
type recorder struct {
	testing.TB
	end string
}

func (r *recorder) Fatal(...any)         { r.end = "fails" }
func (r *recorder) Skip(...any)          { r.end = "skips" }
func (r *recorder) Skipf(string, ...any) { r.end = "skips" }

// runAt replaces the settings of this run until the test ends.
func runAt(t *testing.T, level string, short bool) {
	setShort := func(short bool) {
		if err := flag.Set("test.short", strconv.FormatBool(short)); err != nil {
			t.Fatal(err)
		}
	}
	before := testing.Short()
	t.Cleanup(func() { setShort(before) })
	setShort(short)
	t.Setenv("TEST_LEVEL", level)
	for _, variable := range []string{"TEST_SEED", "TEST_SEEDS", "TEST_TARGET"} {
		t.Setenv(variable, "")
	}
}

func TestLevelDecidesWhatRuns(t *testing.T) {
	for _, want := range []struct {
		level                         string
		short                         bool
		seeds                         int
		gateTest, longTest, lacksTool string
	}{
		{"", true, 1, "skips", "skips", "skips"},
		{"short", false, 1, "skips", "skips", "skips"},
		{"", false, 2, "runs", "skips", "skips"},
		{"gate", false, 2, "runs", "skips", "fails"},
		{"long", false, 3, "runs", "runs", "fails"},
	} {
		runAt(t, want.level, want.short)
		end := func(test func(testing.TB)) string {
			r := &recorder{TB: t, end: "runs"}
			test(r)
			return r.end
		}
		got := want
		got.seeds = len(Seeds(t, 1, 2, 3))
		got.gateTest = end(func(t testing.TB) { Need(t, Gate) })
		got.longTest = end(func(t testing.TB) { Need(t, Long) })
		got.lacksTool = end(func(t testing.TB) { Missing(t, "no tool") })
		if got != want {
			t.Errorf("effects of the level = %+v, want %+v", got, want)
		}
	}
}

func TestSeedsCanBeChosenAndReplayed(t *testing.T) {
	runAt(t, "long", false)
	t.Setenv("TEST_SEED", "7")
	t.Setenv("TEST_SEEDS", "2")
	if got := Seeds(t, 0, 5, 50); !slices.Equal(got, []uint64{7, 8}) {
		t.Errorf("the seeds are %v, want 7 and 8", got)
	}
	const want = "replay it: make test PKG=./internal/testing/testrun RUN='^TestSeedsCanBeChosenAndReplayed$' LEVEL=long FIRST=8 SEEDS=1"
	if got := Replay(t, 8); got != want {
		t.Errorf("Replay = %q, want %q", got, want)
	}
}

package scenario

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

// A CPU stall excuses only the violations that happen around it. A busy machine must neither cause false failures nor hide real ones.
func TestOnlyWhatHappensInAStallIsExcusedByIt(t *testing.T) {
	dir := t.TempDir()
	w := load.NewWorld(nil, nil, 1)
	woke := time.Now().Add(10 * time.Second)
	line := "time=" + woke.Format(time.RFC3339Nano) + ` level=WARN msg="process was paused or starved of CPU; checking with the other routers whether it still owns its slots" duration=500ms` + "\n"
	if err := os.WriteFile(filepath.Join(dir, "router-0.log"), []byte("time=x level=INFO msg=serving\n"+line), 0o600); err != nil {
		t.Fatal(err)
	}
	at := func(d time.Duration) judge.Fault { return judge.Fault{At: int64(w.At(woke) + d)} }
	r := &Run{
		lab: &lab.Lab{Replicas: []*lab.Replica{{Name: "router-0"}}}, loadState: w,
		line: Line{Dir: dir, Report: load.Report{Rotation: judge.Faults{
			PassedOver: 4,
			First:      []judge.Fault{at(-time.Second), at(-400 * time.Millisecond), at(500 * time.Millisecond), at(2 * time.Second)},
		}}},
	}
	stalls, err := r.stalls()
	if err != nil {
		t.Fatal(err)
	}
	r.excuse(stalls)
	if got := r.line.Rotation; got.PassedOver != 2 || r.line.Stalled != 2 || len(got.First) != 2 || got.First[1] != at(2*time.Second) {
		t.Errorf("%d violations were excused and %+v remain, want 2 excused and 2 remaining", r.line.Stalled, got)
	}
}

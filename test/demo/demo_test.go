package demo

import (
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/test/demo/app"
)

func turns(callees ...string) []app.Turn {
	var list []app.Turn
	for _, c := range callees {
		list = append(list, app.Turn{Router: "demo-1", Callee: c})
	}
	return list
}

// The demonstration's check accepts only an exact round-robin order.
func TestCheckRotation(t *testing.T) {
	for name, tt := range map[string]struct {
		turns []app.Turn
		err   string
	}{
		"exact":                                {turns("a", "b", "c", "a", "b", "c", "a"), ""},
		"one callee":                           {turns("a", "a"), ""},
		"repeated":                             {turns("a", "b", "c", "a", "a", "b"), "call 5, from demo-1, went to a; b was next"},
		"skipped":                              {turns("a", "b", "c", "b"), "call 4, from demo-1, went to b; a was next"},
		"two rotations":                        {turns("a", "a", "b", "b", "c", "c"), "call 3"},
		"a callee joins after the first round": {turns("a", "b", "a", "c"), "call 4"},
		"no calls":                             {nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := CheckRotation(tt.turns)
			if tt.err == "" && err != nil || tt.err != "" && (err == nil || !strings.Contains(err.Error(), tt.err)) {
				t.Errorf("CheckRotation() returned the error %v, want %q", err, tt.err)
			}
		})
	}
}

func TestProgressLosesTheClockOfOtherPrograms(t *testing.T) {
	var out strings.Builder
	s := NewScreen(&out)
	w := s.lines()
	for _, part := range []string{"[  1.2 s] etcd", " ready\ngo: downloading x v1\nplain [x]\n"} {
		if _, err := w.Write([]byte(part)); err != nil {
			t.Fatal(err)
		}
	}
	if want := indent + "etcd ready\n" + indent + "plain [x]\n"; out.String() != want {
		t.Errorf("printed %q, want %q", out.String(), want)
	}
}

func TestColumnsOfATable(t *testing.T) {
	table := "NAME   CALLEES   ACTIVE     READY   AGE\nany    3         all        True    4s\nonly             demo-0/6           4s\n"
	got := EmptyCells(table)
	if want := "only has no CALLEES, only has no READY"; strings.Join(got, ", ") != want {
		t.Errorf("EmptyCells() = %v, want %s", got, want)
	}
}

func TestLongWorkPrintsTheElapsedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		s := NewScreen(&out)
		s.SetBeginning(time.Now().Add(-100 * time.Second))
		err := s.whileWorking("compiling x", func() error {
			<-time.After(70 * time.Second)
			return io.EOF
		})
		if want := "130.0 s  compiling x\n160.0 s  compiling x\n"; out.String() != want || err != io.EOF {
			t.Errorf("printed %q and returned %v, want %q and the work's error", out.String(), err, want)
		}
	})
}

func TestTitleAndEstimateAreThoseOfTheREADME(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Join(strings.Fields(string(readme)), " ")
	for _, text := range []string{title, estimate} {
		if !strings.Contains(words, text) {
			t.Errorf("the demonstration says %q, which the README lacks", text)
		}
	}
}

func TestFarewellSelectsTheClusterBeforeItRemovesAnything(t *testing.T) {
	var out strings.Builder
	d := &Demo{Screen: NewScreen(&out), Cluster: &Cluster{Kubeconfig: "/lab/config"}}
	d.Farewell()
	before, _, found := strings.Cut(out.String(), "uninstall")
	if !found || !strings.Contains(before, "export KUBECONFIG=/lab/config") {
		t.Errorf("want the export of KUBECONFIG before the commands that remove the demonstration, got:\n%s", out.String())
	}
}

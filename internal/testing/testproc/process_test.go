//go:build unix

package testproc

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func TestOutputOutlastsTheProcess(t *testing.T) {
	log := filepath.Join(t.TempDir(), "log")
	p := StartFor(t, exec.Command("sh", "-c", "cat; echo failed >&2; exit 3"), Options{Input: true, Output: true, Log: log})
	must.Value(io.WriteString(p.Input, "hello"))
	must.Succeed(t, p.Input.Close())
	if err := p.Wait(); err == nil || p.Running() {
		t.Errorf("Wait returned %v, want the exit status of an ended process", err)
	}
	if got := string(must.Value(io.ReadAll(p.Output))); got != "hello" {
		t.Errorf("the output is %q, want hello", got)
	}
	if got := must.Value(os.ReadFile(log)); !regexp.MustCompile(`^failed\n.* exit status 3\n$`).Match(got) {
		t.Errorf("the log is %q, want standard error and the exit status", got)
	}
}

func TestWaitIncludesTheLastLine(t *testing.T) {
	var lines []string
	read := EachLine(func(line string) { lines = append(lines, line) })
	must.Succeed(t, StartFor(t, exec.Command("sh", "-c", "echo a; printf b >&2"), Options{Read: read, Combined: true}).Wait())
	if !slices.Equal(lines, []string{"a", "b"}) {
		t.Errorf("got the lines %q, want a and b", lines)
	}
}

func TestTerminateKillsAProcessThatStays(t *testing.T) {
	p := StartFor(t, exec.Command("sh", "-c", "trap '' TERM; echo; read line"), Options{Input: true, Output: true})
	must.Value(p.Output.ReadString('\n'))
	err := p.Terminate(10 * time.Millisecond)
	if err == nil || p.Cmd.ProcessState.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		t.Errorf("Terminate returned %v after %v, want an error after SIGKILL", err, p.Cmd.ProcessState)
	}
	if p.Kill() == nil {
		t.Error("Kill succeeded for an ended process")
	}
}

func TestCleanEnvLacksSettings(t *testing.T) {
	for name, kept := range map[string]bool{"WAMP_REALM": false, "JOBS": false, "JOBS_DONE": true} {
		t.Setenv(name, "1")
		if got := slices.Contains(CleanEnv("JOBS"), name+"=1"); got != kept {
			t.Errorf("%s is kept: %t, want %t", name, got, kept)
		}
	}
}

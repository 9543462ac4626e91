package contract

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// patience is the timeout of every wait. It is shorter than the scenarios' default lease, so that waiting for a lease to
// expire fails the test.
const patience = 4 * time.Minute

// pollInterval is the time between two checks of an awaited condition.
const pollInterval = 20 * time.Millisecond

// verdictTimeout limits the wait for an outcome that involves no lease. It exceeds the packages' own timeouts.
const verdictTimeout = time.Minute

// awaitVerdict waits until check finds no fault. After verdictTimeout, it fails the test with the last fault.
func awaitVerdict(t *testing.T, check func() error) {
	t.Helper()
	deadline := time.Now().Add(verdictTimeout)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			t.Fatalf("after %v: %v", verdictTimeout, err)
		}
		time.Sleep(pollInterval)
	}
}

// process is a program that runs until the test ends. Its output goes to files: whatever it has printed can be read at
// once, so a test can compare the order of events in two processes.
type process struct {
	*testproc.Process
	t    *testing.T
	name string
	dir  string

	parsed []event
	offset int64 // the number of bytes of stdout that have been parsed
}

func startProcess(t *testing.T, name string, command []string, env ...string) *process {
	t.Helper()
	p := &process{t: t, name: name, dir: t.TempDir()}
	stdout, err := os.Create(filepath.Join(p.dir, "stdout"))
	must.Succeed(t, err)
	stderr, err := os.Create(filepath.Join(p.dir, "stderr"))
	must.Succeed(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("%s printed:\n%s\nand logged:\n%s", name, tail(p.output()), tail(p.log()))
		}
	})
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Env = append(cleanEnv(), env...)
	cmd.Stdout = stdout
	cmd.Stderr = stderr
	p.Process = testproc.StartFor(t, cmd, testproc.Options{Input: true})
	must.Succeed(t, errors.Join(stdout.Close(), stderr.Close()))
	return p
}

// cleanEnv returns the environment without the variables of the developer's shell that would change what a program does.
func cleanEnv() []string {
	return testproc.CleanEnv("JOBS", "MAIL", "UNLISTED", "LEDGER", "POOL", "FOLLOW", "LISTEN", "AUTHEXTRA", "OWNER", "COUNTER_FILE", "PYTHONPATH", "NODE_PATH")
}

func tail(text string) string {
	lines := strings.Split(text, "\n")
	return strings.Join(lines[max(0, len(lines)-25):], "\n")
}

func (p *process) output() string { return p.read("stdout") }

func (p *process) log() string { return p.read("stderr") }

func (p *process) read(file string) string {
	data, err := os.ReadFile(filepath.Join(p.dir, file))
	must.Succeed(p.t, err)
	return string(data)
}

// awaitOutput waits until the standard output contains a text.
func (p *process) awaitOutput(text string) {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, p.name+" to print "+text, func() bool { return strings.Contains(p.output(), text) })
}

func (p *process) signal(signal syscall.Signal) {
	p.t.Helper()
	must.Succeed(p.t, p.Signal(signal))
}

// exitCode waits for the process to exit, and returns its exit code.
func (p *process) exitCode() int {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, p.name+" to exit", func() bool { return !p.Running() })
	return p.Cmd.ProcessState.ExitCode()
}

// stop sends SIGTERM, and expects a clean exit.
func (p *process) stop() {
	p.t.Helper()
	p.signal(syscall.SIGTERM)
	if code := p.exitCode(); code != 0 {
		p.t.Errorf("%s exited with %d after SIGTERM, want status 0", p.name, code)
	}
}

func (p *process) kill() {
	p.t.Helper()
	must.Succeed(p.t, p.Kill())
}

// event is a line of JSON in which a test program reports something that it did or observed.
type event struct {
	Event       string
	ID          string
	Job         string
	Term        uint64
	Hash        string
	Lost        bool
	Args        []int
	RequestID   string `json:"request_id"` // the custom option _request_id of a received event
	Result      json.RawMessage
	Error       string
	NotExecuted bool `json:"not_executed"`
}

// events returns all events that the process has printed so far.
func (p *process) events() []event {
	p.t.Helper()
	file, err := os.Open(filepath.Join(p.dir, "stdout"))
	must.Succeed(p.t, err)
	defer func() { _ = file.Close() }()
	added, err := io.ReadAll(io.NewSectionReader(file, p.offset, 1<<40))
	must.Succeed(p.t, err)
	complete := added[:bytes.LastIndexByte(added, '\n')+1]
	p.offset += int64(len(complete))
	for line := range bytes.Lines(complete) {
		var e event
		if err := json.Unmarshal(line, &e); err != nil {
			p.t.Fatalf("%s printed %q: %v", p.name, line, err)
		}
		p.parsed = append(p.parsed, e)
	}
	return p.parsed
}

// all returns the events of a kind so far. A non-empty subject selects the events with that id or job.
func (p *process) all(kind, subject string) []event {
	p.t.Helper()
	var found []event
	for _, e := range p.events() {
		if e.Event == kind && (subject == "" || e.ID == subject || e.Job == subject) {
			found = append(found, e)
		}
	}
	return found
}

// nth waits for the nth event of a kind and subject, counting from 1, and returns it.
func (p *process) nth(n int, kind, subject string) event {
	p.t.Helper()
	testwait.Poll(p.t, patience, pollInterval, p.name+" to print "+kind+" "+subject, func() bool {
		running := p.Running()
		found := len(p.all(kind, subject)) >= n
		if !found && !running {
			p.t.Fatalf("%s has exited without printing %s %s", p.name, kind, subject)
		}
		return found
	})
	return p.all(kind, subject)[n-1]
}

func (p *process) first(kind, subject string) event {
	p.t.Helper()
	return p.nth(1, kind, subject)
}

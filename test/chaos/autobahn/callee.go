// Package autobahn runs callees of Autobahn|JS and Autobahn|Python as processes, and judges the calls that
// they have executed.
//
// A call has up to three arguments: a key, which the callee ignores, how many milliseconds it waits, and how
// many it blocks its event loop. The result is the callee's number.
package autobahn

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// Config describes a callee.
type Config struct {
	// Python selects Autobahn|Python, which neither reconnects nor uses Token. The interpreter is $PYTHON, or
	// that of the distribution.
	Python bool `json:"-"`
	// URLs lists the routers to connect to, with one session for each. The scheme is ws://, or for Python also tcp://.
	URLs  []string `json:"urls"`
	Realm string   `json:"realm"`
	// Number is what the callee returns from each call. The callee's instance name is Instance(Number).
	Number int `json:"number"`
	// Procedures maps the URIs to register to their invocation policies.
	Procedures map[string]string `json:"procedures"`
	Token      *Token            `json:"token,omitempty"`
}

// Token makes the callee log in with a new JSON Web Token each time.
type Token struct {
	// Key is a private RSA key in PEM, with the id "key".
	Key      string `json:"key"`
	Issuer   string `json:"issuer"`
	Audience string `json:"audience"`
	Seconds  int    `json:"seconds"`
}

// Instance returns the name of the callee with a number.
func Instance(number int) string { return fmt.Sprintf("callee-%d", number) }

// Call is a call that a callee has executed. Times are microseconds of the machine's monotonic clock.
type Call struct {
	Callee     int
	URI        string
	Term       uint64
	Start, End int64
}

// Callee is a running Autobahn callee process.
type Callee struct {
	process *testproc.Process
	stderr  bytes.Buffer

	mu       sync.Mutex
	sessions int
	calls    []Call
}

// Start starts a callee with run, and returns when it has registered. repo is the root of the repository.
func Start(ctx context.Context, repo string, run func(*exec.Cmd) error, cfg Config) (*Callee, error) {
	argument, err := json.Marshal(struct {
		Config
		Instance string `json:"instance"`
	}{cfg, Instance(cfg.Number)})
	if err != nil {
		return nil, err
	}
	program, script := "node", "autobahn/standby.js"
	if cfg.Python {
		program, script = cmp.Or(os.Getenv("PYTHON"), "/usr/bin/python3"), "python/standby.py"
	}
	c := &Callee{}
	cmd := exec.Command(program, filepath.Join(repo, "test/interop", script), string(argument))
	cmd.Stderr = &c.stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	record := testproc.EachLine(func(line string) { c.record(line, cfg.Number) })
	if c.process, err = testproc.Start(cmd, testproc.Options{Read: record, Launch: run}); err != nil {
		return nil, fmt.Errorf("starting %s: %w", script, err)
	}
	if err := c.AwaitSessions(ctx, len(cfg.URLs)); err != nil {
		c.Kill()
		return nil, err
	}
	return c, nil
}

func (c *Callee) record(text string, number int) {
	var line struct {
		Joined bool
		Call   *Call
	}
	if json.Unmarshal([]byte(text), &line) != nil {
		return // Lines that are not JSON are Autobahn's own log output.
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if line.Joined {
		c.sessions++
	} else if line.Call != nil {
		line.Call.Callee = number
		c.calls = append(c.calls, *line.Call)
	}
}

// Sessions returns how often the callee has joined and registered.
func (c *Callee) Sessions() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.sessions
}

// Stayed reports whether the callee runs and has not joined a second time.
func (c *Callee) Stayed() bool { return c.process.Running() && c.Sessions() == 1 }

// AwaitSessions waits until Sessions is at least n.
func (c *Callee) AwaitSessions(ctx context.Context, n int) error {
	for c.Sessions() < n {
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for session %d of a callee: %w", n, ctx.Err())
		case <-c.process.Exited:
			return fmt.Errorf("%s has ended: %s", c.process.Cmd.Args[1], &c.stderr)
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// Freeze stops the process. Its kernel goes on acknowledging TCP.
func (c *Callee) Freeze() error { return c.process.Signal(syscall.SIGSTOP) }

// Thaw continues the process after Freeze.
func (c *Callee) Thaw() error { return c.process.Signal(syscall.SIGCONT) }

// Kill ends the process.
func (c *Callee) Kill() { _ = c.process.Kill() }

// Calls returns the calls that the callees have executed, in the order of their start.
func Calls(callees ...*Callee) (all []Call) {
	for _, c := range callees {
		c.mu.Lock()
		all = append(all, c.calls...)
		c.mu.Unlock()
	}
	slices.SortStableFunc(all, func(a, b Call) int { return cmp.Compare(a.Start, b.Start) })
	return all
}

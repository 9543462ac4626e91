package failover

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/logbuffer"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// library is a WAMP library, with the command that runs its callees.
type library struct {
	name    string
	command []string
}

var libraries = []library{
	{"Autobahn|JS", []string{"node", "callees.js"}},
	{"Autobahn|Python", []string{cmp.Or(os.Getenv("PYTHON"), "/usr/bin/python3"), "callees.py"}},
}

// order is a line of a program's input. It starts a callee, which answers each call with Number.
type order struct {
	Number uint64 `json:"number"`
	URL    string `json:"url"`
	URI    string `json:"uri"`
	Invoke string `json:"invoke"`
}

// outcome is a line of a program's output. It has the session whose REGISTER has succeeded, or the URI of the error.
type outcome struct {
	Number  uint64  `json:"number"`
	Session wamp.ID `json:"session"`
	Error   string  `json:"error"`
}

// program is a process with the callees of one library on one host.
type program struct {
	*testproc.Process
	host *lab.Host
	// home is the router that its callees prefer.
	home int
	// gone is true after the process has crashed or its host is lost.
	gone bool
}

func (w *world) startProgram(l library, host *lab.Host, home int) *program {
	var output logbuffer.Buffer
	w.t.Cleanup(func() {
		if w.t.Failed() && output.String() != "" {
			w.t.Logf("%s on %s printed:\n%s", l.name, host.IP(), output.String())
		}
	})
	cmd := exec.Command(l.command[0], l.command[1:]...)
	cmd.Env = append(os.Environ(), "NODE_PATH=../autobahn/node_modules")
	cmd.Stderr = &output
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	read := testproc.EachLine(func(line string) {
		var o outcome
		if json.Unmarshal([]byte(line), &o) != nil {
			fmt.Fprintln(&output, line)
			return
		}
		w.callee(o.Number).record(o)
	})
	process := testproc.StartFor(w.t, cmd, testproc.Options{Input: true, Read: read, Launch: host.Run})
	return &program{Process: process, host: host, home: home}
}

// callee is one connection of a library with one procedure. It reconnects by the library's own means.
type callee struct {
	program *program

	mu     sync.Mutex
	latest outcome
	// disconnected is when the last connection or attempt has ended. It is zero before that has ever happened.
	disconnected time.Time
	pauses       []pause
}

// pause is the time between the end of a callee's connection and its next attempt.
type pause struct{ from, to time.Time }

// startCallee makes a program serve a cell's procedure, and returns at once.
//
// The callee reaches the routers through a balancer on its own host, as it would through a Service. So the routers' TCP connections
// end at that host, and get no acknowledgements once it is lost.
func (w *world) startCallee(p *program, c *cell) *callee {
	started := &callee{program: p}
	listener, err := p.host.Listen()
	must.Succeed(w.t, err)
	balancer := testproxy.Serve(w.t, listener, func() (net.Conn, error) {
		started.endPause()
		conn, err := p.host.Dial(w.t.Context(), "tcp", p.host.AddressOf(w.chooseRouter(p.home)))
		if err != nil {
			started.beginPause()
			return nil, err
		}
		return watchedConn{conn, sync.OnceFunc(started.beginPause)}, nil
	})
	o := order{Number: w.addCallee(started), URL: balancer.URL(), URI: c.uri, Invoke: c.policy}
	must.Succeed(w.t, json.NewEncoder(p.Input).Encode(o))
	return started
}

// watchedConn reports when it is closed.
type watchedConn struct {
	net.Conn
	closed func()
}

func (c watchedConn) Close() error {
	c.closed()
	return c.Conn.Close()
}

func (c *callee) beginPause() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.disconnected = time.Now()
}

func (c *callee) endPause() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.disconnected.IsZero() {
		c.pauses = append(c.pauses, pause{c.disconnected, time.Now()})
	}
}

// lastPause returns how much of the callee's last pause before to lies after from. Earlier pauses are the routers' fault, since
// they have refused the attempts that followed.
func (c *callee) lastPause(from, to time.Time) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	var last time.Duration
	for _, p := range c.pauses {
		if p.to.After(from) && p.to.Before(to) {
			last = min(p.to.Sub(p.from), p.to.Sub(from))
		}
	}
	return last
}

func (c *callee) record(o outcome) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest = o
}

// outcome returns the outcome of the callee's last answered REGISTER.
func (c *callee) outcome() outcome {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.latest
}

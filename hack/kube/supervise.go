package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"
)

// States of a component, as kube-status shows them.
const (
	stateWaiting  = "waiting"  // its dependencies are not ready
	stateStarting = "starting" // running, but not ready yet
	stateReady    = "ready"
	stateBackoff  = "restarting" // exited unexpectedly; restarts after restartDelay
	stateStopped  = "stopped"    // stopped by `kube stop-component`
)

// restartDelay is the time between a component's unexpected exit and its restart.
const restartDelay = time.Second

// stopGrace is how long a component has to exit after SIGTERM, before it gets SIGKILL.
const stopGrace = 5 * time.Second

// supervisor keeps the cluster's components, such as etcd and the kubelet, running. Each component is started only by its
// own goroutine.
type supervisor struct {
	l     layout
	mu    sync.Mutex
	items map[string]*supervisedComponent
	order []string
}

type supervisedComponent struct {
	component
	status    componentStatus
	shouldRun bool
	process   *os.Process
	wake      chan struct{} // closed and replaced at each change of shouldRun
}

type componentStatus struct {
	Name     string
	State    string
	PID      int // in the cluster's PID namespace
	Restarts int
	Since    time.Time
}

// supervise runs inside the cluster's namespaces. It sets up the network, keeps the components running and serves the
// control socket. It returns only on an error.
func supervise(l layout) error {
	c, err := readCluster(l)
	if err != nil {
		return err
	}
	l.IPv6First, l.DNS = c.IPv6, c.DNS
	list := nodes(l, c.Nodes)
	if err := setupInside(list); err != nil {
		return err
	}
	s := &supervisor{l: l, items: map[string]*supervisedComponent{}}
	for _, comp := range components(l, c.Bin, list) {
		s.items[comp.Name] = &supervisedComponent{
			component: comp,
			shouldRun: true,
			wake:      make(chan struct{}),
			status:    componentStatus{Name: comp.Name, State: stateWaiting, Since: time.Now()},
		}
		s.order = append(s.order, comp.Name)
	}
	for _, item := range s.items {
		go s.keepRunning(item)
	}
	return s.serve()
}

// keepRunning starts c and restarts it whenever it exits, except while it is stopped on request. It never returns.
func (s *supervisor) keepRunning(c *supervisedComponent) {
	for {
		s.awaitShouldRun(c)
		if !s.awaitDependencies(c) {
			continue
		}
		err := s.runOnce(c)
		s.mu.Lock()
		c.process, c.status.PID = nil, 0
		wanted, wake := c.shouldRun, c.wake
		if wanted {
			c.status.Restarts++
		}
		s.mu.Unlock()
		if !wanted {
			continue
		}
		log.Printf("%s ended: %v; starting it again in %v", c.Name, err, restartDelay)
		s.setState(c, stateBackoff)
		select {
		case <-time.After(restartDelay):
		case <-wake:
		}
	}
}

func (s *supervisor) awaitShouldRun(c *supervisedComponent) {
	for {
		s.mu.Lock()
		wanted, wake := c.shouldRun, c.wake
		s.mu.Unlock()
		if wanted {
			return
		}
		s.setState(c, stateStopped)
		<-wake
	}
}

// awaitDependencies waits until all components in c.After are ready. It returns false if c is stopped meanwhile.
func (s *supervisor) awaitDependencies(c *supervisedComponent) bool {
	s.setState(c, stateWaiting)
	for {
		s.mu.Lock()
		wanted := c.shouldRun
		missing := false
		for _, name := range c.After {
			missing = missing || s.items[name].status.State != stateReady
		}
		s.mu.Unlock()
		if !wanted || !missing {
			return wanted
		}
		time.Sleep(50 * time.Millisecond)
	}
}

// runOnce starts c and returns when it has ended.
func (s *supervisor) runOnce(c *supervisedComponent) error {
	out, err := os.OpenFile(s.l.Log(c.Name), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer func() { _ = out.Close() }()
	argv := c.argv()
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = out, out
	cmd.Dir = s.l.RunDir()
	// Use a separate process group, so that a signal to one component does not reach the others.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}

	s.mu.Lock()
	if !c.shouldRun {
		s.mu.Unlock()
		return nil
	}
	if err := cmd.Start(); err != nil {
		s.mu.Unlock()
		return err
	}
	c.process, c.status.PID = cmd.Process, cmd.Process.Pid
	s.mu.Unlock()
	s.setState(c, stateStarting)

	ctx, cancel := context.WithCancel(context.Background())
	probed := make(chan struct{})
	go func() {
		defer close(probed)
		s.probeUntilReady(ctx, c)
	}()
	err = cmd.Wait()
	cancel()
	<-probed
	return err
}

func (s *supervisor) probeUntilReady(ctx context.Context, c *supervisedComponent) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for !c.Probe.ok(ctx) || !s.runOnReady(ctx, c) {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
	s.setState(c, stateReady)
}

// runOnReady runs the component's OnReady command. It returns true if the command succeeded or there is none.
func (s *supervisor) runOnReady(ctx context.Context, c *supervisedComponent) bool {
	if len(c.OnReady) == 0 {
		return true
	}
	out, err := exec.CommandContext(ctx, c.OnReady[0], c.OnReady[1:]...).CombinedOutput()
	if err != nil && ctx.Err() == nil {
		log.Printf("%s: %v: %v: %s", c.Name, c.OnReady, err, out)
	}
	return err == nil
}

func (s *supervisor) setState(c *supervisedComponent, state string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c.status.State != state {
		c.status.State, c.status.Since = state, time.Now()
	}
}

// setShouldRun sets whether c should run. If wanted is false, it sends sig, then SIGKILL after stopGrace, and returns when the
// process has exited.
func (s *supervisor) setShouldRun(c *supervisedComponent, wanted bool, sig syscall.Signal) {
	s.mu.Lock()
	if c.shouldRun != wanted {
		c.shouldRun = wanted
		close(c.wake)
		c.wake = make(chan struct{})
	}
	s.mu.Unlock()
	for end := time.Now().Add(stopGrace); !wanted; time.Sleep(20 * time.Millisecond) {
		s.mu.Lock()
		process := c.process
		s.mu.Unlock()
		if process == nil {
			return
		}
		if time.Now().After(end) {
			sig = syscall.SIGKILL
		}
		_ = process.Signal(sig)
	}
}

// serve answers on the control socket: GET /status, POST /start?name=, POST /stop?name=[&kill=1].
func (s *supervisor) serve() error {
	_ = os.Remove(s.l.ControlSocket())
	socket, err := net.Listen("unix", s.l.ControlSocket())
	if err != nil {
		return err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		list := make([]componentStatus, 0, len(s.order))
		s.mu.Lock()
		for _, name := range s.order {
			list = append(list, s.items[name].status)
		}
		s.mu.Unlock()
		_ = json.NewEncoder(w).Encode(list)
	})
	change := func(wanted bool) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			c, ok := s.items[r.FormValue("name")]
			if !ok {
				http.Error(w, fmt.Sprintf("no component %q; there are %v", r.FormValue("name"), s.order), http.StatusNotFound)
				return
			}
			sig := syscall.SIGTERM
			if r.FormValue("kill") != "" {
				sig = syscall.SIGKILL
			}
			s.setShouldRun(c, wanted, sig)
		}
	}
	mux.HandleFunc("POST /start", change(true))
	mux.HandleFunc("POST /stop", change(false))
	return http.Serve(socket, mux)
}

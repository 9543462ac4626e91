package lab

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
)

// Replica is one router. It may run as a process again and again, under the same name.
type Replica struct {
	Name string
	// Address is where clients connect, for Lab.Dial.
	Address string
	number  int
	lab     *Lab
	space   *namespace
	watch   *watcher

	mu      sync.Mutex
	program string
	process *routerproc.Process // the latest run
}

func newReplica(l *Lab, i int, space *namespace) *Replica {
	return &Replica{
		Name: fmt.Sprintf("router-%d", i), Address: fmt.Sprintf("%s.%d.2:%d", clientNets, i+1, clientPort),
		number: i, lab: l, space: space, program: l.cfg.Router,
		watch: newWatcher(l, adminAddress(i)),
	}
}

// Number is the place of the replica in Lab.Replicas, and in the switch.
func (r *Replica) Number() int { return r.number }

// Runs says which program the replica runs when it is started next: another version of the router.
func (r *Replica) Runs(program string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.program = program
}

// Start starts the process and returns at once. What it logs is added to NAME.log. The process ends
// with this one, however that ends.
func (r *Replica) Start() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process != nil && r.process.Running() {
		return fmt.Errorf("%s runs already", r.Name)
	}
	options := routerproc.Options{
		Program:       r.program,
		Configuration: filepath.Join(r.lab.cfg.Dir, r.Name+".yaml"),
		Flags:         []string{"--log-level", r.lab.cfg.LogLevel},
		Log:           filepath.Join(r.lab.cfg.Dir, r.Name+".log"),
		Launch: func(cmd *exec.Cmd) error {
			cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
			return r.space.do(cmd.Start)
		},
	}
	if r.lab.cfg.Pprof {
		options.Flags = append(options.Flags, "--pprof")
	}
	process, err := routerproc.Start(options)
	if err != nil {
		return fmt.Errorf("starting %s: %w", r.Name, err)
	}
	r.process = process
	return nil
}

// Kill ends the process as a machine that fails does: nobody is told.
func (r *Replica) Kill() error { return r.withProcess("killing", (*routerproc.Process).Kill) }

// Pause stops the process where it stands; its connections stay. Resume lets it go on.
func (r *Replica) Pause() error {
	return r.withProcess("pausing", func(p *routerproc.Process) error { return p.Signal(syscall.SIGSTOP) })
}

// Resume lets a process that was paused go on.
func (r *Replica) Resume() error {
	return r.withProcess("resuming", func(p *routerproc.Process) error { return p.Signal(syscall.SIGCONT) })
}

// Terminate asks the process to leave gently, and returns when it has ended.
func (r *Replica) Terminate() error {
	return r.withProcess("stopping", func(p *routerproc.Process) error { return p.Terminate(r.lab.cfg.DrainTimeout + 20*time.Second) })
}

// PID is the id of the process, 0 when there is none.
func (r *Replica) PID() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.process == nil || !r.process.Running() {
		return 0
	}
	return r.process.Pid
}

// withProcess calls f with the latest run. doing describes f in an error.
func (r *Replica) withProcess(doing string, f func(*routerproc.Process) error) error {
	r.mu.Lock()
	p := r.process
	r.mu.Unlock()
	if p == nil {
		return fmt.Errorf("%s does not run", r.Name)
	}
	if err := f(p); err != nil {
		return fmt.Errorf("%s %s: %w", doing, r.Name, err)
	}
	return nil
}

func (r *Replica) close() {
	r.watch.close()
	_ = r.Kill() // it may have ended
}

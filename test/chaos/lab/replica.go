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

// Replica is one router. Its process can be restarted many times under the same name.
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
	process *routerproc.Process // the most recently started process
}

func newReplica(l *Lab, i int, space *namespace) *Replica {
	return &Replica{
		Name: fmt.Sprintf("router-%d", i), Address: fmt.Sprintf("%s.%d.2:%d", clientNets, i+1, clientPort),
		number: i, lab: l, space: space, program: l.cfg.Router,
		watch: newWatcher(l, adminAddress(i)),
	}
}

// Number returns the replica's index in Lab.Replicas and in the switch.
func (r *Replica) Number() int { return r.number }

// Runs sets the program for the replica's next start, such as another version of the router.
func (r *Replica) Runs(program string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.program = program
}

// Start starts the process and returns at once. The process appends its log to NAME.log, and is killed when this process ends for any
// reason.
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

// Kill kills the process without a graceful shutdown.
func (r *Replica) Kill() error { return r.withProcess("killing", (*routerproc.Process).Kill) }

// Pause stops the process with SIGSTOP until Resume is called. Its connections stay open.
func (r *Replica) Pause() error {
	return r.withProcess("pausing", func(p *routerproc.Process) error { return p.Signal(syscall.SIGSTOP) })
}

// Resume continues a paused process with SIGCONT.
func (r *Replica) Resume() error {
	return r.withProcess("resuming", func(p *routerproc.Process) error { return p.Signal(syscall.SIGCONT) })
}

// Terminate asks the process to shut down gracefully, and waits until it has ended.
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

// withProcess calls f with the most recently started process. The text doing names the action in errors.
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
	_ = r.Kill() // The only expected error is that the process is not running.
}

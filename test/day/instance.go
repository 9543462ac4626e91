package day

import (
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// instance is a process of the shop.
type instance struct {
	// The process has ended only when the journal has all its records.
	*testproc.Process
	name    string
	program string
	release Release
	started time.Duration
	// signaled is when the process was sent a signal to exit, or the zero time.
	signaled time.Time
}

// launch starts an instance of a program, and does not wait for it.
func (d *driver) launch(program string, release Release) *instance {
	return d.launchAs(fmt.Sprintf("%s-%s-%d", program, release.Name, len(d.instances)+1), program, release)
}

// launchAs starts an instance with a given name. A container that restarts keeps the name of its pod.
func (d *driver) launchAs(name, program string, release Release) *instance {
	started := d.journal.now()
	d.journal.notef("start %s", name)
	command := d.Programs.command(program)
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Env = slices.Concat(d.env(program), release.Env(), []string{"INSTANCE=" + name, d.ledger()})
	record := func(output io.Reader) { d.journal.read(name, output) }
	process, err := testproc.Start(cmd, testproc.Options{Input: true, Read: record, Log: filepath.Join(d.Dir, name+".log")})
	must(err)
	i := &instance{Process: process, name: name, program: program, release: release, started: started}
	d.instances = append(d.instances, i)
	go func() {
		<-i.Exited
		d.journal.notef("%s has ended: %v", name, cmd.ProcessState)
	}()
	return i
}

// env returns the environment of a program, without the WAMP_ variables of the developer's shell.
func (d *driver) env(program string) []string {
	return slices.Concat(testproc.CleanEnv(), d.Programs.env(), d.platform.connection(program), []string{"NO_PROXY=*", "no_proxy=*"})
}

func (i *instance) signal(signal syscall.Signal) {
	i.signaled = time.Now()
	// Ignore the error: it means that the process has already exited, which checkInstances reports.
	_ = i.Signal(signal)
}

func (i *instance) kill() {
	i.signal(syscall.SIGKILL)
	<-i.Exited
}

// sendCommand sends a command to an instance. programs/ lists the commands.
func (d *driver) sendCommand(i *instance, command string) {
	d.journal.notef("tell %s: %s", i.name, command)
	_, err := fmt.Fprintln(i.Input, command)
	must(err)
}

// serving returns the instances of a program that have not been signaled. The instance that runs the job comes last.
func (d *driver) serving(program string) []*instance {
	holder := d.journal.jobHolder(program)
	var others, last []*instance
	for _, i := range d.instances {
		switch {
		case i.program != program || !i.signaled.IsZero():
		case i.name == holder:
			last = append(last, i)
		default:
			others = append(others, i)
		}
	}
	return append(others, last...)
}

// checkInstances reports each process that has ended without a signal.
func (d *driver) checkInstances() {
	for _, i := range d.instances {
		if i.signaled.IsZero() && !i.Running() {
			i.signaled = time.Now()
			d.row.violatef("%s has ended by itself: %v", i.name, i.Cmd.ProcessState)
		}
	}
}

// ledger returns the environment setting with the path of the orders service's database.
func (d *driver) ledger() string { return "LEDGER=" + filepath.Join(d.Dir, "ledger.db") }

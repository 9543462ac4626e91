package matrix

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// launcher is programs/matrix.py, which forks a process for each connection.
type launcher struct {
	process  *testproc.Process
	listener *net.UnixListener
}

func startLauncher(p Programs, dir string) (*launcher, error) {
	listener, err := net.ListenUnix("unix", &net.UnixAddr{Net: "unix", Name: filepath.Join(dir, "socket")})
	if err != nil {
		return nil, err
	}
	socket, err := listener.File()
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	defer socket.Close()
	cmd := exec.Command(p.Python, "-B", filepath.Join(p.Repo, "test/day/programs/matrix.py"), "3")
	cmd.Env = append(cleanEnv(), "PYTHONPATH="+filepath.Join(p.Source, "clients/python"))
	cmd.ExtraFiles = []*os.File{socket}
	process, err := testproc.Start(cmd, testproc.Options{Log: filepath.Join(dir, "launcher.log")})
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	go func() {
		<-process.Exited
		// Closing the listener makes pending launches fail instead of hang.
		_ = listener.Close()
	}()
	return &launcher{process: process, listener: listener}, nil
}

func (l *launcher) stop() {
	// Ignore the error, because the process may already have exited.
	_ = l.process.Kill()
	_ = l.listener.Close()
}

// cleanEnv returns the environment without the settings of the developer's shell.
func cleanEnv() []string {
	return append(testproc.CleanEnv(), "NO_PROXY=*", "no_proxy=*")
}

// settings configures a forked process, which reads it as its first line of input. For a caller, Calls and Streams are empty.
type settings struct {
	Env     map[string]string `json:"env"`
	Log     string            `json:"log"`
	Calls   []string          `json:"calls"`
	Streams []string          `json:"streams"`
	Hung    bool              `json:"hung"`
	// Moves makes the process print a kindMoved record once it has switched to its second session.
	Moves bool `json:"moves"`
}

// callRequest is an instruction to the caller process to call a procedure.
type callRequest struct {
	ID      string  `json:"id"`
	URI     string  `json:"uri"`
	Stream  bool    `json:"stream"`
	Seconds float64 `json:"seconds"`
	Timeout float64 `json:"timeout"`
}

// kind is the type of a record.
type kind string

const (
	// Records of these kinds begin an operation. A kindEnd record from the same process with the same ID completes it.
	kindCall    kind = "call"
	kindHandler kind = "handler"
	kindJob     kind = "job"
	kindEnd     kind = "end"

	// Records of these kinds stand alone, and have no end record. A process is stopped when Service.run has returned.
	kindStarted kind = "started"
	kindReady   kind = "ready"
	kindMoved   kind = "moved"
	kindStopped kind = "stopped"
	// kindExit is not printed by a process. It is recorded when the connection to the process closes.
	kindExit kind = "exit"
)

// record is a line of JSON that a process prints.
type record struct {
	Kind kind
	// At is the time of the record, in microseconds since the Unix epoch.
	At int64
	// ID is the same for a call and its handlers: the name of the procedure, a hyphen and a number.
	ID  string
	Pid int
	outcome
}

// outcome is how an operation has ended. Error is a URI, or empty after a success.
type outcome struct {
	Error, Text string
	NotExecuted bool
}

// operation is a record, with its outcome once it has ended.
type operation struct {
	record
	// by names the process that performed the operation.
	by string
	// from and to are when the operation began and ended. to is zero while the operation is open.
	from, to time.Time
}

func (o operation) open() bool { return o.to.IsZero() }

func (o operation) procedure() string {
	name, _, _ := strings.Cut(o.ID, "-")
	return name
}

// journal collects the records of a trial. Its methods may be called from any goroutine.
type journal struct {
	mu         sync.Mutex
	log        io.Writer
	operations []operation
}

func (j *journal) notef(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	fmt.Fprintf(j.log, "%s ==== %s\n", time.Now().Format(clock), fmt.Sprintf(format, args...))
}

const clock = "15:04:05.000"

func (j *journal) add(by string, r record) {
	at := time.UnixMicro(r.At)
	j.mu.Lock()
	defer j.mu.Unlock()
	fmt.Fprintln(j.log, at.Format(clock), by, r.Kind, r.ID, r.Text)
	for i, o := range j.operations {
		if o.by == by && o.open() && (r.Kind == kindExit || r.Kind == kindEnd && o.ID == r.ID) {
			j.operations[i].to = at
			j.operations[i].outcome = r.outcome
		}
	}
	switch r.Kind {
	case kindEnd:
	case kindCall, kindHandler, kindJob:
		j.operations = append(j.operations, operation{record: r, by: by, from: at})
	default:
		j.operations = append(j.operations, operation{record: r, by: by, from: at, to: at})
	}
}

// first returns the earliest recorded operation for which match is true.
func (j *journal) first(match func(operation) bool) (operation, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	i := slices.IndexFunc(j.operations, match)
	if i < 0 {
		return operation{}, false
	}
	return j.operations[i], true
}

func (j *journal) has(match func(operation) bool) bool {
	_, found := j.first(match)
	return found
}

func (j *journal) all() []operation {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.operations)
}

// process is a forked Python process, which runs either a service instance or the caller.
type process struct {
	// The process has ended only when the journal has all its records.
	*testproc.Process
	name       string
	connection net.Conn
}

// launch starts a process, whose records go to a journal.
func (l *launcher) launch(name string, s settings, j *journal) (*process, error) {
	connection, err := net.Dial("unix", l.listener.Addr().String())
	if err != nil {
		return nil, fmt.Errorf("starting %s, see launcher.log: %w", name, err)
	}
	p := &process{name: name, connection: connection}
	records := json.NewDecoder(bufio.NewReader(connection))
	var started record
	var forked *os.Process
	err = errors.Join(p.send(s), records.Decode(&started))
	if err == nil {
		forked, err = os.FindProcess(started.Pid)
	}
	if err != nil {
		_ = connection.Close()
		return nil, fmt.Errorf("starting %s, see launcher.log: %w", name, err)
	}
	p.Process = testproc.Adopt(forked, func() error {
		defer connection.Close()
		for {
			var r record
			if records.Decode(&r) != nil {
				j.add(name, record{Kind: kindExit, At: time.Now().UnixMicro(), Error: "exited"})
				return nil
			}
			j.add(name, r)
		}
	})
	return p, nil
}

func (p *process) send(line any) error { return json.NewEncoder(p.connection).Encode(line) }

// kill ends the process, unless it has exited already.
func (p *process) kill() { _ = p.Kill() }

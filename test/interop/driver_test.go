package interop

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
)

// patience is the timeout of every wait. It is generous, because its only purpose is to end a test that hangs.
const patience = 4 * time.Minute

// command is an instruction to a driver. A driver is a small program that executes commands with one client library and reports the
// outcomes. Commands and reports are lines of JSON. The scenarios are written once, in Go, so a driver contains no test logic.
type command struct {
	// ID identifies the command. Later commands use it to refer to the session, registration, subscription or call that this command
	// creates.
	ID int    `json:"id"`
	Op string `json:"op"` // join, leave, call, cancel, register, unregister, answer, subscribe, unsubscribe, publish
	// Of is the ID of the command's target: the call for cancel, the registration for unregister and answer, the subscription for
	// unsubscribe, and the session for all other commands.
	Of      int            `json:"of,omitempty"`
	URI     string         `json:"uri,omitempty"`
	Args    []any          `json:"args"`
	Kwargs  map[string]any `json:"kwargs"`
	Options map[string]any `json:"options"`
	// Number, Progress and Error are used by answer. They select the invocation and the kind of reply.
	Number   int    `json:"number,omitempty"`
	Progress bool   `json:"progress,omitempty"`
	Error    string `json:"error,omitempty"`
	Join     *join  `json:"join,omitempty"`
}

// join holds the settings for opening a session.
type join struct {
	URL        string `json:"url"`
	Serializer string `json:"serializer"`
	Realm      string `json:"realm"`
	// Method is the authentication method. If it is empty, the HELLO names no method.
	Method string `json:"method,omitempty"`
	AuthID string `json:"authid,omitempty"`
	// Secret is a ticket, a password, or a private key (32 octets in hexadecimal digits).
	Secret string `json:"secret,omitempty"`
	// CA, Cert and Key are files for TLS.
	CA   string `json:"ca,omitempty"`
	Cert string `json:"cert,omitempty"`
	Key  string `json:"key,omitempty"`
	// ChannelBinding is the kind of TLS channel binding to sign with cryptosign.
	ChannelBinding string `json:"channelBinding,omitempty"`
}

// report is a message from a driver to the test.
type report struct {
	// ID identifies the command that this report belongs to.
	ID int `json:"id"`
	// Kind is "done" or "failed" when the command ends. The other kinds are "progress" for a call, "event" for a subscription,
	// "invocation" and "interrupt" for a registration, and "closed" or "revoked" when the router ends a session or a registration.
	Kind    string         `json:"kind"`
	Args    []any          `json:"args"`
	Kwargs  map[string]any `json:"kwargs"`
	Details map[string]any `json:"details"`
	// Number identifies an invocation.
	Number int `json:"number"`
	// URI is the URI of the ERROR or ABORT that failed the command, or empty for any other failure. Message is the library's error text.
	URI     string `json:"uri"`
	Message string `json:"message"`
}

// driver is the test's connection to a running driver.
type driver struct {
	name    string
	writing sync.Mutex
	in      io.Writer

	mu   sync.Mutex
	last int
	to   map[int]chan *report
	gone error // the reason why the driver stopped, or nil while it runs
}

// startProcess starts a driver as a child process.
func startProcess(name, dir string, environment []string, program string, args ...string) (*driver, error) {
	cmd := exec.Command(program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), environment...)
	cmd.Stderr = os.Stderr
	p, err := testproc.Start(cmd, testproc.Options{Input: true, Output: true})
	if err != nil {
		return nil, fmt.Errorf("starting the driver of %s: %w", name, err)
	}
	atExit = append(atExit, func() {
		// A driver exits when its standard input closes.
		_ = p.Input.Close()
		_ = p.Wait()
	})
	return newDriver(name, p.Input, p.Output), nil
}

// atExit holds the functions that stop the shared processes after all tests.
var atExit []func()

func newDriver(name string, in io.Writer, out io.Reader) *driver {
	d := &driver{name: name, in: in, to: map[int]chan *report{}}
	go d.read(out)
	return d
}

func (d *driver) read(out io.Reader) {
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 16<<20)
	var err error
	for err == nil && lines.Scan() {
		var r report
		if err = json.Unmarshal(lines.Bytes(), &r); err != nil {
			err = fmt.Errorf("the driver of %s printed %q: %w", d.name, lines.Text(), err)
			break
		}
		d.mu.Lock()
		to := d.to[r.ID]
		d.mu.Unlock()
		if to == nil {
			err = fmt.Errorf("the driver of %s sent the report %+v for an unknown command", d.name, r)
			break
		}
		select {
		case to <- &r:
		default:
			err = fmt.Errorf("the driver of %s overflowed the report buffer with %+v", d.name, r)
		}
	}
	if err == nil {
		err = fmt.Errorf("the driver of %s ended (%v)", d.name, lines.Err())
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.gone = err
	for _, to := range d.to {
		select {
		case to <- &report{Kind: "failed", Message: err.Error()}:
		default:
		}
	}
}

// backlog returns how many reports of a command may wait to be read. The channels of all commands live until the tests
// end, so only those with an unbounded number of reports are large.
func (c command) backlog() int {
	if c.Op == "register" || c.Op == "subscribe" {
		return 4096
	}
	return 16
}

// do sends a command to the driver, and returns the command's ID and the channel for its reports.
func (d *driver) do(c command) (id int, reports chan *report) {
	d.writing.Lock()
	defer d.writing.Unlock()
	reports = make(chan *report, c.backlog())
	d.mu.Lock()
	d.last++
	c.ID = d.last
	d.to[c.ID] = reports
	err := d.gone
	d.mu.Unlock()
	if err == nil {
		var line []byte
		if line, err = json.Marshal(c); err == nil {
			_, err = d.in.Write(append(line, '\n'))
		}
	}
	if err != nil {
		reports <- &report{ID: c.ID, Kind: "failed", Message: err.Error()}
	}
	return c.ID, reports
}

// await waits for the next report.
func await(t *testing.T, what string, reports <-chan *report) report {
	t.Helper()
	select {
	case r := <-reports:
		return *r
	case <-time.After(patience):
		t.Fatalf("%s: the driver sent no report within %v", what, patience)
		return report{}
	}
}

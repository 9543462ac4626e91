package contract

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// These are the URIs that the test program registers in the role "service".
const (
	charge = "com.billing.charge"
	block  = "com.billing.block"
	count  = "com.billing.count"
	echo   = "com.billing.echo"
	fail   = "com.billing.fail"
	nested = "com.billing.nested"
	relay  = "com.billing.relay" // relay calls the URI in its argument.
	stall  = "com.billing.stall" // stall opens the stream in its argument, and stops reading after the first item.
	whoami = "com.billing.whoami"
	send   = "com.mail.send"
)

// forever is a number of milliseconds that outlasts each test.
const forever = 3_600_000

// command is an instruction that the caller program reads from standard input, as a line of JSON.
type command struct {
	Do         string            `json:"do"`
	ID         string            `json:"id"`
	URI        string            `json:"uri"`
	Args       []any             `json:"args"`
	Kwargs     map[string]any    `json:"kwargs"`
	Idempotent bool              `json:"idempotent"`
	Timeout    float64           `json:"timeout"` // in seconds
	Instance   string            `json:"instance,omitempty"`
	Custom     map[string]string `json:"custom,omitempty"` // custom options for the command "publish"
}

// callOf returns a call command. Its timeout is longer than the test's own waits, so that it never expires first.
func callOf(id, uri string, args ...any) command {
	return command{Do: "call", ID: id, URI: uri, Args: append([]any{}, args...), Kwargs: map[string]any{}, Timeout: 2 * patience.Seconds()}
}

func (c command) idempotent() command {
	c.Idempotent = true
	return c
}

func (c command) within(timeout time.Duration) command {
	c.Timeout = timeout.Seconds()
	return c
}

func (c command) as(action string) command {
	c.Do = action
	return c
}

// begin sends a command to a caller.
func (p *process) begin(c command) {
	p.t.Helper()
	must.Succeed(p.t, json.NewEncoder(p.Input).Encode(c))
}

// do sends a command and waits for its answer.
func (p *process) do(c command) event {
	p.t.Helper()
	p.begin(c)
	return p.first("answer", c.ID)
}

// receipt names the instance and the lease term that served a call. The procedures charge, block and send return it.
type receipt struct {
	Instance string
	Term     uint64
}

// receipt waits for the result of the call with an id.
func (p *process) receipt(id string) receipt {
	p.t.Helper()
	answer := p.first("answer", id)
	if answer.Error != "" {
		p.t.Fatalf("call %s failed: %s", id, answer.Error)
	}
	var r receipt
	must.Succeed(p.t, json.Unmarshal(answer.Result, &r))
	return r
}

// probe makes a short idempotent call, and returns which instance answered it.
func (p *process) probe(uri string) receipt {
	p.t.Helper()
	id := fmt.Sprint("probe-", time.Now().UnixNano())
	p.begin(callOf(id, uri, id, 0).idempotent())
	return p.receipt(id)
}

// load keeps several non-idempotent calls in flight. It starts new calls only while the test waits in its method until.
type load struct {
	caller *process
	begun  int
	// next, if set, returns the command to send instead of the default call to charge.
	next func(id string, number int) command
}

const openCalls = 16

// until keeps up the load until a condition holds.
func (l *load) until(what string, holds func() bool) {
	l.caller.t.Helper()
	testwait.Poll(l.caller.t, patience, pollInterval, what, func() bool {
		for open := l.begun - l.answered(); open < openCalls; open++ {
			id := fmt.Sprint("load-", l.begun)
			// Vary the duration of the calls, so that some call is always open.
			c := callOf(id, charge, id, l.begun%30)
			if l.next != nil {
				c = l.next(id, l.begun)
			}
			l.caller.begin(c)
			l.begun++
		}
		return holds()
	})
}

// during keeps up the load while a step runs.
func (l *load) during(what string, step func() error) {
	l.caller.t.Helper()
	result := make(chan error, 1)
	go func() { result <- step() }()
	l.until(what, func() bool { return len(result) > 0 })
	must.Succeed(l.caller.t, <-result)
}

func (l *load) answered() int { return len(l.caller.all("answer", "")) }

// awaitProgress keeps up the load until a full batch of new calls has been answered.
func (l *load) awaitProgress() {
	l.caller.t.Helper()
	goal := l.begun + openCalls
	l.until("further answers", func() bool { return l.answered() >= goal })
}

// verify waits for the open calls, and checks that each call succeeded and was executed once.
func (l *load) verify(instances ...*process) {
	t := l.caller.t
	t.Helper()
	l.caller.nth(l.begun, "answer", "")
	executions := map[string]int{}
	for _, instance := range instances {
		for _, e := range instance.all("executed", "") {
			executions[e.ID]++
		}
	}
	for _, answer := range l.caller.all("answer", "") {
		if answer.Error != "" || executions[answer.ID] != 1 {
			t.Errorf("call %s: error %q, executed %d times, want no error and 1 execution", answer.ID, answer.Error, executions[answer.ID])
		}
	}
	t.Logf("%d calls", l.begun)
}

package oracle

import (
	"fmt"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const (
	ms = time.Millisecond
	// forever is the time of an event that has not happened, and the duration of a call that ends only by INTERRUPT.
	forever = judge.Forever
)

// span is an interval, measured from the start of the application.
type span struct{ from, to time.Duration }

func (s span) overlaps(o span) bool        { return s != span{} && s.from <= o.to && o.from <= s.to }
func (s span) has(t time.Duration) bool    { return s.overlaps(span{t, t}) }
func (s span) widen(by time.Duration) span { return span{s.from - by, s.to + by} }
func around(t, margin time.Duration) span  { return span{t, t}.widen(margin) }

// plan describes a generated application, and the faults to inject in the run that has faults.
type plan struct {
	seed       uint64
	programs   []*program
	procedures []*procedure
	jobs       []*job
	faults     []fault
	memory     int64 // limits.memory; 0 is the default
	eventSize  int   // bytes of padding in every eighth publication
	allSides   bool  // partitionPolicy: AllSides instead of the default, Majority
	roster     bool  // if true, programs subscribe to on_join, on_leave and goodbyeTopic

	// Only generateWithSettings sets the following fields.
	settings         []setting
	authorizerDelay  time.Duration
	authorizerCaches bool
	publisher        *program
	otherHistory     string        // the fields uri and match of the eventHistory rule for otherTopic
	othersFirst      bool          // if true, the declarations and histories for unused URIs exist at the start
	editAt           time.Duration // when the declarations for unused URIs are added or removed; 0 means never
}

// program is a simulated client application. It reconnects when the router ends its session.
type program struct {
	number, replica int
	format          wamp.Format
	compresses      bool          // uses WebSocket with compression instead of RawSocket
	joins, leaves   time.Duration // when the program joins (0: before the start) and leaves (0: never)
	crashes         bool          // leaves without GOODBYE
	floods          bool          // keeps calling when memory is used up, so the router may stop reading from it
	reconnect       time.Duration
	stalls          span // the interval in which the program does not read its connection
	freezes         bool // the program sends no pings either while it stalls, so routers take it for frozen
	replaced        bool // another program takes its single procedure while its router is lost
	offers          []offer
	reader          *reader // nil unless the program reads stored events
}

// offer describes when a program registers a procedure.
type offer struct {
	procedure   *procedure
	from, until time.Duration // when the program registers (0: on joining) and unregisters (0: never)
}

type procedure struct {
	uri, invoke, selection string
	concurrency            int
	calleeLimits           bool // if true, concurrency is set in REGISTER instead of the WampProcedure
	hold, timeout          time.Duration
	idempotent, outliers   bool
	localRotation          bool
	keyWaits               bool
	prefix                 bool // registered as a prefix, and called with several URIs
	discloses              bool // if true, the callees request caller disclosure
	failover               bool
	callees                []*program
	fairBy                 string        // spec.queue.fairness.by; empty without spec.queue
	share                  string        // spec.queue.share
	queueTimeout           time.Duration // spec.queue.timeout; 0 if unset
}

// job is a call that a program makes, and what its callee does with it.
type job struct {
	number    int
	procedure *procedure
	caller    *program // nil for a nested job, which its parent's callee calls
	at        time.Duration
	size      int
	key       string
	pieces    int // number of pieces of a progressive call after the first
	timeout   time.Duration
	cancel    time.Duration // delay from CALL to CANCEL; 0 means no CANCEL
	mode      string
	addressee *program // nil unless the call names its callee
	overHTTP  bool

	work   time.Duration
	stream int  // size of the progressive results during the work; 0 is none
	nested *job // a call that the callee makes after its work, and awaits before it answers
	fails  bool
	// answerSize is the padding of the final result or error.
	answerSize int
	// declines is how many callees answer wamp.error.unavailable before one accepts the call.
	declines int
}

type faultKind string

const (
	drain faultKind = "drain"
	kill  faultKind = "kill"
	pause faultKind = "pause"
	split faultKind = "split"
)

type fault struct {
	kind    faultKind
	replica int
	after   time.Duration // delay since the start of the run or the end of the previous fault
	lasts   time.Duration
	// script, if it is not nil, injects and ends a variant of the fault.
	script func()
	// oneLink limits a split to the link to the next replica, which the third one can relay.
	oneLink bool
}

// shared reports whether the procedure's policy spreads calls over all callees.
func (p *procedure) shared() bool { return p.invoke == "roundrobin" || p.invoke == "random" }

// match returns the matching policy of a pattern, or "".
func (p *procedure) match() string {
	switch {
	case p.prefix:
		return "prefix"
	case strings.Contains(p.uri, ".."):
		return "wildcard"
	}
	return ""
}

// stable reports whether the callees are the same from start to end.
func (p *procedure) stable() bool {
	for _, callee := range p.callees {
		for _, o := range callee.offers {
			if o.procedure == p && o.from+o.until+callee.leaves > 0 {
				return false
			}
		}
	}
	return true
}

// deadline returns the timeout that applies to the call, or forever.
func (j *job) deadline() time.Duration {
	return min(orForever(j.timeout), orForever(j.procedure.timeout))
}

func (j *job) uri() string {
	if j.procedure.prefix {
		return fmt.Sprintf("%s.%d", j.procedure.uri, j.number%3)
	}
	return strings.Replace(j.procedure.uri, "..", fmt.Sprintf(".%d.", j.number%3), 1)
}

func orForever(d time.Duration) time.Duration {
	if d == 0 {
		return forever
	}
	return d
}

func (p *procedure) fields() string {
	fields := []string{"invoke: " + p.invoke, "hold: " + p.hold.String()}
	add := func(when bool, field string) {
		if when {
			fields = append(fields, field)
		}
	}
	selection := p.selection
	if p.keyWaits {
		selection += ", whenBusy: Wait"
	}
	add(p.selection != "", "selection: {by: "+selection+"}")
	add(p.concurrency > 0 && !p.calleeLimits, fmt.Sprint("concurrency: ", p.concurrency))
	add(p.timeout > 0, "timeout: "+p.timeout.String())
	add(p.idempotent, "idempotent: true")
	add(p.outliers, "outlierDetection: {}")
	add(p.localRotation, "rotation: Replica")
	add(p.match() != "", "match: "+p.match())
	add(p.failover, "failover: {}")
	add(p.fairBy != "", p.queueField())
	return strings.Join(fields, ", ")
}

func (p *plan) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d calls, limits.memory %d, AllSides %t\n", len(p.jobs), p.memory, p.allSides)
	for _, procedure := range p.procedures {
		fmt.Fprintf(&b, "%s: %s", procedure.uri, procedure.fields())
		if procedure.calleeLimits && procedure.concurrency > 0 {
			fmt.Fprintf(&b, "; REGISTER with concurrency %d", procedure.concurrency)
		}
		b.WriteString("\n")
	}
	for _, program := range p.programs {
		if len(program.offers) == 0 && program.stalls == (span{}) {
			continue
		}
		fmt.Fprintf(&b, "p%d@r%d: leaves %v, stalls %v-%v, serves", program.number, program.replica, program.leaves, program.stalls.from, program.stalls.to)
		for _, o := range program.offers {
			fmt.Fprintf(&b, " %s", o.procedure.uri)
			if o.from+o.until > 0 {
				fmt.Fprintf(&b, "(%v-%v)", o.from, o.until)
			}
		}
		b.WriteString("\n")
	}
	return b.String()
}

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

// plan describes a generated application, and the faults of its third run.
type plan struct {
	seed       uint64
	programs   []*program
	procedures []*procedure
	jobs       []*job
	faults     []fault
	memory     int64 // limits.memory; 0 is the default
	eventSize  int   // the padding of every eighth publication
	roster     bool  // programs subscribe to on_join, on_leave and lastWords

	// Only generateWithSettings sets the following fields.
	settings         []setting
	authorizerDelay  time.Duration
	authorizerCaches bool
	publisher        *program
	otherHistory     string        // uri and match of the history of otherTopic
	othersFirst      bool          // the declarations and histories for other URIs exist at the start
	editAt           time.Duration // when they are added or removed; 0 is never
}

// program is a client. It connects again when the router ends its session.
type program struct {
	number, replica int
	format          wamp.Format
	compresses      bool          // uses WebSocket with compression instead of RawSocket
	joins, leaves   time.Duration // 0 means that it joins before the start, or never leaves
	crashes         bool          // leaves without GOODBYE
	floods          bool          // keeps calling when memory is used up, so the router may stop reading from it
	reconnect       time.Duration
	stalls          span // the time in which it does not read
	offers          []offer
	reader          *reader // nil unless it reads stored events
}

// offer is a registration of a program.
type offer struct {
	procedure   *procedure
	from, until time.Duration // 0 means on joining for from, and never for until
}

type procedure struct {
	uri, invoke, selection string
	concurrency            int
	calleeLimits           bool // concurrency is an option of REGISTER, and is not declared
	hold, timeout          time.Duration
	idempotent, outliers   bool
	localRotation          bool
	keyWaits               bool
	prefix                 bool // registered as a prefix, and called with several URIs
	discloses              bool // its callees ask for the caller
	failover               bool
	callees                []*program
	fairBy                 string        // empty without spec.queue
	share                  string        // queue.share
	queueTimeout           time.Duration // 0 is unset
}

// job is a call that a program makes, and what its callee does with it.
type job struct {
	number    int
	procedure *procedure
	caller    *program // nil if it is nested
	at        time.Duration
	size      int
	key       string
	pieces    int // further pieces of the call
	timeout   time.Duration
	cancel    time.Duration // after the CALL; 0 is never
	mode      string
	addressee *program // nil unless the call names its callee
	overHTTP  bool

	work   time.Duration
	stream int  // size of the progressive results during the work; 0 is none
	nested *job // called after the work, and awaited
	fails  bool
	// answerSize is the padding of the final result or error.
	answerSize int
	// declines is how many callees answer wamp.error.unavailable before one accepts it.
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
	after   time.Duration // since the start, or since the end of the previous fault
	lasts   time.Duration
}

// shared reports whether any callee may get a call.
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
	fields := []string{"invoke: " + p.invoke}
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
	add(p.hold > 0, "hold: "+p.hold.String())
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
	fmt.Fprintf(&b, "%d calls, limits.memory %d\n", len(p.jobs), p.memory)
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

package day

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
)

// kind is the type of a record.
type kind string

const (
	// Records of these kinds begin an operation. A kindEnd record with the same ID completes it.
	kindCall        kind = "call"
	kindStream      kind = "stream"
	kindPublication kind = "publication"
	kindHandler     kind = "handler"
	kindJob         kind = "job"
	kindEnd         kind = "end"

	// Records of these kinds stand alone, and have no end record.
	kindEvent kind = "event"
	kindGap   kind = "gap"
	kindReady kind = "ready"
)

// record is a line of JSON that a program prints.
type record struct {
	Kind kind
	// At is the time of the record, in microseconds since the Unix epoch.
	At  int64
	ID  string
	URI string
	// Subject is the first argument of the call or event. It identifies an event, and the calls that belong to one order.
	Subject    string
	Idempotent bool
	// Call is the ID of the call that a handler answers, and Term the term of a handler or job.
	Call string
	Term uint64
	outcome
}

// outcome is how an operation has ended.
type outcome struct {
	// Error is a URI, or empty after a success. Text is the whole message.
	Error, Text string
	NotExecuted bool
	// Abandoned is true if the program gave up the operation, because its own caller left or its process exited.
	Abandoned bool
	// Parts is the number of a stream's partial results.
	Parts int
}

// operation is a record, with its outcome once it has ended.
type operation struct {
	record
	// by names the process that performed the operation.
	by string
	// life is the time span of the operation. It ends at judge.Forever while the operation is open.
	life judge.Span
}

func (o *operation) open() bool { return o.life.To == judge.Forever }

func (o *operation) succeeded() bool { return !o.open() && o.Error == "" && !o.Abandoned }

func (o *operation) duration() time.Duration { return o.life.To - o.life.From }

// isRequest reports whether the operation is a call, a stream or a publication.
func (o *operation) isRequest() bool {
	return o.Kind == kindCall || o.Kind == kindStream || o.Kind == kindPublication
}

// service returns the name of the program that performed the operation. That name is the prefix of the instance's name.
func (o *operation) service() string {
	name, _, _ := strings.Cut(o.by, "-")
	return name
}

func (o *operation) String() string {
	return fmt.Sprintf("%s %s by %s from %.3f s to %.3f s", o.Kind, o.URI, o.by, o.life.From.Seconds(), o.life.To.Seconds())
}

// journal collects the records of all programs. Its methods may be called from any goroutine.
type journal struct {
	// epoch is the time 0 of all spans. It has no monotonic reading, because the programs report the wall clock.
	epoch time.Time

	mu sync.Mutex
	// log gets each record and note as a line of text.
	log        io.Writer
	operations []*operation
	open       map[string]*operation
}

// newJournal returns an empty journal, which also writes its records to log.
func newJournal(log io.Writer) *journal {
	return &journal{epoch: time.Now().Round(0), log: log, open: map[string]*operation{}}
}

func (j *journal) now() time.Duration { return time.Since(j.epoch) }

// notef writes a line about an action of the simulation to the journal's log.
func (j *journal) notef(format string, args ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	fmt.Fprintf(j.log, "%9.3f ==== %s %s\n", j.now().Seconds(), time.Now().Format("15:04:05.000"), fmt.Sprintf(format, args...))
}

// read adds an instance's records to the journal until its output ends, and then marks its open operations as abandoned.
// Other lines of output are only logged.
func (j *journal) read(instance string, output io.Reader) {
	lines := bufio.NewReader(output)
	for {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			break
		}
		var r record
		if err := json.Unmarshal(line, &r); err != nil {
			j.notef("%s: %s", instance, strings.TrimSpace(string(line)))
			continue
		}
		j.add(instance, r, line)
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	for id, o := range j.open {
		if o.by == instance {
			o.life.To = j.now()
			o.Abandoned = true
			delete(j.open, id)
		}
	}
}

func (j *journal) add(instance string, r record, line []byte) {
	at := time.UnixMicro(r.At).Sub(j.epoch)
	j.mu.Lock()
	defer j.mu.Unlock()
	fmt.Fprintf(j.log, "%9.3f %s %s", at.Seconds(), instance, line)
	switch r.Kind {
	case kindEnd:
		if o := j.open[r.ID]; o != nil {
			o.life.To = at
			o.outcome = r.outcome
			delete(j.open, r.ID)
		}
	case kindEvent, kindGap, kindReady:
		j.operations = append(j.operations, &operation{record: r, by: instance, life: judge.Span{From: at, To: at}})
	default:
		o := &operation{record: r, by: instance, life: judge.Since(at)}
		j.operations = append(j.operations, o)
		j.open[r.ID] = o
	}
}

// find returns copies of the operations for which match is true.
func (j *journal) find(match func(*operation) bool) []*operation {
	j.mu.Lock()
	defer j.mu.Unlock()
	var found []*operation
	for _, o := range j.operations {
		if match(o) {
			snapshot := *o
			found = append(found, &snapshot)
		}
	}
	return found
}

func (j *journal) has(match func(*operation) bool) bool { return len(j.find(match)) > 0 }

// jobHolder returns the instance that runs the job of a service, or "".
func (j *journal) jobHolder(service string) string {
	for _, job := range j.find(func(o *operation) bool { return o.Kind == kindJob && o.open() && o.service() == service }) {
		return job.by
	}
	return ""
}

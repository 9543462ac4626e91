package report

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/incidents"
	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Recorders send each other notes with what only one of them knows. A note may be lost, which makes a history less
// precise and has no other effect. A recorder greets each router that it has not heard from, and so learns which
// routers are of a release that takes notes.

const (
	// maxNoteBytes is the size of the notes that may wait for the recorder, and the largest note that it sends.
	maxNoteBytes = 8 << 20
	// heirs is how many routers get the history of one that stops.
	heirs = 2
	// handOverWait bounds the time that a stopping router waits for its recorder.
	handOverWait = 500 * time.Millisecond
)

// note is one message between recorders. Later releases may add fields.
type note struct {
	// Greets asks for a note in return.
	Greets bool `json:"greets,omitempty"`
	// Departures are the instances that have left the sender.
	Departures []formerInstance `json:"departures,omitempty"`
	// Ran are the subjects whose lease was released at the sender.
	Ran []view.Subject `json:"ran,omitempty"`
	// History is that of a sender which stops.
	History *incidents.History `json:"history,omitempty"`
}

type receivedNote struct {
	from    cluster.MemberID
	content string
}

// ReceiveNote takes a note of another router. It never blocks.
func (r *Recorder) ReceiveNote(from *registry.Member, content string) {
	r.note(func(p *pendingChanges) {
		if p.noteBytes+len(content) <= maxNoteBytes {
			p.noteBytes += len(content)
			p.notes = append(p.notes, receivedNote{from.ID, strings.Clone(content)})
		}
	})
}

// readNotes applies the notes that have arrived.
func (r *Recorder) readNotes(received []receivedNote) {
	for _, one := range received {
		var n note
		if json.Unmarshal([]byte(one.content), &n) != nil {
			continue
		}
		if sender := r.members[one.from]; sender != nil {
			sender.takesNotes = true
			if n.Greets {
				r.send(&note{}, sender)
			}
		}
		r.recordDepartures(n.Departures)
		r.Jobs.noteRan(n.Ran)
		if n.History != nil {
			r.mu.Lock()
			r.log.Inherit(n.History)
			r.mu.Unlock()
		}
	}
}

// send sends a note to routers, and returns how many links have taken it.
func (r *Recorder) send(n *note, to ...*memberState) (sent int) {
	if len(to) == 0 {
		return 0
	}
	encoded, err := json.Marshal(n)
	if err != nil || len(encoded) > maxNoteBytes {
		return 0
	}
	content := string(encoded)
	for _, member := range to {
		if r.reporter.realms.Node.SendNote(member.Member, content) {
			sent++
		}
	}
	return sent
}

// peers returns the other routers that selects reports true for.
func (r *Recorder) peers(selects func(*memberState) bool) (found []*memberState) {
	for _, member := range r.members {
		if selects(member) {
			found = append(found, member)
		}
	}
	return found
}

func (r *Recorder) broadcast(n *note) {
	r.send(n, r.peers(func(*memberState) bool { return true })...)
}

// greet greets the routers that have sent no note yet.
func (r *Recorder) greet() {
	silent := r.peers(func(m *memberState) bool { return !m.takesNotes })
	r.Jobs.setComplete(len(silent) == 0)
	r.send(&note{Greets: true}, silent...)
}

// tellOfJobs tells all routers which leases were released here.
func (r *Recorder) tellOfJobs() {
	var ran []view.Subject
	for _, key := range r.Jobs.takeReleased() {
		subject, declared := r.reporter.subjectOf(key)
		if declared {
			ran = append(ran, subject)
		}
	}
	if len(ran) > 0 {
		r.Jobs.noteRan(ran)
		r.broadcast(&note{Ran: ran})
	}
}

// HandOver counts the last calls of a router that stops, and passes its history to others.
func (r *Recorder) HandOver() {
	r.mu.Lock()
	recording := !r.since.IsZero()
	r.mu.Unlock()
	if !recording {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), handOverWait)
	defer cancel()
	done := make(chan struct{})
	select {
	case r.stopping <- done:
	case <-ctx.Done():
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}

// handOver implements HandOver in the goroutine of Run. A router that is known to take notes comes first.
func (r *Recorder) handOver() {
	r.compare()
	r.sample(time.Now())
	r.logIncidents(true)
	history := &note{History: r.HistoryOf(r.reporter, nil)}
	staying := func(takesNotes bool) []*memberState {
		return r.peers(func(m *memberState) bool { return m.takesNotes == takesNotes && !m.Draining.Load() })
	}
	sent := 0
	for _, member := range slices.Concat(staying(true), staying(false)) {
		if sent < heirs {
			sent += r.send(history, member)
		}
	}
}

package report

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/view"
	"github.com/wamp-operator/wamp-operator/internal/view/incidents"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/wire"
	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
)

// The Recorders of a cluster's routers send each other messages, with facts that only the sender can observe. A message may
// be lost, which makes a history less precise and has no other effect.

const (
	// maxPeerMessageBytes limits the messages that the Recorders of different routers exchange: both the total size of the
	// queued incoming messages, and the size of each outgoing message.
	maxPeerMessageBytes = 8 << 20
	// historyCopies is the number of routers to which a stopping router sends its incident history.
	historyCopies = 2
	// historyTransferTimeout is the longest time that a stopping router waits for its incident history to be sent to other
	// routers.
	historyTransferTimeout = 500 * time.Millisecond
)

// peerMessage is a JSON message from one router's Recorder to another's. Later releases may add fields.
type peerMessage struct {
	// InstanceExits lists the instances at the sending router that have stopped or crashed.
	InstanceExits []formerInstance `json:"departures,omitempty"`
	// ReleasedLeases lists the services and procedures whose job has released its lease at the sending router.
	ReleasedLeases []view.Subject `json:"ran,omitempty"`
	// History is the sending router's incident history, if that router is stopping.
	History *incidents.History `json:"history,omitempty"`
	// Calls holds the sending router's failed and slow calls, if that router is stopping. CallsPassedOn is true once it has
	// sent them to another router.
	Calls         *view.EndedCalls `json:"calls,omitempty"`
	CallsPassedOn bool             `json:"callsPassedOn,omitempty"`
	// Deliveries holds the calls of the receiving router's callers that have failed, or were slow, at the sending router.
	Deliveries view.Deliveries `json:"deliveries,omitempty"`
	// RecoveryQueries asks which procedures have answered since a failure. Recoveries holds the confirmed queries.
	RecoveryQueries []recoveryQuery `json:"recoveryQueries,omitempty"`
	Recoveries      []recoveryQuery `json:"recoveries,omitempty"`
}

type receivedPeerMessage struct {
	from    member.ID
	content string
}

// ReceivePeerMessage queues a message from another router's Recorder, or drops it if the queue is full. It never blocks.
func (r *Recorder) ReceivePeerMessage(from *registry.Member, content string) {
	r.updatePending(func(p *pendingChanges) {
		if p.peerMessageBytes+len(content) <= maxPeerMessageBytes {
			p.peerMessageBytes += len(content)
			p.peerMessages = append(p.peerMessages, receivedPeerMessage{from.ID, strings.Clone(content)})
		}
	})
}

// applyPeerMessages applies the messages received from other routers' Recorders.
func (r *Recorder) applyPeerMessages(received []receivedPeerMessage) {
	for _, one := range received {
		var n peerMessage
		if json.Unmarshal([]byte(one.content), &n) != nil {
			continue
		}
		if sender := cmp.Or(r.members[one.from], r.departed[one.from]); sender != nil {
			r.applyMessageOf(sender, &n)
		}
		if n.Calls != nil {
			r.reporter.realms.Calls.Inherit(n.Calls)
		}
		r.finder.noteRecoveries(n.Recoveries)
		r.recordInstanceExits(n.InstanceExits)
		r.Jobs.recordLeasesHeld(n.ReleasedLeases)
		if n.History != nil {
			r.mu.Lock()
			r.log.Inherit(n.History)
			r.mu.Unlock()
		}
	}
}

// applyMessageOf applies the parts of a message that depend on its sender.
func (r *Recorder) applyMessageOf(sender *memberState, n *peerMessage) {
	if len(n.Deliveries) > 0 {
		r.reporter.realms.Calls.NoteCallees(sender.Replica, n.Deliveries)
	}
	sender.callsPassedOn = sender.callsPassedOn || n.CallsPassedOn
	r.confirmRecoveries(n.RecoveryQueries, sender)
}

// noteLostCalls records in the call log if a router has left without passing on its failed and slow calls.
func (r *Recorder) noteLostCalls() {
	for _, member := range r.departed {
		if !member.callsPassedOn {
			r.reporter.realms.Calls.NoteLoss()
		}
	}
	clear(r.departed)
}

// sendDeliveries sends the callers' routers what this router has recorded about their failed and slow calls since the last time.
func (r *Recorder) sendDeliveries() {
	in := r.reporter.realms
	for router, deliveries := range in.Calls.TakeDeliveries() {
		if router == "" {
			in.Calls.NoteCallees(in.Replica, deliveries)
			continue
		}
		r.send(&peerMessage{Deliveries: deliveries}, r.peers(func(m *memberState) bool { return m.Replica == router })...)
	}
}

// send sends n to the given routers, and returns for how many of them a link has accepted it.
func (r *Recorder) send(n *peerMessage, to ...*memberState) (sent int) {
	if len(to) == 0 {
		return 0
	}
	encoded, err := json.Marshal(n)
	if err != nil || len(encoded) > maxPeerMessageBytes {
		return 0
	}
	note := wire.Note{Kind: wire.NoteReport, Content: string(encoded)}
	for _, member := range to {
		if r.reporter.realms.Node.SendNote(member.Member, note) {
			sent++
		}
	}
	return sent
}

// peers returns the other routers for which selects returns true.
func (r *Recorder) peers(selects func(*memberState) bool) (found []*memberState) {
	for _, member := range r.members {
		if selects(member) {
			found = append(found, member)
		}
	}
	return found
}

func (r *Recorder) broadcast(n *peerMessage) {
	r.send(n, r.peers(func(*memberState) bool { return true })...)
}

// broadcastReleasedLeases tells all other routers which leases this router's sessions have released.
func (r *Recorder) broadcastReleasedLeases() {
	var ran []view.Subject
	for _, key := range r.Jobs.takeReleased() {
		subject, declared := r.reporter.subjectOf(key)
		if declared {
			ran = append(ran, subject)
		}
	}
	if len(ran) > 0 {
		r.Jobs.recordLeasesHeld(ran)
		r.broadcast(&peerMessage{ReleasedLeases: ran})
	}
}

// TransferHistory takes a last sample of this stopping router's call counts, and sends its incident history and its
// failed and slow calls to other routers. It waits at most historyTransferTimeout.
func (r *Recorder) TransferHistory() {
	r.mu.Lock()
	recording := !r.since.IsZero()
	r.mu.Unlock()
	if !recording {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), historyTransferTimeout)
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

// transferHistory does the work of TransferHistory. It runs in the goroutine of Run.
func (r *Recorder) transferHistory() {
	r.recordChanges()
	r.sample(time.Now())
	r.logIncidents(true)
	r.passOn(&peerMessage{History: r.HistoryOf(r.reporter, nil)})
	if r.passOn(&peerMessage{Calls: EndedCalls(r.reporter)}) {
		r.broadcast(&peerMessage{CallsPassedOn: true})
	}
}

// passOn sends n to historyCopies routers that are not stopping, and reports whether it has reached any.
func (r *Recorder) passOn(n *peerMessage) bool {
	sent := 0
	for _, member := range r.peers(func(m *memberState) bool { return !m.Draining.Load() }) {
		if sent < historyCopies {
			sent += r.send(n, member)
		}
	}
	return sent > 0
}

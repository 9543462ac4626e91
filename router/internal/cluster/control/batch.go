package control

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Each update of this router's registry records costs a message to every other router and an ack from each. So client
// requests that arrive together form a batch. Their records are sent as one update, once all registrations of the batch are
// approved or refused.
//
// Only additions to the registry are held back for a batch, and only if no client knows of them and no election of an active
// callee reads them. Everything else is sent at the end of the Machine's current step, behind the held records: other
// changes, and the answers to another router's probe or request to take over hash slots. To the other routers, a held record
// looks like a client request that arrived a little later.

const (
	// maxBatchDelay is how long a batch of client requests may hold back its registry changes from other routers, and keep
	// further requests waiting. It has no timer of its own: the Machine checks it at each step, at the latest in the next
	// Tick.
	maxBatchDelay = 10 * time.Millisecond
	// requestBurstWindow is how long further client requests are expected after a batch of them has begun. During that time, a new
	// session is announced to other routers only together with the next registry change.
	requestBurstWindow = 100 * time.Millisecond
)

// sendUrgency says how soon a change of this router's registry records must be sent to the other routers. No change waits beyond
// the next Machine.Tick.
type sendUrgency uint8

const (
	// sendWithNextChange delays sending a registry change until another change is sent. It is used for a new session, since no
	// client request waits for that announcement.
	sendWithNextChange sendUrgency = iota
	// sendAfterApprovals delays sending a registry change until all REGISTERs that arrived in the current batch are approved or
	// refused.
	sendAfterApprovals
	// sendAtOnce sends a registry change to the other routers at the end of the Machine's current step.
	sendAtOnce
)

// batch tracks the latest group of client requests that arrived together. Their registry changes are sent to the other
// routers in one message.
type batch struct {
	began time.Time
	// The batch's registration requests have the numbers from firstRequest to lastRequest. unansweredRequests counts those
	// that are neither approved nor refused yet.
	firstRequest, lastRequest uint64
	unansweredRequests        int
	// version is the version number of this router's registry records after the batch's latest change.
	version uint64
}

func (b *batch) has(a *pendingRegistration) bool {
	return b.firstRequest <= a.number && a.number <= b.lastRequest
}

// Batch calls the function requests, which passes client requests such as REGISTERs to m. The resulting registry changes are
// sent to the other routers together. EndStep must follow.
func (m *Machine) Batch(requests func()) {
	m.flushDelayedRecords()
	first := m.lastRequestNumber + 1
	requests()
	m.batch = batch{began: m.Now, firstRequest: first, lastRequest: m.lastRequestNumber, version: m.Own.Version}
	for number := first; number <= m.lastRequestNumber; number++ {
		if m.pendingRegistrations[number] != nil {
			m.batch.unansweredRequests++
		}
	}
}

// BatchOpen reports whether the latest batch of client requests is younger than maxBatchDelay and not fully answered.
func (m *Machine) BatchOpen() bool {
	unconfirmed := len(m.confirmations) > 0 && m.confirmations[0].version <= m.batch.version
	return (m.batch.unansweredRequests > 0 || unconfirmed) && m.Now.Sub(m.batch.began) < maxBatchDelay
}

// InsertSession adds the local session e to the replicated registry. During a burst of requests, other routers learn of it
// only with the next registry change, registration request or tick. So it must not be used for a session that they count
// towards a limit.
func (m *Machine) InsertSession(e registry.Record) {
	u := sendAtOnce
	if m.Now.Sub(m.batch.began) < requestBurstWindow {
		u = sendWithNextChange
	}
	m.insertOwn(e, nil, u)
}

// insertGranted adds the registration e to the replicated registry, after its request a was approved.
func (m *Machine) insertGranted(a *pendingRegistration, e registry.Record) {
	if !m.batch.has(a) {
		m.insertOwn(e, a.callee, sendAtOnce)
		return
	}
	u := sendAfterApprovals
	name := a.key.Procedure()
	if d := m.Table.Declaration(name); name.IsService() || d != nil && (d.Failover != nil || d.Service != "") {
		u = sendAtOnce // the election of the active callee may wait for this registration
	}
	m.insertOwn(e, a.callee, u)
	m.batch.version = m.Own.Version
}

// mayGetMetaEvents reports whether a record is a subscription that may match the topic of a meta event.
func mayGetMetaEvents(k registry.RecordKey) bool {
	return k.Kind == registry.SubscriptionRecord && (k.Match != wamp.Exact || strings.HasPrefix(k.URI, "wamp."))
}

// flushDue sends this router's unsent registry changes to the other routers, unless all of them may still wait to be
// batched.
func (m *Machine) flushDue() {
	l := &m.Own
	awaitsGrants := m.batch.unansweredRequests > 0 && m.BatchOpen()
	if l.urgency == sendAtOnce || l.urgency == sendAfterApprovals && !awaitsGrants || len(l.add) >= m.MaxStepSize {
		m.FlushOwn()
	}
}

// flushDelayedRecords sends the other routers the new registry records that earlier steps of the Machine held back for
// batching. Changes made in the current step stay unsent.
func (m *Machine) flushDelayedRecords() {
	l := &m.Own
	if l.delayedAdds == 0 {
		return
	}
	d := &RecordsChange{From: l.Flushed, To: l.Flushed + uint64(l.delayedAdds), Add: slices.Clone(l.add[:l.delayedAdds])}
	l.add = slices.Delete(l.add, 0, l.delayedAdds)
	l.delayedAdds = 0
	l.Flushed = d.To
	if l.Flushed == l.Version {
		l.urgency = sendWithNextChange
	}
	m.sendChange(d)
}

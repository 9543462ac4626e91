package control

import (
	"slices"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/router/cluster/registry"
)

// Each change of this router's record list costs a message to every member and an ack from each. So requests that arrive
// together form a batch, whose records are sent as one change when the owners have answered all of its registration
// requests.
//
// Only additions are held back, and only those that no client knows of and that no election reads. Every other change
// is sent at the end of its step, behind the held records. So is the answer to a probe or to a slot claim. To the other
// members, a held record looks like a request that arrived a little later.

const (
	// batchTime is how long a batch of requests may delay sending its registry changes to other routers, and keep further
	// requests waiting. The machine's next input after that time ends the wait, at the latest the next tick.
	batchTime = 10 * time.Millisecond
	// burstTime is how long after the start of a batch of requests more are expected. During that time, a new session is
	// announced to other routers together with the next registry change.
	burstTime = 100 * time.Millisecond
)

// urgency says how soon a change of this router's record list must be sent to the other members. Machine.Tick sends all
// changes.
type urgency uint8

const (
	// withNextChange delays a change until another change is sent. It is for a session's record, which no request waits for.
	withNextChange urgency = iota
	// afterGrants delays a change until the owners have answered all registration requests of the current batch.
	afterGrants
	// atOnce sends a change to the other routers as soon as the machine has handled the current input.
	atOnce
)

// batch is the latest group of requests that entered the machine together.
type batch struct {
	began time.Time
	// The batch's registration requests have the numbers from firstAsk to lastAsk. openAsks is how many of them are
	// unanswered.
	firstAsk, lastAsk uint64
	openAsks          int
	// version is the version of this router's record list that contains all records of the batch so far.
	version uint64
}

func (b *batch) has(a *pendingAsk) bool { return b.firstAsk <= a.number && a.number <= b.lastAsk }

// Batch calls requests, and treats the requests that it passes to the machine as one batch, whose records are sent together.
// EndStep must follow.
func (m *Machine) Batch(requests func()) {
	m.flushHeld()
	first := m.lastAsk + 1
	requests()
	m.batch = batch{began: m.Now, firstAsk: first, lastAsk: m.lastAsk, version: m.Own.Version}
	for number := first; number <= m.lastAsk; number++ {
		if m.asks[number] != nil {
			m.batch.openAsks++
		}
	}
}

// BatchOpen reports whether the latest batch has requests without an answer, and is younger than batchTime.
func (m *Machine) BatchOpen() bool {
	unconfirmed := len(m.confirmations) > 0 && m.confirmations[0].version <= m.batch.version
	return (m.batch.openAsks > 0 || unconfirmed) && m.Now.Sub(m.batch.began) < batchTime
}

// InsertSession adds a session's record to this router's list, like InsertOwn. During a burst of requests, the record is
// sent to the other members only with the next change, or before the next request to an owner. So it must not be used for a
// session that other members count towards a limit.
func (m *Machine) InsertSession(e registry.Record) {
	u := atOnce
	if m.Now.Sub(m.batch.began) < burstTime {
		u = withNextChange
	}
	m.insertOwn(e, nil, u)
}

// insertGranted adds e, the registration that the owner has granted for a, to this router's record list.
func (m *Machine) insertGranted(a *pendingAsk, e registry.Record) {
	if !m.batch.has(a) {
		m.insertOwn(e, a.callee, atOnce)
		return
	}
	u := afterGrants
	name := a.key.Procedure()
	if d := m.Table.Declaration(name); name.IsService() || d != nil && (d.Failover != nil || d.Service != "") {
		u = atOnce // an election may wait for this callee
	}
	m.insertOwn(e, a.callee, u)
	m.batch.version = m.Own.Version
}

// mayGetMetaEvents reports whether a record is a subscription that may match the topic of a meta event.
func mayGetMetaEvents(k registry.RecordKey) bool {
	return k.Kind == registry.SubscriptionRecord && (k.Match != registry.Exact || strings.HasPrefix(k.URI, "wamp."))
}

// flushDue sends the unsent changes of this router's record list, unless all of them can wait.
func (m *Machine) flushDue() {
	l := &m.Own
	awaitsGrants := m.batch.openAsks > 0 && m.BatchOpen()
	if l.urgency == atOnce || l.urgency == afterGrants && !awaitsGrants || len(l.add) >= m.MaxStepSize {
		m.FlushOwn()
	}
}

// flushHeld sends the records that earlier steps have held back for batching, as a separate RecordsChange.
func (m *Machine) flushHeld() {
	l := &m.Own
	if l.held == 0 {
		return
	}
	d := &RecordsChange{From: l.Flushed, To: l.Flushed + uint64(l.held), Add: slices.Clone(l.add[:l.held])}
	l.add = slices.Delete(l.add, 0, l.held)
	l.held = 0
	l.Flushed = d.To
	if l.Flushed == l.Version {
		l.urgency = withNextChange
	}
	m.sendChange(d)
}

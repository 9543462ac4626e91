package broker

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// A router detects a missing history event when the next event from the same router arrives. That does not work for a
// router's last events. So a router that shuts down announces the timestamp of its last event, and any other departure from
// the cluster is treated as a possible loss.

const (
	// lossPseudoRouterID is the key under which a subscriber's history position stores the time of the latest loss of events
	// that it was notified of. A position maps router ids to timestamps. Real ids are odd, so none equals this key.
	lossPseudoRouterID = 2
	// peerAbsenceTimeout is how long another router may be absent from the cluster before resumable subscriptions are warned that
	// events may be missing. A short network partition loses no events.
	peerAbsenceTimeout = 10 * time.Second
	// reportStagger spaces out the checks for lost history events that the remaining routers make after a router has left.
	// Each checks this much later than the previous one, so that normally only the first reports a loss.
	reportStagger = 200 * time.Millisecond
	// maxAbsentPeers limits how many departed routers are still tracked after the loss of their events was reported.
	maxAbsentPeers = 256

	leavingOption, lastEventOption = "leaving", "last"
)

// peerTracker tracks the other routers of a realm with an event history, to detect when a router leaves and its last events
// may be lost.
type peerTracker struct {
	mu                sync.Mutex // locked before sequencer.mu
	peers             map[string]*peer
	shutdownAnnounced bool
}

type peer struct {
	replica   string
	state     peerState
	lastEvent *wampext.Position // the router's last event, if it has announced its shutdown
	// timer starts the check for lost history events after the peer has left the cluster, and is nil if no check is pending.
	// lastLoss is the timestamp of the latest loss that had been reported when the timer was started. The check reports
	// nothing if a newer loss has been reported since.
	timer    *time.Timer
	lastLoss uint64
}

type peerState int

const (
	peerPresent peerState = iota
	peerAbsent
	// peerReplaced means that a new process runs under the router's name. A possible loss of events is then reported, even
	// if one was already reported for the router's absence. The old process may have accepted events while it was cut off.
	peerReplaced
)

// MembersChanged must be called when a router may have joined or left the cluster. It schedules a check for lost history
// events for each router that has left, and returns quickly.
func (b *Broker) MembersChanged() {
	d := &b.peerTracker
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.shutdownAnnounced || len(b.history.Load().topics) == 0 && len(d.peers) == 0 {
		return
	}
	self, others := b.realm.Members()
	stagger := reportStagger
	for id, replica := range others {
		d.peer(id).replica = replica
		if id < self {
			stagger += reportStagger
		}
	}
	replicas := slices.Collect(maps.Values(others))
	for id, p := range d.peers {
		state, wait := peerAbsent, peerAbsenceTimeout
		if _, live := others[id]; live {
			state = peerPresent
		} else if p.state == peerReplaced || p.lastEvent == nil && slices.Contains(replicas, p.replica) {
			state, wait = peerReplaced, 0
		}
		if state == p.state {
			continue
		}
		p.stopTimer()
		if p.state = state; state != peerPresent {
			p.lastLoss = b.acceptedPosition().Of(lossPseudoRouterID)
			p.timer = time.AfterFunc(wait+stagger, func() { b.checkDeparture(id) })
		}
	}
}

func (t *peerTracker) peer(id string) *peer {
	if t.peers == nil {
		t.peers = map[string]*peer{}
	}
	if t.peers[id] == nil {
		t.peers[id] = &peer{}
	}
	return t.peers[id]
}

func (p *peer) stopTimer() {
	if p.timer != nil {
		p.timer.Stop()
		p.timer = nil
	}
}

// checkDeparture reports a loss if events of the departed router id may be missing, unless some router has already reported
// a loss since the departure.
func (b *Broker) checkDeparture(id string) {
	d := &b.peerTracker
	d.mu.Lock()
	p, lost := d.peers[id], false
	if p != nil && p.timer != nil {
		p.stopTimer()
		admitted := b.acceptedPosition()
		lost = admitted.Of(lossPseudoRouterID) == p.lastLoss && (p.lastEvent == nil || !admitted.Includes(*p.lastEvent))
		if p.lastEvent != nil || p.state == peerReplaced || len(d.peers) > maxAbsentPeers {
			delete(d.peers, id)
		}
	}
	d.mu.Unlock()
	if lost {
		b.reportLoss("router " + id + " is gone")
	}
}

// reportLoss announces to all routers that history events may be missing. A subscriber that resumes from any earlier history
// position is then warned of a gap.
func (b *Broker) reportLoss(cause string) {
	if len(b.history.Load().topics) == 0 {
		return
	}
	b.log.Warn("events of the history may be missing, followers get a gap notice", "realm", b.name, "cause", cause)
	notified := wampext.Position{}.With(lossPseudoRouterID, b.clock.after(b.acceptedPosition().Of(lossPseudoRouterID))).Exact()
	e := summaryEvent(map[string]any{"admitted": notified, "lost": notified})
	b.applyHistorySummary(e.Options)
	b.realm.Publish(e)
}

// Leave announces that this router publishes no more events, and waits briefly until the other routers have received the
// announcement.
func (b *Broker) Leave() {
	d := &b.peerTracker
	d.mu.Lock()
	d.shutdownAnnounced = true
	ids := slices.Collect(maps.Keys(d.peers))
	d.mu.Unlock()
	// Check now for lost events of routers that left earlier, because the remaining routers may never have seen those
	// routers.
	for _, id := range ids {
		b.checkDeparture(id)
	}
	if len(ids) > 0 {
		self, _ := b.realm.Members()
		last := wampext.Position{}.With(b.sequencer.ownRouterID, b.acceptedPosition().Of(b.sequencer.ownRouterID))
		b.realm.Publish(summaryEvent(map[string]any{leavingOption: self, lastEventOption: last.Exact()}))
		b.realm.AwaitDelivery(historySummaryTopic, true)
	}
}

// handleAnnouncement handles an internal event in which another router reports lost history events, a new history rule or
// its shutdown.
func (b *Broker) handleAnnouncement(options wamp.Dict) {
	if key, isNew := options.Str(newRuleOption); isNew {
		b.noteNewRule(key)
		return
	}
	id, leaving := options.Str(leavingOption)
	if !leaving {
		b.applyHistorySummary(options)
		return
	}
	b.peerTracker.mu.Lock()
	defer b.peerTracker.mu.Unlock()
	b.peerTracker.peer(id).lastEvent = new(positionIn(options, lastEventOption))
}

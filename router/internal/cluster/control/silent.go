package control

import (
	"maps"
	"slices"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/gossip/member"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Each router tells the others which of its callees answer no ping, so that whichever router chooses a worker can skip them
// (registry/silent.go). It always sends the whole set, so the last message on a link is all that the receiver needs.

// silentCalleesInterval is the shortest time between two silentCallees messages.
const silentCalleesInterval = 100 * time.Millisecond

// silentCallees lists the sender's sessions that answer no ping.
type silentCallees struct {
	_        struct{} `cbor:",toarray"`
	Sessions []wamp.ID
}

func (*silentCallees) kind() MessageKind { return kindSilentCallees }

// ownSilence holds this router's sessions that answer no ping.
type ownSilence struct {
	sessions map[wamp.ID]struct{}
	// announced is the content of sessions at announcedAt. changed is true if sessions may differ from it.
	announced   []wamp.ID
	announcedAt time.Time
	changed     bool
}

// SetSilent records whether a session here answers no ping. Calls take that into account from one of the next ticks on.
func (f *Failover) SetSilent(session wamp.ID, silent bool) {
	own := &f.silence
	_, was := own.sessions[session]
	switch {
	case silent && !was && f.m.Own.sessions[session] != nil:
		own.sessions[session] = struct{}{}
		own.changed = true
	case !silent && was:
		delete(own.sessions, session)
		own.changed = true
	}
}

// announceSilentCallees passes the changes of SetSilent to the calls of all routers.
func (f *Failover) announceSilentCallees() {
	own := &f.silence
	if !own.changed || f.m.Now.Sub(own.announcedAt) < silentCalleesInterval {
		return
	}
	own.changed = false
	own.announced = slices.Sorted(maps.Keys(own.sessions))
	own.announcedAt = f.m.Now
	f.publishSilentCallees()
	for _, p := range f.m.Peers {
		f.sendAboutSilence(p, &silentCallees{Sessions: own.announced})
	}
}

// resetSilentCallees begins the exchange on a new link to p, since messages on the old one may have been lost.
func (f *Failover) resetSilentCallees(p *Peer) {
	f.onSilentCallees(p, nil)
	if len(f.silence.announced) > 0 {
		f.sendAboutSilence(p, &silentCallees{Sessions: f.silence.announced})
	}
}

// sendAboutSilence sends msg unless p's release does not know it, and would close the link.
func (f *Failover) sendAboutSilence(p *Peer, msg Message) {
	if p.Protocol >= member.SilenceProtocol {
		f.m.Send(p, msg)
	}
}

func (f *Failover) onSilentCallees(from *Peer, sessions []wamp.ID) {
	if len(from.silent) > 0 || len(sessions) > 0 {
		from.silent = sessions
		f.publishSilentCallees()
	}
}

func (f *Failover) publishSilentCallees() {
	all := slices.Clone(f.silence.announced)
	for _, p := range f.m.Peers {
		all = append(all, p.silent...)
	}
	f.m.Table.Silent.Store(registry.NewSilentSessions(all))
}

// noteRivals tells the local callees that have got their first rival when added joined list, so that they are pinged.
func noteRivals(list *registry.CalleeList, added *registry.Entry) {
	switch len(list.Entries) {
	case 1:
	case 2:
		noteRival(list.Entries[0].Handle)
		noteRival(list.Entries[1].Handle)
	default:
		noteRival(added.Handle)
	}
}

func noteRival(handle registry.CalleeHandle) {
	if callee, local := calleeOf(handle); local {
		callee.NoteRival()
	}
}

package broker

import (
	"fmt"
	"maps"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/events"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// replica is a broker that keeps a history for the prefix "h.". The test controls its links to other replicas.
type replica struct {
	*Broker
	t    *testing.T
	mesh *mesh
}

// mesh is the fake Realm that links a replica to the others. The first letter of a member's name is the replica's name, so "a2" is
// "a1" after a restart.
type mesh struct {
	realm
	member string
	linkMu sync.Mutex
	links  map[string]*replica
}

func (m *mesh) linked() map[string]*replica {
	m.linkMu.Lock()
	defer m.linkMu.Unlock()
	return maps.Clone(m.links)
}

func (m *mesh) Members() (string, map[string]string) {
	others := map[string]string{}
	for member := range m.linked() {
		others[member] = member[:1]
	}
	return m.member, others
}

func (m *mesh) AwaitDelivery(string, bool) {}

func (m *mesh) Publish(e *events.Event) {
	for _, to := range m.linked() {
		to.Event(onWire(e))
	}
}

func onWire(e *events.Event) *events.Event {
	e = cloneEvent(e)
	e.Origin, e.Previous = 0, 0
	return e
}

func startReplica(t *testing.T, member string, limit int, others ...*replica) *replica {
	r := &replica{t: t, mesh: &mesh{member: member, links: map[string]*replica{}}}
	r.Broker = New(Config{Name: "realm1", Realm: r.mesh, Limits: Limits{HistoryReply: 50}})
	r.SetHistory([]HistoryRule{{URI: "h.", Match: wamp.Prefix, Limit: limit}})
	r.setLinks(true, others...)
	advanceTime(time.Millisecond)
	return r
}

// setLinks connects r to the other replicas, or disconnects it from them. Newly connected replicas exchange their histories.
func (r *replica) setLinks(up bool, others ...*replica) {
	for _, other := range others {
		pairs := [][2]*replica{{r, other}, {other, r}}
		for _, pair := range pairs {
			m, to := pair[0].mesh, pair[1]
			m.linkMu.Lock()
			if delete(m.links, to.mesh.member); up {
				m.links[to.mesh.member] = to
			}
			m.linkMu.Unlock()
			pair[0].MembersChanged()
		}
		for _, pair := range pairs {
			for e := range pair[0].Kept {
				if up {
					pair[1].Keep(onWire(e))
				}
			}
		}
	}
}

// accept stores and delivers an event at r without forwarding it. It returns the event as another replica would receive it.
func (r *replica) accept(topic string, id wamp.ID) *events.Event {
	time.Sleep(time.Millisecond)
	e := &events.Event{Topic: topic, Publication: id, Payload: wamp.Payload{Format: wamp.JSON}}
	r.storeAndDeliver(e, &options{}, nil)
	return onWire(e)
}

func (r *replica) emit(ids ...wamp.ID) {
	for _, id := range ids {
		r.mesh.Publish(r.accept("h.t", id))
	}
}

// advanceTime advances the synctest clock by d, and waits until all goroutines are blocked.
func advanceTime(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// reader is a resumable subscriber that records its events and their positions.
type reader struct {
	*joined
	t         *testing.T
	at        string
	positions []string // every position received, in order
	got       []string // the publication id of each event, or "gap" for a gap notice
}

func (r *replica) readFrom(at string) *reader {
	f := &reader{joined: join(r.t, r.Broker, wamp.JSON), t: r.t}
	f.Subscribe(&wamp.Message{Type: wamp.Subscribe, Request: 1, URI: "h.t", Dict: wamp.MustDict(wamp.JSON, map[string]any{wampext.PositionKey: at})})
	f.read()
	return f
}

func (f *reader) read() {
	synctest.Wait()
	for _, m := range f.conn.Sent() {
		if m.Type != wamp.Event {
			continue
		}
		details := wamptest.Details(m)
		f.at, _ = details[wampext.PositionKey].(string)
		f.positions = append(f.positions, f.at)
		switch details[wampext.NoticeKey] {
		case nil:
			f.got = append(f.got, fmt.Sprint(m.Publication))
		case wampext.GapNotice:
			f.got = append(f.got, wampext.GapNotice)
		}
	}
}

// want checks the publication ids and gap notices that the reader has received since the last check.
func (f *reader) want(want string) {
	f.t.Helper()
	f.read()
	if got := strings.Join(f.got, " "); got != want {
		f.t.Errorf("the reader received %q, want %q", got, want)
	}
	f.got = nil
}

// withReplicas runs a test with three linked replicas, and a reader that is subscribed at replica b.
func withReplicas(t *testing.T, limit int, test func(a, b, c *replica, f *reader)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := startReplica(t, "a1", limit)
		b := startReplica(t, "b1", limit, a)
		c := startReplica(t, "c1", limit, a, b)
		test(a, b, c, b.readFrom(""))
	})
}
